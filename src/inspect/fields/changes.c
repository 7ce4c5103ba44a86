#include "fields/changes.h"

#include <stdlib.h>
#include <sys/param.h>

#include "source/words.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define STOPS_MOST 200000 /* of one replay, which then has taken about 10 s */
#define STEPS_MOST 400    /* to the end of an inlined insertion */
#define STATEMENT_STORES 16
#define READ_WORDS 2 /* Code may read the pointer of a text without its length. */
#define NO_WORD SIZE_MAX

/* One home during one replay. */
struct watcher {
    const struct home *home;
    size_t lane; /* Homes that exist at different times share a lane, and so their watchpoints. */
    enum { WATCH_NOT_YET, WATCH_IDLE, WATCH_RETURNING, WATCH_STEPPING, WATCH_OVER } state;
    struct field_sample sample;
    size_t freed;               /* the first word that lies in released memory, or NO_WORD */
    bool has_freed_bytes;       /* The sample has a text whose memory was released since. */
    bool ends_with_freed_bytes; /* as an earlier replay saw */
    bool misses_change;

    /* A collection is in disorder until the statement that changes it has ended. */
    struct field_access access;
    uint64_t task, awaited_pc;
    unsigned steps;

    /* A statement may write several words, and they make one change. */
    struct field_sample before;
    uint64_t store[STATEMENT_STORES];
    size_t stores;
    bool is_sampled, has_change, is_in_bytes;
    bool is_new; /* The statement is the allocation of the struct. */

    struct field_change *change;
    size_t changes;
};

struct watch {
    const struct changes_request *request;
    struct code *code;
    struct inspector *in;
    struct sampler *sampler;
    struct watcher *watcher;
    size_t watchers, lanes;
    struct field_changes *out;
    bool has_too_many_words;

    /* Each replay watches the next four slots. The writers that earlier replays found get breakpoints. */
    size_t first_slot, slots;
    uint64_t *writer;
    size_t writers, known_writers;
    struct visit_counter visits;
};

/* ---- samples ---- */

static size_t slot_of(const struct watch *w, const struct watcher *x, size_t word)
{
    return word * w->lanes + x->lane;
}

static bool is_watched(const struct watch *w, const struct watcher *x, size_t word)
{
    return slot_of(w, x, word) - w->first_slot < TRACER_WATCHPOINTS;
}

/* Outside Go, the bytes of a text may be released. A later replay would not see that, and take the next owner's writes
 * for changes. So bytes get only the spare watchpoints of the first replay. */
static void byte_words_limit(const struct watch *w, const struct watcher *x, struct field_sample *s)
{
    while (s->words > s->byte_word && slot_of(w, x, s->words - 1) >= TRACER_WATCHPOINTS) {
        s->words--;
        s->omits_bytes = true;
    }
}

static void sample_take(struct watch *w, struct watcher *x)
{
    struct field_sample now;
    field_sample_take(&now, w->sampler, value_at(x->home->type, x->home->address), &w->request->homes->path);
    if (x->freed < now.words && now.word[x->freed].address == x->sample.word[x->freed].address) {
        free(now.entry);
        now.entry = NULL;
        now.entries = 0;
        now.exists = false;
        now.words = x->freed;
    } else {
        x->freed = NO_WORD;
    }
    if (!w->in->go)
        byte_words_limit(w, x, &now);
    if (now.words)
        w->slots = MAX(w->slots, slot_of(w, x, now.words - 1) + 1);
    if (w->in->stop->event >= x->home->first) {
        w->out->omits_elements |= now.omits_elements;
        w->out->omits_bytes |= now.omits_bytes;
        w->has_too_many_words |= now.has_too_many_words;
    }

    if (x->is_sampled) {
        field_sample_fini(&x->sample);
    } else {
        field_sample_fini(&x->before);
        x->before = x->sample;
    }
    x->sample = now;
    x->is_sampled = true;
    x->has_freed_bytes = false;
}

static void change_note(struct watch *w, struct watcher *x)
{
    struct field_change change = {x->home, .access = x->access, .is_in_bytes = x->is_in_bytes};
    sample_take(w, x);
    x->changes -= x->has_change;
    x->has_change = field_samples_differ(&x->before, &x->sample, change.text);
    field_samples_differ(&(struct field_sample){0}, &x->sample, change.whole);
    if (x->has_change)
        *ARRAY_ADD(x->change, x->changes) = change;
    else /* A jump into a loop also comes to a writer's breakpoint. That is not the first store of a round. */
        x->stores = 0;
    if (x->is_new) {
        x->changes = 0;
        x->is_new = x->is_sampled = x->has_change = false;
    }
    x->state = WATCH_IDLE;
}

/* No watchpoint sees the kernel or another process write, and a long text has more words than are watched. */
static void last_value_check(struct watch *w, struct watcher *x)
{
    if (!x->sample.exists || x->has_freed_bytes || x->ends_with_freed_bytes)
        return;

    struct field_sample now;
    char change[SAMPLE_TEXT];
    field_sample_take(&now, w->sampler, value_at(x->home->type, x->home->address), &w->request->homes->path);
    x->misses_change = field_samples_differ(&x->sample, &now, change);
    field_sample_fini(&now);
}

/* ---- writes ---- */

static bool has_pc(const uint64_t *pc, size_t count, uint64_t wanted)
{
    while (count && pc[count - 1] != wanted)
        count--;
    return count > 0;
}

static void statement_enter(struct watch *w, struct watcher *x, const struct field_access *access, bool is_byte)
{
    const uint64_t task = inspector_task(w->in);
    const bool is_later = access->visit.event != x->access.visit.event || has_pc(x->store, x->stores, access->next_pc);
    const bool is_next_round = x->state == WATCH_IDLE && is_later;
    const bool is_same_line = task == x->task && field_accesses_share_lines(access, &x->access);
    if (!is_same_line || is_next_round || x->stores == STATEMENT_STORES) {
        x->stores = 0;
        x->is_sampled = x->has_change = false;
    }
    x->is_in_bytes = is_byte && (!x->stores || x->is_in_bytes);
    if (!is_byte || x->is_in_bytes)
        x->access = *access;
    if (!has_pc(x->store, x->stores, access->next_pc))
        x->store[x->stores++] = access->next_pc;
    x->task = task;
    x->steps = 0;
}

/* Waits while the statement's inlined library code goes on. */
static void statement_continue(struct watch *w, struct watcher *x)
{
    const uint64_t pc = inspector_pc(w->in);
    const struct code_line *line;
    struct field_access here = {0};
    if (!code_lines_at(w->code, pc, &line)) {
        field_access_read(&here, w->in, w->code);
        x->awaited_pc = here.next_pc;
        x->state = here.next_pc && here.next_pc != pc ? WATCH_RETURNING : WATCH_IDLE;
    } else {
        const bool goes_on = !line->line || lines_are_equal(line, x->access.line[0]);
        x->state = goes_on && x->steps++ < STEPS_MOST ? WATCH_STEPPING : WATCH_IDLE;
    }
    if (x->state == WATCH_IDLE)
        change_note(w, x);
}

/* The writer is back in followed code. */
static void statement_resume(struct watch *w, struct watcher *x)
{
    const bool may_have_keys = x->sample.entry || field_path_has_key(&w->request->homes->path);
    const bool is_inlined = x->access.next_pc && code_is_inlined_library(w->code, x->access.next_pc - 1);
    if (may_have_keys && is_inlined && !w->in->go)
        statement_continue(w, x);
    else
        change_note(w, x);
}

/* The struct's own memory has another owner before and after its life. */
static void release_see(struct watch *w, struct watcher *x, size_t word)
{
    const bool is_own = x->sample.word[word].address - x->home->address < x->home->type->size;
    if (!is_own) {
        x->freed = word;
    } else if (w->in->stop->event <= x->home->first) {
        x->is_new = true;
    } else if (w->in->stop->event >= x->home->last) {
        x->state = WATCH_OVER;
    }
}

/* `word` is NO_WORD at the breakpoint of a known writer. */
static void write_see(struct watch *w, struct watcher *x, const struct tracer_visit *visit, size_t word)
{
    struct field_access access = {.visit = *visit};
    const enum access_kind kind = field_access_read(&access, w->in, w->code);
    const bool is_byte = word != NO_WORD && word >= x->sample.byte_word;
    if (kind == ACCESS_BY_ALLOCATOR && is_byte) {
        x->sample.words = x->sample.byte_word;
        x->has_freed_bytes = true;
        return;
    }

    const uint64_t writer = access.next_pc ?: visit->pc;
    if (!has_pc(w->writer, w->writers, writer))
        *ARRAY_ADD(w->writer, w->writers) = writer;
    if (word < x->freed)
        x->freed = NO_WORD;

    statement_enter(w, x, &access, is_byte);
    if (kind == ACCESS_BY_ALLOCATOR && word != NO_WORD)
        release_see(w, x, word);
    if (x->state == WATCH_OVER)
        return;
    if (kind == ACCESS_DIRECT || !access.next_pc) {
        statement_resume(w, x);
    } else {
        x->state = WATCH_RETURNING;
        x->awaited_pc = access.next_pc;
    }
}

/* ---- one replay ---- */

static bool is_active(const struct watcher *x)
{
    return x->state != WATCH_NOT_YET && x->state != WATCH_OVER;
}

/* Starts and ends the homes whose event has come. Returns the next such event. */
static uint64_t watchers_switch(struct watch *w, uint64_t event)
{
    uint64_t next = TRACER_NO_EVENT;
    for (struct watcher *x = w->watcher; x < w->watcher + w->watchers; x++) {
        if (x->state == WATCH_NOT_YET && x->home->from <= event) {
            x->state = WATCH_IDLE;
            sample_take(w, x);
        } else if (is_active(x) && x->home->until <= event) {
            if (x->state != WATCH_IDLE)
                change_note(w, x);
            last_value_check(w, x);
            x->state = WATCH_OVER;
        }
        if (x->state != WATCH_OVER)
            next = MIN(next, is_active(x) ? x->home->until : x->home->from);
    }
    return next;
}

/* A watchpoint's tag is its slot. Returns whether the next move is a single step. */
static bool points_set(struct watch *w)
{
    bool steps = false;
    inspector_keep_points(w->in, 0);
    for (size_t i = 0; i < w->known_writers; i++)
        inspector_break(w->in, w->writer[i]);
    if (w->in->stop->event + 1 >= w->request->end.event)
        inspector_break(w->in, w->request->end.pc);
    for (const struct watcher *x = w->watcher; x < w->watcher + w->watchers; x++) {
        for (size_t i = 0; is_active(x) && i < x->sample.words; i++) {
            if (is_watched(w, x, i))
                inspector_point(w->in, x->sample.word[i], slot_of(w, x, i));
        }
        if (x->state == WATCH_RETURNING)
            inspector_break(w->in, x->awaited_pc);
        steps |= x->state == WATCH_STEPPING && x->task == inspector_task(w->in);
    }
    return steps;
}

/* `visit` has those of the watchpoints by slot, and then that of a breakpoint. The others have the number 0. */
static void watcher_stop_see(struct watch *w, struct watcher *x, const struct tracer_visit *visit)
{
    const uint64_t pc = inspector_pc(w->in);
    for (size_t i = 0; i < x->sample.words; i++) {
        if (is_watched(w, x, i) && visit[slot_of(w, x, i) - w->first_slot].number) {
            write_see(w, x, &visit[slot_of(w, x, i) - w->first_slot], i);
            return;
        }
    }
    if (x->state == WATCH_IDLE) {
        if (visit[TRACER_WATCHPOINTS].number && has_pc(w->writer, w->known_writers, pc))
            write_see(w, x, &visit[TRACER_WATCHPOINTS], NO_WORD);
    } else if (x->task == inspector_task(w->in) && (x->state == WATCH_STEPPING || pc == x->awaited_pc)) {
        statement_resume(w, x);
    }
}

/* False: the request ends here. */
static bool stop_see(struct watch *w)
{
    const struct tracer_stop *stop = w->in->stop;
    struct tracer_visit visit[TRACER_WATCHPOINTS + 1] = {0};
    for (size_t i = 0; stop->reason == TRACER_HIT && i < stop->hits; i++) {
        const struct tracer_point point = w->in->point[stop->hit[i]];
        const size_t at = point.kind == TRACER_BREAK ? TRACER_WATCHPOINTS : inspector_hit_tag(w->in, i) - w->first_slot;
        visit[at] = visit_count(&w->visits, point, stop);
    }
    for (struct watcher *x = w->watcher; x < w->watcher + w->watchers; x++) {
        if (is_active(x))
            watcher_stop_see(w, x, visit);
    }
    return !w->request->end.number || !visits_are_equal(&visit[TRACER_WATCHPOINTS], &w->request->end);
}

static void replay_watch(struct watch *w)
{
    const uint64_t before_end = w->request->end.event ? w->request->end.event - 1 : 0;
    uint64_t next = watchers_switch(w, 0);
    for (size_t stops = 0; next != TRACER_NO_EVENT; stops++) {
        if (!field_budget_spend(w->request->scope->budget, BUDGET_PER_STOP))
            return;
        const uint64_t until = w->in->stop->event < before_end ? MIN(next, before_end) : next;
        if (points_set(w))
            inspector_step(w->in);
        else
            inspector_next_hit(w->in, until);

        const struct tracer_stop *stop = w->in->stop;
        if (stops == STOPS_MOST)
            w->out->cut_at = stop->event;
        const bool is_cut = w->out->cut_at && stop->event >= w->out->cut_at;
        if (inspector_is_lost(w->in) || stop->reason == TRACER_END || is_cut)
            return;
        if (stop->reason == TRACER_HIT || stop->reason == TRACER_STEPPED) {
            if (!stop_see(w))
                return;
        }
        if (stop->event > next || (stop->event == next && stop->is_at_event))
            next = watchers_switch(w, next);
    }
}

/* ---- all replays ---- */

static bool is_lane_taken(const struct watch *w, const struct watcher *x)
{
    for (const struct watcher *other = w->watcher; other < x; other++) {
        if (other->lane == x->lane && other->home->from < x->home->until && x->home->from < other->home->until)
            return true;
    }
    return false;
}

static void watchers_reset(struct watch *w)
{
    map_fini(&w->visits.hits);
    for (size_t i = 0; i < w->watchers; i++) {
        struct watcher *x = &w->watcher[i];
        field_sample_fini(&x->sample);
        field_sample_fini(&x->before);
        free(x->change);
        const bool is_freed = x->has_freed_bytes || x->ends_with_freed_bytes;
        *x = (struct watcher){&w->request->homes->home[i], .freed = NO_WORD, .ends_with_freed_bytes = is_freed};
        while (is_lane_taken(w, x))
            x->lane++;
        w->lanes = MAX(w->lanes, x->lane + 1);
    }
}

/* The watchpoints on bytes move with their text, so they miscount their visits. One more replay finds such changes at
 * the breakpoints of their writers. */
static bool has_change_in_bytes(const struct watch *w)
{
    for (const struct watcher *x = w->watcher; x < w->watcher + w->watchers; x++) {
        for (size_t i = 0; i < x->changes; i++) {
            if (x->change[i].is_in_bytes)
                return true;
        }
    }
    return false;
}

static bool replays_watch(struct watch *w, struct drd_error *e)
{
    const struct field_scope *scope = w->request->scope;
    do {
        if (w->first_slot && !field_budget_spend(scope->budget, BUDGET_PER_REPLAY + scope->until))
            return false;
        watchers_reset(w);
        w->known_writers = w->writers;
        if (!w->first_slot || inspector_goto(w->in, 0))
            replay_watch(w);
        for (size_t i = 0; !inspector_is_lost(w->in) && !w->out->cut_at && i < w->watchers; i++) {
            if (w->watcher[i].state == WATCH_IDLE)
                last_value_check(w, &w->watcher[i]);
        }
        w->first_slot += TRACER_WATCHPOINTS;
        if (w->has_too_many_words)
            return error_set(e, DRD_EXIT_CANNOT, "the value has more than %d words; name one of its fields",
                             SAMPLE_WORDS);
        if (inspector_is_lost(w->in))
            return error_set(e, DRD_EXIT_CANNOT, "%s",
                             w->in->has_failed ? w->in->error.message : "the replay diverged");
    } while (w->first_slot < w->slots || has_change_in_bytes(w));
    return true;
}

/* Without the source, nothing speaks against a change. */
static bool names_field(const struct watch *w, const struct field_change *c)
{
    const struct homes *homes = w->request->homes;
    for (size_t i = 0; i < ACCESS_LINES && c->access.line[i]; i++) {
        const char *text = code_text(w->code, c->access.line[i]);
        if ((!i && !*text) || field_path_is_named(&homes->path, text) || word_next(text, text, homes->name))
            return true;
    }
    return false;
}

/* Outside Go, memory may get another owner without a trace. So where the struct was not seen, a write counts only if
 * its line names the field. Returns the end of the changes that count. */
static size_t own_changes_find(const struct watch *w, const struct watcher *x, size_t *first)
{
    size_t end = 0;
    *first = 0;
    if (w->in->go || x->home->is_global)
        return x->changes;

    for (size_t i = 0; i < x->changes; i++) {
        const uint64_t event = x->change[i].access.visit.event;
        if (names_field(w, &x->change[i]) || (event > x->home->first && event < x->home->last))
            end = i + 1;
        else if (event > x->home->last)
            break;
        else if (event < x->home->first || (event == x->home->first && i == *first))
            *first = end = i + 1;
    }
    return end;
}

/* A struct may get its first value from cleared memory, or from a move. In C it holds garbage until its constructor. */
static void first_value_add(struct watch *w, const struct watcher *x, size_t first, size_t end)
{
    struct field_change start = {x->home, .access.visit.event = x->home->first};
    const bool has_moved = x > w->watcher && x[-1].home->object == x->home->object;
    const bool is_set_at_once = first < end && x->change[first].access.visit.event <= x->home->first;
    if (has_moved || (is_set_at_once && !x->home->type->is_rust))
        return;

    if (first)
        text_copy(x->change[first - 1].whole, start.text, sizeof start.text);
    else if (!x->changes)
        field_samples_differ(&(struct field_sample){0}, &x->sample, start.text);
    if (*start.text)
        *ARRAY_ADD(w->out->change, w->out->count) = start;
}

static void changes_keep(struct watch *w, const struct watcher *x)
{
    size_t first;
    const size_t end = own_changes_find(w, x, &first);
    first_value_add(w, x, first, end);
    for (size_t i = first; i < end; i++)
        *ARRAY_ADD(w->out->change, w->out->count) = x->change[i];
    const bool has_value = end == x->changes && x->sample.exists;
    w->out->misses_change |= has_value && x->misses_change;
    text_copy(has_value && !x->misses_change ? x->sample.text : "", w->out->value, sizeof w->out->value);
}

static void readers_find(struct watch *w)
{
    const struct watcher *x = &w->watcher[w->watchers - 1];
    const struct field_change *last = x->changes ? &x->change[x->changes - 1] : NULL;
    if (!*w->out->value || !x->sample.words || w->out->cut_at)
        return;

    const size_t end = MIN(x->sample.own_word + READ_WORDS, x->sample.byte_word);
    for (size_t word = x->sample.own_word; word < end && !w->out->reads; word++) {
        const bool is_back = last ? tracer_goto_visit(w->in->tracer, &last->access.visit, &w->in->error) != NULL
                                  : inspector_goto(w->in, x->home->first);
        if (!is_back)
            return;
        field_readers_find(w->out, w->in, w->code, x->sample.word[word], x->home->until);
    }
    w->out->is_unread = !w->out->reads && x->sample.is_one_word && !inspector_is_lost(w->in);
}

static void secrets_hide(struct field_changes *all, const struct homes *homes)
{
    char *path = homes_field_path(homes);
    for (size_t i = 0; i < all->count; i++) {
        secret_value_hide(path, all->change[i].text, SAMPLE_TEXT);
        secret_value_hide(path, all->change[i].whole, SAMPLE_TEXT);
    }
    secret_value_hide(path, all->value, SAMPLE_TEXT);
    free(path);
}

bool field_changes_read(struct field_changes *out, const struct changes_request *r, struct drd_error *e)
{
    struct watch w = {r, r->scope->code, field_replay_open(r->scope, r->wants_readers, e), .out = out};
    *out = (struct field_changes){0};
    if (!w.in)
        return false;

    w.sampler = sampler_create(w.code, w.in->tracer, r->scope->run.store);
    w.watchers = r->homes->count;
    w.watcher = xcalloc(w.watchers, sizeof *w.watcher);
    const bool is_read = replays_watch(&w, e);
    for (size_t i = 0; is_read && i < w.watchers; i++)
        changes_keep(&w, &w.watcher[i]);
    if (is_read && r->wants_readers)
        readers_find(&w);
    secrets_hide(out, r->homes);

    watchers_reset(&w);
    free(w.watcher);
    free(w.writer);
    sampler_destroy(w.sampler);
    inspector_close(w.in);
    return is_read;
}

void field_changes_fini(struct field_changes *c)
{
    free(c->change);
    free(c->reader);
    *c = (struct field_changes){0};
}
