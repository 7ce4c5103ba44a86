#include "views/step_fields.h"
#include "views/step_view.h"

void step_event_json(const struct step_view *v, int node, const struct step_at *at, struct json_writer *j)
{
    const struct store_process *p = run_view_process(v->run, at->process);
    char name[STEP_NAME_SIZE];
    if (node < 0 && p)
        event_name(p, at->sequence, name, sizeof name);
    else
        step_name(&v->names, node, at, name);
    jw_put_string(j, "event", name);
    jw_put_string(j, "node", p ? p->node : "?");
    jw_put_uint(j, "incarnation", p ? p->incarnation : 0);
    jw_put_uint(j, "process", at->process);
    jw_put_uint(j, "thread", at->thread);
    jw_put_uint(j, "time_ns", run_view_since(v->run, at->time));
    jw_put_string(j, "kind", "step");
}

void step_state_json(const struct step_view *v, int node, const struct step_state *s, struct json_writer *j)
{
    jw_put_string(j, "role", s->term ? step_role_names[s->role] : NULL);
    jw_put_known(j, "term", s->term);
    jw_put_text(j, "vote", step_id_name(&v->names, node, s->vote));
    jw_put_known(j, "last_index", s->last);
    jw_put_known(j, "last_term", s->last_term);
    jw_put_bool(j, "log_seen", s->is_known && !s->is_log_inferred);
    jw_put_known(j, "commit", s->commit);
    jw_put_known(j, "applied", s->applied);
    jw_put_known(j, "snapshot", s->snapshot);
}

static void message_json(const struct step_view *v, const struct raft_step *step, const struct step_message *m,
                         struct json_writer *j)
{
    const struct step_fields fields = step_fields_of(m);
    char name[STEP_NAME_SIZE];
    jw_object(j);
    jw_put_string(j, "event", step_name(&v->names, step->node, &m->at, name));
    jw_put_string(j, "type", step_message_type(m));
    const int peer = step_peer_node(&v->names, step, m);
    jw_put_text(j, "peer", peer < 0 ? m->peer : step_node_name(&v->names, peer));
    if (m == &step->received && step->sender >= 0)
        jw_put_string(j, "sent_event", step_name(&v->names, step->sender, &step->sent_at, name));
    jw_put_object(j, "fields");
    for (const struct step_field *f = fields.item; f < fields.item + fields.count; f++) {
        if (f->is_flag)
            jw_put_bool(j, f->name, f->value);
        else
            jw_put_uint(j, f->name, f->value);
    }
    jw_end(j);
    jw_end(j);
}

void step_timer_json(const struct step_view *v, const struct raft_step *step, struct json_writer *j)
{
    static const char *const restarts[STEP_RESTARTS] = {
        [STEP_RESTART_START] = "start",         [STEP_RESTART_LEADER] = "leader",
        [STEP_RESTART_VOTE] = "vote",           [STEP_RESTART_ELECTION] = "election",
        [STEP_RESTART_STEP_DOWN] = "step-down", [STEP_RESTART_ELECTED] = "elected"};
    const struct step_timer *t = &step->timer;
    const struct step_timer_setting *s = &t->setting;
    char text[STEP_TEXT_SIZE];
    jw_put_object(j, "timer");
    jw_put_text(j, "text", step_timer_text(&v->names, step, text));
    jw_put_bool(j, "timed_out", t->has_timed_out);
    jw_put_known(j, "length_ns", s->length);
    jw_put_known(j, "left_ns", s->left);
    jw_put_string(j, "set_event", s->set ? step_event_name(&v->names, step, s->set, text) : NULL);
    jw_put_string(j, "drawn_event", s->drawn ? step_event_name(&v->names, step, s->drawn, text) : NULL);
    jw_put_string(j, "last_draw_event", t->last_draw ? step_event_name(&v->names, step, t->last_draw, text) : NULL);
    jw_put_string(j, "restart", restarts[t->restart]);
    jw_put_known(j, "since_restart_ns", t->waited);
    jw_put_known(j, "since_leader_ns", t->silence);
    jw_end(j);
}

void step_json(const struct step_view *v, const struct raft_step *step, struct json_writer *j)
{
    char text[STEP_TEXT_SIZE];
    jw_put_object(j, "step");
    jw_put_string(j, "name", step_name(&v->names, step->node, &step->at, text));
    jw_put_string(j, "node", step_node_name(&v->names, step->node));
    jw_put_string(j, "kind", step_kind_names[step->kind]);
    jw_put_string(j, "text", step_text(&v->names, step, text));
    if (step_has_timer(step))
        step_timer_json(v, step, j);
    if (step->received.type) {
        jw_key(j, "received");
        message_json(v, step, &step->received, j);
    }
    jw_put_array(j, "sent");
    for (size_t i = 0; i < step->sents; i++)
        message_json(v, step, &step->sent[i], j);
    jw_end(j);
    jw_put_object(j, "before");
    step_state_json(v, step->node, &step->before, j);
    jw_end(j);
    jw_put_object(j, "after");
    step_state_json(v, step->node, &step->after, j);
    jw_end(j);
    jw_end(j);
}
