/* Nodes that crashed while they applied a log entry. The stack trace shows that they were applying, and Raft's facts
 * show which entries. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "account/account.h"
#include "clues/clue_search.h"
#include "failure/apply_stack.h"
#include "raft/applying.h"
#include "results/lines.h"
#include "store/redact.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define CRASHES_MOST 16
#define LAST_EVENTS 20000 /* Go prints a stack in many small writes. */
#define ENTRIES_QUOTED 3
#define MESSAGE_SIZE 512

struct crash {
    const struct store_process *process;
    struct flow_at at; /* where its stack trace shows the function */
    struct apply_stack stack;
    char line[MESSAGE_SIZE];        /* the latest that is not indented */
    char message[2 * MESSAGE_SIZE]; /* above the stack trace */
};

struct crashes {
    struct crash crash[CRASHES_MOST];
    struct applying applying[CRASHES_MOST];
    bool is_reported[CRASHES_MOST];
    size_t count;
    struct entry_names ids; /* in their messages */
};

/* A logger of Go prints the fields of a message first, and then panics with the message alone. */
static void message_see(struct crash *c, const char *line)
{
    if (text_starts(line, "panic: ")) {
        const bool is_logged = strstr(c->line, line + strlen("panic: "));
        snprintf(c->message, sizeof c->message, "%.*s %s", MESSAGE_SIZE - 1, line, is_logged ? c->line : "");
    } else if (c->stack.go == GO_RUNS && c->stack.is_open) {
        text_copy(c->line, c->message, sizeof c->message);
    }
    if (*line && *line != ' ' && *line != '\t')
        text_copy(line, c->line, sizeof c->line);
}

static void line_see(void *context, const struct lines *lines, const char *line)
{
    struct crash *c = context;
    const bool was_open = c->stack.is_open;
    apply_stack_see(&c->stack, line);
    message_see(c, line);
    if (c->stack.is_open && !was_open)
        c->at = (struct flow_at){c->process->number, lines->event, lines->time, 0};
}

/* The incidents end at the failure, which is often the first line of this trace. */
static bool crash_stack_read(struct crash *c, struct store *s)
{
    const struct store_process *p = c->process;
    struct stream *stream = stream_open(s, p->number, NULL);
    struct lines *lines = xcalloc(2, sizeof *lines);
    struct trace_event event;
    const bool is_open =
        stream && (p->events <= LAST_EVENTS || stream_seek(stream, p->events - LAST_EVENTS, NULL) == 1);
    while (is_open && stream_next(stream, &event, NULL) == 1) {
        const int64_t descriptor = event.argument[0];
        const bool is_write = event.call == SYS_write || event.call == SYS_writev;
        if (is_write && event.input[1].data && (descriptor == 1 || descriptor == 2))
            lines_feed(&lines[descriptor - 1], event.input[1].data, event.input[1].length, event.sequence, event.time,
                       line_see, c);
    }
    free(lines);
    stream_close(stream);
    return apply_stack_is_last(&c->stack);
}

struct id_search {
    struct entry_names *ids;
    const char *own; /* A node may put its own id into every line. */
    uint64_t found;
};

static void id_see(void *context, const char *word, size_t length)
{
    struct id_search *s = context;
    const bool is_own = strlen(s->own) == length && !memcmp(s->own, word, length);
    if (entry_name_is_id(word, length) && !is_own)
        s->found |= entry_names_add(s->ids, word, length);
}

static struct applying question_make(struct crashes *all, const struct crash *c, const struct raft_model *m)
{
    struct id_search s = {.ids = &all->ids, .own = ""};
    for (const struct raft_node *n = m->node; n < m->node + m->nodes; n++)
        s.own = text_is(n->name, c->process->node) ? n->id : s.own;
    entry_words_each(c->message, strlen(c->message), id_see, &s);
    return (struct applying){.process = c->process->number,
                             .until = c->at.sequence,
                             .is_certain = true,
                             .names = &all->ids,
                             .wanted = s.found};
}

static void crashes_find(struct crashes *all, const struct clue_search *s, const struct conclusion_run *run)
{
    const struct conclusion *c = s->conclusion;
    bool *member = conclusion_members(c, run->process, run->processes);
    for (size_t i = 0; i < run->processes; i++) {
        const struct store_process *p = &run->process[i];
        const int status = c->failure.endings.status[i];
        if (!member[i] || status <= 0 || !(WIFEXITED(status) || trace_is_crash(status)))
            continue;

        struct crash crash = {.process = p};
        if (!crash_stack_read(&crash, run->store))
            continue;
        if (all->count == CRASHES_MOST) { /* The first crashes and the latest one stay. */
            all->count--;
            s->out->incidents_left_out++;
        }
        all->crash[all->count] = crash;
        all->applying[all->count++] = question_make(all, &crash, c->model);
    }
    free(member);
}

/* Whether the failure is this crash, or a stall that this node's end explains. */
static bool is_linked(const struct clue_search *s, const struct store_process *p)
{
    const struct verdict *v = &s->conclusion->verdict;
    const struct incident *end = incidents_end_of(s->incidents, p);
    const bool is_failure = v->account->failed && v->account->item && v->account->item->process == p->number;
    return is_failure || (end && clue_is_in_linked_stall(s, end));
}

static bool is_late(const struct clue_search *s, const struct conclusion_run *run, const struct store_process *p)
{
    const struct moment *moment = &s->conclusion->moment;
    return moment->at.process != p->number && moment_precedes(moment, run->store, p->number, p->events - 1) &&
           p->end > moment->at.time;
}

static void entries_add(struct reasons *out, const struct applying *a, uint64_t first, uint64_t last)
{
    const size_t crash = out->count;
    for (uint64_t index = first; index <= last && last - first < ENTRIES_QUOTED; index++) {
        const struct raft_entry *e = applying_entry(a, index);
        if (e && *e->text)
            reasons_add(out, (struct reason){.kind = first == last ? REASON_THAT_ENTRY : REASON_ENTRY_IS,
                                             .explains = crash,
                                             .index = index,
                                             .term = e->term,
                                             .text = e->text,
                                             .continues = true});
    }
}

static void replay_add(struct reasons *out, const struct applying *a, const char *node, size_t crash)
{
    const bool has_snapshot = a->snapshot && a->snapshot < a->first;
    if (has_snapshot)
        reasons_add(out, (struct reason){
                             .kind = REASON_REPLAY_SNAPSHOT, .explains = crash, .node = node, .index = a->snapshot});
    if (a->database >= (a->named.index ? a->named.index : a->last))
        reasons_add(out, (struct reason){.kind = REASON_REPLAY_DATABASE,
                                         .explains = crash,
                                         .node = node,
                                         .index = a->database,
                                         .continues = has_snapshot});
}

/* Crashes in one function whose entries overlap count as one. */
static void crash_report(const struct clue_search *s, const struct conclusion_run *run, struct crashes *all,
                         size_t lead)
{
    const struct crash *c = &all->crash[lead];
    const struct applying *narrowest = &all->applying[lead];
    uint64_t first = narrowest->first, last = narrowest->last;
    const char *name[CRASHES_MOST];
    const char *replayed[CRASHES_MOST];
    size_t count = 0, replays = 0;
    bool has_link = false, is_replay = true;
    for (size_t i = lead; i < all->count; i++) {
        const struct applying *a = &all->applying[i];
        const bool overlaps = a->first && a->first <= last && a->last >= first;
        if (all->is_reported[i] || !overlaps || !text_is(all->crash[i].stack.function, c->stack.function))
            continue;

        all->is_reported[i] = true;
        narrowest = a->first > first ? a : narrowest;
        first = MAX(first, a->first);
        last = MIN(last, a->last);
        is_replay &= a->is_replay && a->last <= a->stored;
        has_link |= is_linked(s, all->crash[i].process);
        size_t earlier = 0;
        while (earlier < count && !text_is(name[earlier], all->crash[i].process->node))
            earlier++;
        if (earlier < count)
            replayed[replays++] = name[earlier];
        name[count++] = all->crash[i].process->node;
    }
    if (!has_link && is_late(s, run, c->process))
        return;

    struct reasons *out = &s->out->section[has_link ? CLUE_CAUSE : CLUE_POSSIBLE];
    const size_t begin = out->count;
    reasons_add(out, (struct reason){.kind = is_replay ? REASON_CRASHED_REPLAYING : REASON_CRASHED_APPLYING,
                                     .at = c->at,
                                     .nodes = reasons_names(out, name, count),
                                     .index = first,
                                     .other_index = last > first ? last : 0});
    const struct raft_entry *named = &narrowest->named;
    if (first < last && named->index >= first && named->index <= last)
        reasons_add(out, (struct reason){.kind = REASON_ENTRY_IN_CRASH,
                                         .explains = begin + 1,
                                         .index = named->index,
                                         .term = named->term,
                                         .text = named->text});
    else
        entries_add(out, narrowest, first, last);
    if (is_replay)
        replay_add(out, narrowest, all->crash[narrowest - all->applying].process->node, begin + 1);
    reasons_add(out, (struct reason){.kind = REASON_APPLY_EVIDENCE,
                                     .explains = begin + 1,
                                     .detail = c->stack.function,
                                     .other_index = last > first ? last : 0,
                                     .nodes = reasons_names(out, name, count)});
    if (replays && !is_replay)
        reasons_add(out, (struct reason){.kind = REASON_CRASHED_AGAIN,
                                         .explains = begin + 1,
                                         .nodes = reasons_names(out, replayed, replays)});
    if (has_link && !s->out->explains_stall)
        reasons_move(out, begin, 0);
    s->out->explains_stall |= has_link;
}

void clues_add_applying(const struct clue_search *s, const struct conclusion_run *run)
{
    if (!store_has(run->store, STORE_STREAMS))
        return;

    struct crashes *all = xcalloc(1, sizeof *all);
    crashes_find(all, s, run);
    entry_names_watch(&all->ids);
    const bool is_read = all->count && applying_find(all->applying, all->count, run->store, NULL);
    entry_names_watch(NULL);
    for (size_t i = 0; is_read && i < all->count; i++) {
        if (!all->is_reported[i] && all->applying[i].first)
            crash_report(s, run, all, i);
    }
    free(all);
}
