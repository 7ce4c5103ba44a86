#include "account/holds.h"

#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "account/diagnosis.h"
#include "cause/cause.h"
#include "trace/delay.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "verdict/conclusion.h"

static int by_time(const void *left, const void *right)
{
    const struct run_hold *a = left;
    const struct run_hold *b = right;
    if (a->time != b->time)
        return a->time < b->time ? -1 : 1;
    if (a->hold.process != b->hold.process)
        return a->hold.process < b->hold.process ? -1 : 1;
    return NUMBER_ORDER(a->event, b->event);
}

static struct run_hold hold_of(const struct trace_event *event)
{
    const struct trace_bytes *place = &event->field_bytes[2];
    struct run_hold h = {.kind = (enum trace_hold)event->field[0], .event = event->sequence, .time = event->time};
    h.ns = (uint64_t)event->field[1];
    if (place->data)
        memcpy(h.place, place->data, place->length < sizeof h.place ? place->length : sizeof h.place - 1);
    h.hold = (struct schedule_hold){.process = event->process,
                                    .key = schedule_key(h.place),
                                    .round = (uint32_t)event->field[3],
                                    .visit = (uint32_t)event->field[4],
                                    .ns = h.ns < UINT32_MAX ? (uint32_t)h.ns : UINT32_MAX};
    return h;
}

static bool is_delay(int64_t kind)
{
    return kind == HOLD_CHOSEN || kind == HOLD_FENCED || kind == HOLD_SLEEP;
}

/* A goroutine's sleep may grow beyond the length that its first record has. `slept` has the sum for each hold. */
static void slice_add(struct run_hold *hold, uint64_t *slept, size_t count, const struct trace_event *event)
{
    const struct run_hold slice = hold_of(event);
    for (size_t i = count; slice.ns && i--;) {
        struct run_hold *h = &hold[i];
        if (h->kind != HOLD_SLEEP || h->hold.key != slice.hold.key || h->hold.visit != slice.hold.visit)
            continue;
        slept[i] += slice.ns;
        if (slept[i] > h->ns) {
            h->ns = slept[i];
            h->hold.ns = h->ns < UINT32_MAX ? (uint32_t)h->ns : UINT32_MAX;
        }
        return;
    }
}

struct run_hold *holds_read(struct store *s, size_t *count)
{
    const struct run *run = run_of(s, NULL);
    struct run_hold *hold = NULL;
    uint64_t *slept = NULL;
    size_t sums = 0;
    *count = 0;
    if (!store_fact(s, SCHEDULE_FACT, NULL, 0) || !run)
        return NULL;

    for (size_t i = 0; i < run->processes; i++) {
        struct trace_event event;
        struct stream *stream = stream_open(s, run->process[i].number, NULL);
        while (stream && stream_next_wanted(stream, &event, NULL, NULL, NULL) > 0) {
            if (event.code == TRACE_HOLD && event.field[0] == HOLD_ASLEEP)
                slice_add(hold, slept, *count, &event);
            if (event.code == TRACE_HOLD && is_delay(event.field[0])) {
                *ARRAY_ADD(hold, *count) = hold_of(&event);
                *ARRAY_ADD(slept, sums) = 0;
            }
        }
        stream_close(stream);
    }
    free(slept);
    if (hold)
        qsort(hold, *count, sizeof *hold, by_time);
    return hold;
}

/* ---- the holds before a failure ---- */

bool holds_is_timeout(const char *message)
{
    static const char *const words[] = {"timeout", "timed out", "time-out", "deadline", NULL};
    return text_mentions_any(message, words);
}

static bool is_timeout(const struct account *a, const struct conclusion *c)
{
    return (a->item && holds_is_timeout(a->item->message)) || c->exit_status == CONCLUSION_TIMED_OUT;
}

static void last_add(struct account_holds *h, const struct run_hold *hold)
{
    for (size_t i = 0; i < h->lasts; i++)
        if (h->last[i].hold.key == hold->hold.key)
            return;
    if (h->lasts < HOLDS_SHOWN)
        h->last[h->lasts++] = *hold;
    h->places += h->places <= HOLDS_SHOWN;
}

void holds_summarize(struct account *a, const struct conclusion *c, const struct run *run)
{
    struct account_holds *h = &a->holds;
    size_t count;
    struct run_hold *hold = holds_read(run->store, &count);
    struct flow_at failed = c->moment.at;
    h->are_needed = count && store_fact(run->store, HOLDS_NEEDED_FACT, NULL, 0);
    h->are_proved = h->are_needed && diagnosis_proves_delays(a->diagnosis);
    if (count && !failed.process && a->item && a->item->message[0]) {
        failed = (struct flow_at){.process = a->item->process, .sequence = a->item->event, .time = UINT64_MAX};
        stream_time(run->store, failed.process, failed.sequence, &failed.time, NULL);
    }

    for (size_t i = count; i--;) {
        const bool is_later =
            hold[i].hold.process == failed.process ? hold[i].event >= failed.sequence : hold[i].time > failed.time;
        if (is_later && failed.process && !h->are_needed)
            continue;
        h->count++;
        if (hold[i].ns > h->longest)
            h->longest = hold[i].ns;
        last_add(h, &hold[i]);
    }
    free(hold);

    for (size_t i = 0; i < h->lasts; i++)
        conclusion_name_event(run, h->last[i].hold.process, h->last[i].event, h->event[i], sizeof h->event[i]);
    store_fact(run->store, HOLDS_OTHER_FACT, h->other, sizeof h->other);
    h->may_cause_timeout = h->longest > SCHEDULE_SHORT_MOST && is_timeout(a, c);
}

void holds_json(const struct account_holds *h, struct json_writer *j)
{
    if (!h->count)
        return;
    jw_put_object(j, "holds");
    jw_put_uint(j, "count", h->count);
    jw_put_uint(j, "longest_ns", h->longest);
    jw_put_bool(j, "needed", h->are_needed);
    jw_put_string(j, "evidence", claim_evidence_id(h->are_proved ? CLAIM_PROVED : CLAIM_POSSIBLE));
    jw_put_bool(j, "may_cause_timeout", h->may_cause_timeout);
    jw_put_text(j, "other", h->other);
    jw_put_array(j, "last");
    for (size_t i = h->lasts; i--;) {
        jw_object(j);
        jw_put_string(j, "place", h->last[i].place);
        jw_put_uint(j, "ns", h->last[i].ns);
        jw_put_string(j, "event", h->event[i]);
        jw_end(j);
    }
    jw_end(j);
    jw_end(j);
}

void holds_chain_extend(struct conclusion *c, const struct run *run)
{
    struct cause *cause = &c->verdict.cause;
    const struct raft_witness *at = cause->steps && cause->rule_break ? &cause->rule_break->at : NULL;
    size_t count = 0;
    struct run_hold *hold = at ? holds_read(run->store, &count) : NULL;
    uint64_t time = 0;
    if (count)
        stream_time(run->store, at->process, at->sequence, &time, NULL);

    const struct run_hold *longest = NULL;
    for (const struct run_hold *h = hold; h < hold + count; h++) {
        const bool is_before = h->kind == HOLD_SLEEP && h->hold.process == at->process && h->event <= at->sequence;
        const bool is_recent = h->time + 2 * h->ns >= time;
        if (is_before && is_recent && h->ns >= DELAY_LEAST && (!longest || h->ns > longest->ns))
            longest = h;
    }
    if (longest) {
        char length[TEXT_MAX];
        struct sentence says = {0};
        sentence_say(&says, "DRD stalls a {} for {} at {}",
                     say_text(strstr(longest->place, ".go:") ? "goroutine" : "thread"),
                     say_text(text_duration(longest->ns, length, sizeof length)), say_text(longest->place));
        chain_insert(cause, at->process, longest->event, at->node, &says);
    }
    free(hold);
}
