#include "promise/fault_story.h"

#include <stdlib.h>
#include <string.h>

#include "reasons/incident_words.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/conclusion.h"

#define COMPONENT_SHORTEST 5           /* bytes; a shorter part of a path is in many lines by accident */
#define COMPLAINT_SHOWN 90             /* columns */
#define SAME_MOMENT (20 * MILLISECOND) /* Two clocks give a fault times that are this close. */
#define COMPLAINT_WITHIN (10 * SECOND) /* of the damage: the node restarts, and reads its files */

void fault_story_init(struct fault_story *s, struct conclusion *c, const struct run *run)
{
    *s = (struct fault_story){run, conclusion_incidents(c, run),
                              .begin = store_processes_begin(run->process, run->processes)};
    disk_effects_load(&s->effects, run->store);
}

void fault_story_fini(struct fault_story *s)
{
    disk_effects_fini(&s->effects);
}

bool incident_is_injected(const struct incident *i)
{
    return i->kind == INCIDENT_FAULT && i->fault != FAULT_HEAL && i->fault != FAULT_REFUSE;
}

bool incident_is_damage(const struct incident *i)
{
    return i->kind == INCIDENT_FAULT && i->fault == FAULT_DAMAGE;
}

static bool is_same_moment(uint64_t a, uint64_t b)
{
    return a <= b + SAME_MOMENT && b <= a + SAME_MOMENT;
}

/* ---- damage ---- */

/* A fault's record may have only the base name of its file. NULL: the run does not have the path. */
static const struct disk_effect *effect_of(const struct fault_story *s, const struct incident *damage)
{
    size_t earlier = 0; /* A plan may damage several files of a node at once. */
    for (const struct incident *i = s->incidents->item; i < damage; i++)
        earlier +=
            incident_is_damage(i) && text_is(i->text, damage->text) && is_same_moment(i->at.time, damage->at.time);

    for (const struct disk_effect *e = s->effects.item; e < s->effects.item + s->effects.count; e++) {
        const bool is_by_damage = e->kind == DISK_FLIPPED || e->kind == DISK_TRUNCATED;
        if (!is_by_damage || !incident_is_of(damage, e->node) || !is_same_moment(e->time, damage->at.time))
            continue;
        if (!earlier)
            return e;
        earlier--;
    }
    return NULL;
}

static bool was_logged_before(const struct fault_story *s, const struct incident *line, uint64_t time)
{
    for (const struct incident *i = s->incidents->item; i < line && i->at.time < time; i++) {
        if (i->kind == INCIDENT_LOG_LINE && i->shape == line->shape)
            return true;
    }
    return false;
}

size_t fault_story_overlap(const struct fault_story *s, const struct incident *damage, const char *text)
{
    const struct disk_effect *effect = effect_of(s, damage);
    size_t overlap = 0;
    for (const char *p = effect ? effect->path : ""; *p; p += *p == '/') {
        const size_t length = strcspn(p, "/");
        if (length >= COMPONENT_SHORTEST && memmem(text, strlen(text), p, length))
            overlap += length;
        p += length;
    }
    return overlap;
}

/* A node complains about all its damaged files at each start. Returns the damage that the line fits best, or NULL. */
static const struct incident *damage_of_line(const struct fault_story *s, const struct incident *line)
{
    static const char *const words[] = {"corrupt", "checksum", "crc", "malformed", "unexpected EOF", NULL};
    const struct incident *best = NULL;
    size_t most = 0;
    for (const struct incident *i = s->incidents->item; i < line; i++) {
        if (!incident_is_damage(i) || !incident_is_of(i, line->process->node))
            continue;
        const size_t overlap = fault_story_overlap(s, i, line->text);
        if (overlap >= most) {
            best = i;
            most = overlap;
        }
    }
    if (!best)
        return NULL;

    const struct disk_effect *effect = effect_of(s, best);
    if (effect && text_mentions_any(line->text, (const char *[]){effect->path, NULL}))
        return best;
    const bool is_fresh =
        line->at.time <= best->at.time + COMPLAINT_WITHIN && !was_logged_before(s, line, best->at.time);
    return text_mentions_any(line->text, words) && (most || is_fresh) ? best : NULL;
}

/* The node had logged the same words before this damage, so they are about something else. */
static bool is_old_complaint(const struct fault_story *s, const struct incident *line, const struct incident *damage)
{
    for (const struct incident *i = s->incidents->item; i < damage; i++) {
        if (i->kind == INCIDENT_LOG_LINE && incident_is_of(damage, i->process->node) && text_is(i->text, line->text))
            return true;
    }
    return false;
}

const struct incident *fault_story_complaint(const struct fault_story *s, const struct incident *damage)
{
    for (const struct incident *i = damage + 1; i < s->incidents->item + s->incidents->count; i++) {
        if (i->kind == INCIDENT_LOG_LINE && incident_is_of(damage, i->process->node) &&
            damage_of_line(s, i) == damage && !is_old_complaint(s, i, damage))
            return i;
    }
    return NULL;
}

/* ---- words ---- */

static struct fault_sentence fault_words(const struct fault_story *s, const struct incident *i)
{
    struct fault_sentence w = {0};
    char time[TEXT_MAX];
    char part[INCIDENT_TEXT];
    struct fault step;
    const struct disk_effect *effect = incident_is_damage(i) ? effect_of(s, i) : NULL;
    const bool is_of_one = i->kind == INCIDENT_FAULT && !strchr(i->text, ' ');
    incident_seconds(i->at.time > s->begin ? i->at.time - s->begin : 0, time, sizeof time);
    if (effect)
        snprintf(w.text, sizeof w.text, "a fault %s %s's %s at %s",
                 effect->kind == DISK_FLIPPED ? "flipped a bit in" : "truncated", effect->node,
                 incident_path(effect->path, part, sizeof part), time);
    else if (i->kind == INCIDENT_END)
        snprintf(w.text, sizeof w.text, "%s got %s from %s at %s", i->process->node,
                 text_signal(i->signal, part, sizeof part), incident_actor(i->other, i->other_is_server), time);
    else if (i->fault == FAULT_OPERATE && fault_read(&step, i->detail, NULL))
        snprintf(w.text, sizeof w.text, "DRD began %s at %s", action_words(&step, (char[INCIDENT_WORDS]){0}), time);
    else if (i->fault == FAULT_RENEW)
        snprintf(w.text, sizeof w.text, "DRD emptied %s at %s", i->text, time);
    else if (is_of_one && incident_is_down(i))
        snprintf(w.text, sizeof w.text, "%s %s at %s", i->text,
                 i->fault == FAULT_KILL ? "was killed" : "had a power failure", time);
    else
        snprintf(w.text, sizeof w.text, "the fault \"%s\" was injected at %s", i->detail, time);
    return w;
}

struct fault_sentence fault_story_say(const struct fault_story *s, const struct incident *fault)
{
    struct fault_sentence w = fault_words(s, fault);
    const struct incident *complaint = incident_is_damage(fault) ? fault_story_complaint(s, fault) : NULL;
    if (!complaint)
        return w;

    char *quote = text_visible(complaint->text, strlen(complaint->text), COMPLAINT_SHOWN);
    text_appendf(w.text, sizeof w.text, "; %s then logged \"%s\"", complaint->process->node, quote);
    free(quote);
    conclusion_name_event(s->run, complaint->at.process, complaint->at.sequence, w.event, sizeof w.event);
    return w;
}

/* ---- choosing ---- */

/* Damage needs its node to be down, so the kill before it is no fault of its own. */
static bool prepares_damage(const struct fault_story *s, const struct incident *kill)
{
    for (const struct incident *i = kill; i < s->incidents->item + s->incidents->count && i->at.time < kill->until;
         i++) {
        if (incident_is_damage(i) && !strcmp(i->text, kill->text))
            return true;
    }
    return false;
}

/* A node forgets state when it goes down, so that outranks a later fault that only delays it. */
const struct incident *fault_story_last(const struct fault_story *s, const char *node, bool has_signals, uint64_t until)
{
    const struct incident *last = NULL;
    for (const struct incident *i = s->incidents->item;
         i < s->incidents->item + s->incidents->count && i->at.time <= until; i++) {
        const bool is_signal = i->kind == INCIDENT_END && i->signal && has_signals;
        if ((!incident_is_injected(i) && !is_signal) || incident_is_damage(i) || (node && !incident_is_of(i, node)))
            continue;
        if (node && i->fault == FAULT_RENEW) /* Earlier faults hit another member. */
            last = NULL;
        if (incident_is_down(i) ? !prepares_damage(s, i) : !last || !incident_is_down(last))
            last = i;
    }
    return last;
}

const struct incident *fault_story_find(const struct fault_story *s, uint64_t time, const char *words)
{
    struct fault f;
    if (!fault_read(&f, words, NULL))
        return NULL;
    for (const struct incident *i = NULL; (i = incidents_next(s->incidents, i, INCIDENT_FAULT, NULL));) {
        if (i->fault == f.kind && !strcmp(i->text, f.names) && is_same_moment(i->at.time, s->begin + time))
            return i;
    }
    return NULL;
}
