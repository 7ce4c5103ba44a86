#include "page/scene.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "sources/probed.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/secret.h"
#include "util/text.h"
#include "views/log_kinds.h"

#define ROWS_HELD ((size_t)4 * SCENE_DRAWN) /* Then the pass drops rows. */
#define TEXT_BYTES 700                      /* of a printed line; a step's text is shorter */

/* ---- states ---- */

static bool states_agree(const struct step_state *a, const struct step_state *b)
{
    const bool has_same_role = a->role == b->role && a->is_non_voter == b->is_non_voter;
    const bool has_same_life = a->is_known == b->is_known && a->is_stopped == b->is_stopped;
    const bool has_same_vote = a->term == b->term && text_is(a->vote, b->vote);
    const bool has_same_log = a->last == b->last && a->last_term == b->last_term && a->snapshot == b->snapshot;
    const bool has_same_progress = a->commit == b->commit && a->applied == b->applied;
    return a->is_log_inferred == b->is_log_inferred && has_same_role && has_same_life && has_same_vote &&
           has_same_log && has_same_progress;
}

static void state_add(struct scene *s, const struct scene_row *row, int lane, const struct step_state *state)
{
    ARRAY_GROW(s->state, s->states + 1, s->state_capacity);
    s->state[s->states++] = (struct scene_state){row->serial, row->at.time, lane, *state};
    s->lane[lane].state = *state;
}

/* Steps overlap if a node reads several messages before it acts on the first. A later step then may have the older
 * state. */
static void step_state_add(struct scene *s, const struct scene_row *row, const struct raft_step *step)
{
    struct scene_lane *lane = &s->lane[row->lane];
    const uint64_t order = step->changes ? step->end.order : step->at.order;
    if (!step->changes && order < lane->state_order)
        return;
    lane->state_order = MAX(order, lane->state_order);
    if (!states_agree(&lane->state, &step->after))
        state_add(s, row, row->lane, &step->after);
}

/* A node is not down if only its forked worker has ended, or if it only waits until the test's teardown. */
static bool is_end(const struct scene *s, const struct log_item *item)
{
    if (item->kind != LOG_ITEM_EXIT && item->kind != LOG_ITEM_LAST_EVENT)
        return false;

    const struct store_process *p = run_view_process(s->run, item->at.process);
    const struct store_process *parent = p->forked ? run_view_process(s->run, p->parent) : NULL;
    if (parent && text_is(parent->node, p->node) && parent->end > p->end)
        return false;
    if (item->kind == LOG_ITEM_EXIT)
        return true;
    for (const struct store_process *later = p; later < s->run->process + s->run->count; later++) {
        if (later->incarnation > p->incarnation && text_is(later->node, p->node))
            return true;
    }
    return s->incidents && incidents_end_of(s->incidents, p);
}

static void exit_states_add(struct scene *s, const struct scene_row *row)
{
    const uint32_t lanes = scene_process_lanes(s, row->at.process);
    for (int i = 0; i < (int)s->lanes; i++) {
        struct step_state last = s->lane[i].state;
        last.is_stopped = true;
        if (lanes >> i & 1)
            state_add(s, row, i, &last);
    }
}

/* ---- messages ---- */

/* A step has only the number of a message's entries. */
static void entries_keep(struct scene *s, const struct raft_observation *seen)
{
    struct step_entries *entries = step_entries_of(seen->fact->message);
    if (entries)
        map_put(&s->carried, seen->model->facts, entries);
}

static struct scene_message *message_add(struct scene *s, struct scene_row *row, const struct raft_step *step,
                                         const struct step_message *content)
{
    struct scene_message *m = &row->message[row->messages++];
    *m = (struct scene_message){scene_node_lane(s, step_peer_node(&s->names, step, content)), row->serial,
                                .is_sent = content != &step->received, .content = *content};
    text_copy(step_peer_name(&s->names, step, content), m->peer_name, sizeof m->peer_name);
    m->entries = map_remove(&s->carried, content->at.order);
    return m;
}

static void receipt_add(struct scene *s, struct scene_row *row, const struct raft_step *step)
{
    struct scene_message *m = message_add(s, row, step, &step->received);
    if (step->sender < 0)
        return;

    m->took = step->at.time - MIN(step->sent_at.time, step->at.time);
    struct scene_message *sent = map_remove(&s->flying, step->sent_at.order);
    if (sent) {
        m->other = sent->own;
        sent->other = row->serial;
        sent->peer = row->lane;
    }
}

static void messages_add(struct scene *s, struct scene_row *row, const struct raft_step *step)
{
    row->message = xcalloc(step->sents + (step->received.type != RAFT_NONE), sizeof *row->message);
    if (step->received.type)
        receipt_add(s, row, step);
    for (const struct step_message *sent = step->sent; sent < step->sent + step->sents; sent++) {
        struct scene_message *m = message_add(s, row, step, sent);
        if (s->lane[row->lane].sends_bytes && m->peer != SCENE_TEST)
            m->sequence = sent->at.sequence;
        if (sent->id && sent->type != RAFT_CLIENT_RESULT) {
            m->order = sent->at.order;
            map_put(&s->flying, m->order, m);
        }
    }
}

/* The request and the answer of a client's operation. */
static void exchange_add(const struct scene *s, struct scene_row *row, const struct operation *op)
{
    int lane = 0;
    while (lane < (int)s->lanes && !text_is(s->lane[lane].host, op->node))
        lane++;
    if (lane == (int)s->lanes || op->outcome == OPERATION_UNSENT)
        return;

    row->message = xcalloc(2, sizeof *row->message);
    row->message[row->messages++] = (struct scene_message){lane, .is_sent = true};
    if (op->outcome != OPERATION_UNANSWERED)
        row->message[row->messages++] = (struct scene_message){.peer = lane};
}

/* ---- rows ---- */

static bool is_of_election(const struct step_message *m)
{
    return m->type == RAFT_REQUEST_VOTE || m->type == RAFT_REQUEST_VOTE_RESULT || m->type == RAFT_TIMEOUT_NOW;
}

static enum scene_group step_group(const struct raft_step *step)
{
    const unsigned kinds = log_kinds_of(step);
    const unsigned of_roles = LOG_KIND(TERM) | LOG_KIND(CANDIDATE) | LOG_KIND(LEADER) | LOG_KIND(FOLLOWER);
    const bool has_vote_message = is_of_election(&step->received) || (step->sents && is_of_election(step->sent));
    const bool gets_entries = step->received.entries || step->received.type == RAFT_INSTALL_SNAPSHOT;
    if (kinds & (LOG_KIND(START) | LOG_KIND(EXIT)))
        return SCENE_FAULTS;
    if (kinds & of_roles || has_vote_message)
        return SCENE_ELECTIONS;
    if (kinds & (LOG_KIND(REQUEST) | LOG_KIND(RESULT)))
        return SCENE_CLIENTS;
    if (step_has_change(step) || gets_entries || kinds & (LOG_KIND(SEND) | LOG_KIND(REFUSAL)))
        return SCENE_ENTRIES;
    return SCENE_HEARTBEATS;
}

static enum scene_group group_of(const struct log_item *item)
{
    switch (item->kind) {
    case LOG_ITEM_STEP: return step_group(item->step);
    case LOG_ITEM_OUTPUT: return SCENE_OUTPUT;
    case LOG_ITEM_OPERATION: return SCENE_CLIENTS;
    case LOG_ITEM_NAMED: return SCENE_CODE;
    default: return SCENE_FAULTS;
    }
}

/* Secrets are masked before the cut, while they are whole. */
static char *row_text_make(const char *line)
{
    char *text = xstrdup(line);
    secret_hide(text, strlen(text));
    size_t length = strnlen(text, TEXT_BYTES);
    if (!text[length])
        return text;

    while (length && (text[length] & 0xc0) == 0x80) /* inside a character */
        length--;
    char *start = xasprintf("%.*s ...", (int)length, text);
    free(text);
    return start;
}

static void bar_add(struct scene *s, struct scene_row *row, const struct operation *op)
{
    const uint64_t end = op->end ?: row->at.time;
    row->bar = xmalloc(sizeof *row->bar);
    *row->bar = (struct scene_bar){.from = op->start ?: end,
                                   .to = end,
                                   .is_read = op->kind == OPERATION_GET,
                                   .is_done = op->outcome == OPERATION_DONE};
    text_copy(*op->client ? op->client : "client", row->bar->client, sizeof row->bar->client);
    s->bars_seen++;
}

static void item_see(void *context, const struct log_item *item)
{
    struct scene *s = context;
    const struct raft_step *step = item->step;
    const int lane = step ? scene_node_lane(s, step->node) : scene_process_lane(s, item->at.process);
    if (step && lane == SCENE_TEST) /* It belongs to another cluster. */
        return;
    if (s->rows == ROWS_HELD)
        scene_select(s, SCENE_DRAWN);

    ARRAY_GROW(s->row, s->rows + 1, s->row_capacity);
    struct scene_row *row = &s->row[s->rows++];
    *row = (struct scene_row){.serial = ++s->seen,
                              .at = item->at,
                              .last_sequence = step ? step->end.sequence : item->at.sequence,
                              .text = row_text_make(item->text),
                              .lane = lane,
                              .group = group_of(item),
                              .is_step = step != NULL,
                              .is_landmark = item->is_landmark};
    const struct operation *op = scene_pins_see_row(s, row, item) ?: item->op;
    if (op)
        bar_add(s, row, op);

    if (step) {
        messages_add(s, row, step);
        step_state_add(s, row, step);
    } else if (item->op) {
        s->has_history = true;
        exchange_add(s, row, item->op);
    } else if (is_end(s, item)) {
        exit_states_add(s, row);
    } else if (item->kind == LOG_ITEM_START && lane != SCENE_TEST) {
        state_add(s, row, lane, &(struct step_state){0});
    }
}

static void fact_see(void *context, const struct raft_observation *seen, const struct step_at *owner)
{
    struct scene *s = context;
    const struct raft_fact *f = seen->fact;
    const int lane = scene_node_lane(s, seen->node);
    const uint64_t step = owner ? owner->order : seen->model->facts;
    if (lane == SCENE_TEST)
        return;
    if (f->kind == RAFT_FACT_SENT && f->message->type < RAFT_CLIENT_REQUEST)
        s->lane[lane].sends_bytes = !fact_is_probed(f) && !text_is(f->protocol, "mark");
    if (owner)
        entries_keep(s, seen);
    scene_pins_see_fact(s, seen, owner);
    scene_log_see(s, seen, lane, step);
    scene_clients_see(s, seen, lane, step);
}

static bool has_lane(void *context, uint32_t process)
{
    return scene_process_lanes(context, process) != 0;
}

bool scene_init(struct scene *s, const struct run_view *run, struct pins *pins, const struct incidents *incidents,
                size_t limit, struct drd_error *e)
{
    const struct verdict *v = pins->verdict;
    *s = (struct scene){v, run, pins, incidents, .names = {v->model, run->process, run->count}};
    if (v->autopsy) /* Files have no order of events. */
        return true;
    scene_lanes_init(s);
    scene_log_init(s);
    scene_pins_begin(s);

    const struct step_view view = {run, .names = s->names};
    const struct log_listener listener = {s, item_see, fact_see, scene_pins_text, has_lane};
    if (!log_story_tell(&view, &listener, e))
        return false;
    /* If the clients' own history is known, the nodes' view of it would only repeat it. */
    if (s->has_history && !scene_conflict(s))
        s->clients.count = s->clients.seen = 0;
    scene_select(s, limit);
    return true;
}

void scene_fini(struct scene *s)
{
    for (size_t i = 0; i < s->rows; i++)
        scene_row_fini(s, &s->row[i]);
    free(s->row);
    free(s->state);
    free(s->lanes_of);
    free(s->clients.item);
    free(s->log.cell);
    free(s->log.change);
    free(s->log.entry);
    map_fini(&s->log.numbers);
    map_fini(&s->pinned_events);
    map_fini(&s->pinned_steps);
    map_fini(&s->flying);
    map_free(&s->carried);
}

const struct scene_row *scene_step_row(const struct scene *s, uint64_t order)
{
    const size_t before = COUNT_BEFORE(i, s->rows, s->row[i].at.order < order);
    if (before == s->rows)
        return NULL;
    const struct scene_row *row = &s->row[before];
    return row->is_step && row->at.order == order ? row : NULL;
}
