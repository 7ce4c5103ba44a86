#include "screen/repeats.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>

#include "flow/repeats.h"
#include "hang/hang.h"
#include "replay/site.h"
#include "screen/parts.h"
#include "stall/span.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "verdict/names.h"

#define BYTE_ROWS 4
#define REPLAYS_MOST 2

struct repeat_row *repeat_row_add(struct repeats *all, const char *name, enum diagnostic_need need, uint64_t count,
                                  const char *format, ...)
{
    if (all->rows == REPEAT_ROWS)
        return NULL;
    struct repeat_row *row = &all->row[all->rows++];
    *row = (struct repeat_row){.need = need, .count = count};
    text_copy(name, row->name, sizeof row->name);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(row->text, sizeof row->text, format, arguments);
    va_end(arguments);
    return row;
}

/* ---- messages that DRD cannot read ---- */

static const struct store_process *process_of(const struct verdict *v, uint32_t number)
{
    return number ? store_process_find(v->process, v->processes, number) : NULL;
}

/* Beside named nodes, a client that polls shows nothing. */
static bool is_between_parties(const struct verdict *v, const struct flow_repeat *r)
{
    bool has_names = false;
    for (size_t i = 0; i < v->processes; i++)
        has_names |= v->process[i].number && !store_process_is_helper(&v->process[i]);
    const struct store_process *sender = process_of(v, r->first.process), *receiver = process_of(v, r->receiver);
    if (!sender || !has_names)
        return sender;
    return !store_process_is_helper(sender) && !(r->is_answer && receiver && store_process_is_helper(receiver));
}

static void bytes_add(struct repeats *out, const struct verdict *v, const struct flow_repeat *r)
{
    const struct store_process *receiver = r->receiver != r->first.process ? process_of(v, r->receiver) : NULL;
    const char *to = r->is_answer ? "a client of " : "";
    const enum diagnostic_need need = out->rows < 2 ? NEED_KEY : NEED_USEFUL;
    struct repeat_row *row = repeat_row_add(out, verdict_short_name(v, process_of(v, r->first.process)->node), need,
                                            r->count, "sent %s%s %s%zu byte%s", receiver ? "" : to,
                                            receiver ? verdict_short_name(v, receiver->node) : r->address,
                                            r->is_varied ? "" : "the same ", r->length, text_plural(r->length));
    assert(row);
    row->at = r->first;
}

static int most_frequent_first(const void *a, const void *b)
{
    const struct flow_repeat *x = a, *y = b;
    if (x->count != y->count)
        return x->count < y->count ? 1 : -1;
    return NUMBER_ORDER(x->first.time, y->first.time);
}

static void repeats_of_bytes(struct repeats *out, const struct verdict *v, struct store *store)
{
    const struct stall_span span = stall_span_find(v);
    const uint64_t failure = v->hangs ? v->hangs->time : v->moment.at.time;
    const uint64_t to = span.kind ? span.to : failure;
    struct flow_repeats all = flow_repeats_read(store, span.kind ? span.from : 0, to);
    qsort(all.item, all.count, sizeof *all.item, most_frequent_first);
    const struct store_process *member = span.member >= 0 ? stuck_process(v) : NULL;
    for (int is_of_member = 1; is_of_member >= 0; is_of_member--) {
        for (const struct flow_repeat *r = all.item; r < all.item + all.count && r->count >= STALL_ROUNDS; r++) {
            const bool has_member = member && (r->first.process == member->number || r->receiver == member->number);
            if (has_member != is_of_member || !is_between_parties(v, r))
                continue;
            if (out->rows < BYTE_ROWS)
                bytes_add(out, v, r);
            else
                out->left_out++;
        }
    }
    out->from = out->rows && !span.kind ? all.from : 0;
    free(all.item);
}

/* ---- the lines that send ---- */

/* A node may report a message long after it has sent it. */
static bool shows_sender(struct store *store, const struct flow_at *at)
{
    enum replay_site site;
    struct drd_error ignored = {0};
    return at->process && replay_site_of(store, at->process, at->sequence, &site, &ignored) &&
           site == SITE_SOCKET_WRITE;
}

static void frames_read(struct repeat_row *row, const struct run *run)
{
    struct replay_frame frame[FRAMES_MAX];
    struct drd_error ignored = {0};
    char note[256];
    size_t frames = 0;
    replay_frames(run, row->at.process, row->at.sequence, frame, FRAMES_MAX, &frames, note, &ignored);
    for (size_t i = 0; i < frames && row->frames < REPEAT_FRAMES; i++) {
        if (frame[i].line && !frame_is_of_system(&frame[i]))
            row->frame[row->frames++] = frame[i];
    }
    if (row->frames == 1 && !frame->line) /* That line only entered the event loop of a library without lines. */
        row->frames = 0;
}

void repeats_read(struct explanation *x, const struct run *run, bool may_replay)
{
    const struct verdict *v = x->verdict;
    if (!v->model || !(v->last_steps || v->hangs))
        return;

    struct repeats *all = x->repeats = xcalloc(1, sizeof *all);
    repeats_of_messages(all, v);
    if (!verdict_has_stalled(v) || !store_has(run->store, STORE_STREAMS))
        return;
    if (!v->model->messages)
        repeats_of_bytes(all, v, run->store);

    size_t replays = may_replay ? REPLAYS_MOST : 0;
    for (struct repeat_row *row = all->row; row < all->row + all->rows && replays; row++) {
        if (row->need < NEED_KEY || !shows_sender(run->store, &row->at))
            continue;
        frames_read(row, run);
        replays--;
    }
}
