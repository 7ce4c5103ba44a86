/* Sentences about a lost value: a few for the first screen, and two for each copy. */
#include <stdlib.h>
#include <string.h>

#include "copies/similar.h"
#include "promise/loss.h"
#include "reasons/incident_words.h"
#include "util/text.h"

#define NODES_SHOWN 9

struct words {
    char text[96];
};

/* Faults and their effects are often less than 10 ms apart, so times have three decimals. */
static struct words time_words(const struct loss *l, uint64_t time)
{
    struct words w;
    snprintf(w.text, sizeof w.text, "%.3f s", time > l->begin ? (double)(time - l->begin) / 1e9 : 0);
    return w;
}

static struct words event_words(struct copies_event at)
{
    struct words w;
    event_name(at.process, at.sequence, w.text, sizeof w.text);
    return w;
}

static const char *path_relative(const struct loss *l, const char *path)
{
    const size_t length = strlen(l->directory);
    return length && text_starts(path, l->directory) && path[length] == '/' ? path + length + 1 : path;
}

#define SAY_TIME(l, time) say_text(time_words(l, time).text)
#define SAY_EVENT(at) say_event(event_words(at).text)
#define SAY_PATH(l, path) say_text(similar_path_tail(path_relative(l, path)))

/* "a fault flipped a bit in n2's msgs/1.blk" */
static void fault_say(struct sentence *s, const struct loss *l, const struct copies_fault *f)
{
    if (f->kind == COPIES_KILL)
        sentence_say(s, "{} was killed", say_node(f->node));
    else if (f->kind == COPIES_POWER_FAILURE)
        sentence_say(s, "{} had a power failure", say_node(f->node));
    else if (f->kind == COPIES_FLIP)
        sentence_say(s, "a fault flipped a bit in {}'s {}", say_node(f->node), SAY_PATH(l, f->path));
    else
        sentence_say(s, "a fault truncated {}'s {}", say_node(f->node), SAY_PATH(l, f->path));
}

static void unsynced_say(struct sentence *s, const struct copy *c)
{
    if (c->has_false_sync)
        sentence_say(s, ", whose sync the disk had ignored");
    else if (c->has_failed_sync)
        sentence_say(s, ", whose sync had failed");
    else if (c->synced.process) /* It synced the value once, and later moved it within the file. */
        sentence_say(s, ", where it had rewritten the value without a sync");
    else
        sentence_say(s, ", which was never synced");
}

/* What a process did to the copy: "n2 truncated msgs/1.blk (n2@4711)". */
static void call_say(struct sentence *s, const struct loss *l, const struct copy *c)
{
    static const char *const verbs[COPY_ENDS] = {[COPY_TRUNCATED] = "truncated",
                                                 [COPY_OVERWRITTEN] = "overwrote it in",
                                                 [COPY_REMOVED] = "deleted",
                                                 [COPY_REPLACED] = "renamed another file to"};
    const struct store_process *by = c->ended.process;
    sentence_say(s, "{} ", store_process_is_helper(by) ? say_text(incident_actor(by, false)) : say_node(by->node));
    sentence_say(s, "{} ", say_text(verbs[c->end]));
    if (strcmp(by->node, c->node) != 0)
        sentence_say(s, "{}'s ", say_node(c->node));
    else if (c->directory)
        sentence_say(s, "the ");
    if (c->directory)
        sentence_say(s, "directory ");
    sentence_say(s, "{} ({})", SAY_PATH(l, c->directory ? c->directory : c->path), SAY_EVENT(c->ended));
}

static void end_say(struct sentence *s, const struct loss *l, const struct copy *c)
{
    switch (c->end) {
    case COPY_DISCARDED:
        sentence_say(s, "a power failure discarded {}'s write to {} ({})", say_node(c->node), SAY_PATH(l, c->path),
                     SAY_EVENT(c->latest.process ? c->latest : c->stored));
        unsynced_say(s, c);
        break;
    case COPY_NAME_UNDONE:
        sentence_say(s, "a power failure removed {}'s new file {}, whose directory entry was not synced",
                     say_node(c->node), SAY_PATH(l, c->path));
        break;
    case COPY_DAMAGED:
        fault_say(s, l, &c->fault);
        sentence_say(s, c->fault.kind == COPIES_FLIP ? ", inside the value" : ", and cut the value off");
        break;
    case COPY_MISSING:
        sentence_say(s, "{} no longer had it in {} ({}); the recording does not show why", say_node(c->node),
                     SAY_PATH(l, c->path), SAY_EVENT(c->ended));
        break;
    default: call_say(s, l, c); break;
    }
}

/* Adds to a sorted set, and returns its new size. */
static size_t node_add(const char *node[NODES_SHOWN], size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (!strcmp(node[i], name))
            return count;
    }
    if (count < NODES_SHOWN)
        node[count++] = name;
    qsort((void *)node, count, sizeof *node, text_version_order);
    return count;
}

void loss_syncs_say(struct sentence *s, const struct loss *l)
{
    /* Without the receive, the time is too rough to be compared with those of syncs. */
    if (!l->copies.acknowledger || l->copies.doubt || !l->copies.count)
        return;

    const char *node[NODES_SHOWN] = {0};
    size_t synced = 0;
    for (const struct copy *c = l->copies.copy; c < l->copies.copy + l->copies.count; c++) {
        if (c->synced.process && c->synced.time <= l->acknowledged)
            synced = node_add(node, synced, c->node);
    }
    sentence_list(s, node, synced);
    if (synced || l->has_power_failure)
        sentence_say(s, synced ? " had synced it" : "no node had synced it");
}

static void doubt_say(struct sentence *s, const struct loss *l)
{
    static const char *const reasons[COPIES_DOUBTS] = {
        [COPIES_NO_DOUBT] = "a file changed in a way that the recording does not show",
        [COPIES_TOO_SHORT] = "data= needs at least 8 bytes",
        [COPIES_NO_CONTENT] = "this run does not show what happened to its files",
        [COPIES_MAPPED] = "a file was written through a shared mapping",
        [COPIES_UNRECORDED] = "the recording lacks the bytes of some writes",
        [COPIES_NOT_PLAIN] = "no file got it or a similar value; the data may be compressed or encrypted"};
    sentence_say(s, "DRD cannot follow the value's copies: {}", say_text(reasons[l->copies.doubt]));
}

static void ending_say(struct sentence *s, const struct loss *l, const struct copy *c)
{
    sentence_say(s, " at {}: ", SAY_TIME(l, c->ended.time));
    end_say(s, l, c);
    if (*l->action)
        sentence_say(s, ", during the action {}", say_text(l->action));
}

/* A member that was replaced may have kept its copy for longer. */
static const char *members_words(const struct loss *l, const struct copy *last)
{
    for (const struct copy *c = l->copies.copy; c < l->copies.copy + l->copies.count; c++) {
        if (c->is_retired && c->ended.time > last->ended.time)
            return " on a remaining member";
    }
    return "";
}

static void outcome_say(struct sentence *s, const struct loss *l)
{
    if (l->kind == LOSS_UNKNOWN) {
        doubt_say(s, l);
    } else if (l->kind == LOSS_NEVER_WRITTEN && loss_is_of_new_member(l)) {
        sentence_say(s, "DRD found the value in no write of {} since it joined as a new member", say_node(l->node));
    } else if (l->kind == LOSS_NEVER_WRITTEN && l->copies.count) {
        sentence_say(s, "DRD found the value in no write of {}, though {} wrote it to a file", say_node(l->node),
                     say_node(l->copies.copy->node));
    } else if (l->kind == LOSS_NEVER_WRITTEN) {
        sentence_say(s, "DRD found similar values in the writes to files, but not this one; it may be encoded there");
    } else if (l->dropped) {
        if (*l->scope)
            sentence_say(s, "{} lost its copy", say_node(l->dropped->node));
        else
            sentence_say(s, "the last copy in {}{} was lost", SAY_PATH(l, l->dropped->first_path),
                         say_text(members_words(l, l->dropped)));
        ending_say(s, l, l->dropped);
        sentence_say(s, "; an earlier copy is left in {}'s {}", say_node(l->kept->node), SAY_PATH(l, l->kept->path));
    } else if (l->kept) {
        const bool is_other = l->harmed && l->harmed->end != COPY_KEPT;
        sentence_say(s, is_other ? "another copy is still in {}'s {}" : "the value is still in {}'s {}",
                     say_node(l->kept->node), SAY_PATH(l, l->kept->path));
        if (l->elsewhere)
            sentence_say(s, "; {} also wrote it to {}, but {}{} never did", say_node(l->elsewhere->node),
                         SAY_PATH(l, l->elsewhere->path), say_text(loss_is_of_new_member(l) ? "the new member " : ""),
                         say_node(l->scope));
    } else {
        if (*l->scope)
            sentence_say(s, "{} lost its last copy", say_node(l->node));
        else
            sentence_say(s, "the last copy{} was lost", say_text(members_words(l, l->last)));
        ending_say(s, l, l->last);
    }
}

/* A replicated value is seldom lost by one fault. */
static void others_say(struct sentence *s, const struct loss *l)
{
    const char *node[NODES_SHOWN];
    size_t count = 0;
    for (const struct copy *c = l->copies.copy; c < l->copies.copy + l->copies.count; c++) {
        if (loss_is_by_fault(c) && c->fault.time >= l->harmed->fault.time && strcmp(c->node, l->harmed->node) != 0)
            count = node_add(node, count, c->node);
    }
    if (count) {
        sentence_say(s, "; faults also destroyed copies on ");
        sentence_list(s, node, count);
    }
}

/* Says nothing if the outcome has already named the fault. */
static void harm_say(struct sentence *s, const struct loss *l)
{
    const struct copy *c = l->harmed;
    const bool is_direct = c->end != COPY_KEPT && !c->ended.process;
    const struct copy *ended = l->last ? l->last : l->dropped;
    if (is_direct && ended && c->ended.time == ended->ended.time && !strcmp(c->node, ended->node))
        return;

    if (!loss_is_by_fault(c)) {
        sentence_say(s, "at {}, ", SAY_TIME(l, c->fault.time));
        fault_say(s, l, &c->fault);
        sentence_say(s, ", which held the value; the value's own bytes stayed intact");
        return;
    }

    /* While a copy is left, the loss may have another cause. */
    sentence_say(s, ended ? "the first harm was at {}: " : "at {}, ", SAY_TIME(l, c->fault.time));
    if (is_direct)
        end_say(s, l, c);
    else if (c->fault.path)
        fault_say(s, l, &c->fault);
    else
        sentence_say(s, "a power failure tore {}'s {}", say_node(c->node), SAY_PATH(l, c->path));
    if (c->follows_fault && c != ended) {
        sentence_say(s, "; then ");
        end_say(s, l, c);
    }
    others_say(s, l);
}

static struct sentence *note_begin(struct loss_note *note, enum claim_evidence evidence)
{
    note->evidence = evidence;
    sentence_begin(&note->says);
    return &note->says;
}

size_t loss_summary(const struct loss *l, struct loss_note out[LOSS_SUMMARY])
{
    size_t count = 0;
    if (l->harmed) {
        harm_say(note_begin(&out[count], loss_is_by_fault(l->harmed) ? CLAIM_SEEN : CLAIM_POSSIBLE), l);
        count += !sentence_is_empty(&out[count].says);
    }
    outcome_say(note_begin(&out[count++], l->kind == LOSS_UNKNOWN ? CLAIM_POSSIBLE : CLAIM_SEEN), l);
    if (l->suspect) {
        struct sentence *s = note_begin(&out[count++], CLAIM_POSSIBLE);
        fault_say(s, l, l->suspect);
        sentence_say(s, " at {}", SAY_TIME(l, l->suspect->time));
    }
    return count;
}

/* ---- the section ---- */

void loss_storing_say(struct sentence *s, const struct loss *l, const struct copy *c)
{
    sentence_say(s, c->is_found ? "{} read it from {} at {} ({})" : "{} wrote it to {} at {} ({})", say_node(c->node),
                 say_text(path_relative(l, c->first_path)), SAY_TIME(l, c->stored.time), SAY_EVENT(c->stored));
    if (c->synced.process)
        sentence_say(s, ", and synced it at {}", SAY_TIME(l, c->synced.time));
    else if (c->has_false_sync)
        sentence_say(s, ", and the disk ignored its sync");
    else if (c->has_failed_sync)
        sentence_say(s, ", and its sync failed; a later sync succeeded without writing it");
    else if (!c->is_found)
        sentence_say(s, ", and never synced it");
}

void loss_fate_say(struct sentence *s, const struct loss *l, const struct copy *c)
{
    const bool is_fault_apart = c->fault.path ? c->end != COPY_DAMAGED : c->follows_fault;
    if (is_fault_apart) {
        sentence_say(s, "at {}, ", SAY_TIME(l, c->fault.time));
        fault_say(s, l, &c->fault);
        sentence_say(s, "; ");
    }
    if (c->end != COPY_KEPT) {
        sentence_say(s, "at {}, ", SAY_TIME(l, c->ended.time));
        end_say(s, l, c);
    } else if (c->is_mapped) {
        sentence_say(s, "the file has a shared mapping, so its later content is unknown");
    } else if (strcmp(c->path, c->first_path) != 0) {
        sentence_say(s, "it is still there, and the file is now {}", SAY_PATH(l, c->path));
    } else {
        sentence_say(s, "it is still there");
    }
}
