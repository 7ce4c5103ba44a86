/* The sentences that several kinds of stalls share. */
#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "explain/incident_words.h"
#include "explain/stall_inquiry.h"
#include "trace/numbers.h"
#include "util/text.h"

#define CLOCK_SLACK (PROGRESS_SECOND / 100) /* the time of an event may be a few ms old */
#define LOG_DELAY (PROGRESS_SECOND / 2)     /* from a connection to the line that reports its failure */
#define UUID_LENGTH 36
#define UUID_FIRST_GROUP 8

const char *stall_span_text(uint64_t ns, char out[STALL_WORD])
{
    if (ns < PROGRESS_SECOND)
        snprintf(out, STALL_WORD, "%.0f ms", (double)ns / 1e6);
    else
        snprintf(out, STALL_WORD, "%.1f s", (double)ns / 1e9);
    return out;
}

const char *stall_count_text(uint64_t count, const char *one, const char *many, char out[STALL_WORD])
{
    char number[TEXT_MAX];
    snprintf(out, STALL_WORD, "%.26s %.36s", text_count(count, number, sizeof number), count == 1 ? one : many);
    return out;
}

const char *stall_short_name(const char *name)
{
    const char *slash = strchr(name, '/');
    return slash && strchr(slash, ':') ? slash + 1 : name;
}

static struct sentence *line_begin(const struct stall_inquiry *q, struct stall_line *line, struct flow_at at)
{
    const struct store_process *p = at.time ? store_process_find(q->process, q->processes, at.process) : NULL;
    sentence_begin(&line->says);
    line->source = NULL;
    *line->event = '\0';
    if (p)
        event_name(p, at.sequence, line->event, sizeof line->event);
    return &line->says;
}

struct sentence *stall_cause(const struct stall_inquiry *q, struct flow_at at)
{
    struct stall *s = q->stall;
    if (s->causes < STALL_CAUSES)
        s->causes++;
    return line_begin(q, &s->cause[s->causes - 1], at);
}

struct sentence *stall_headline(const struct stall_inquiry *q, struct flow_at at)
{
    return line_begin(q, &q->stall->headline, at);
}

void stall_classify(const struct stall_inquiry *q, enum raft_class class, const char *shape)
{
    q->stall->class = class;
    q->stall->shape = shape;
}

/* ---- periods ---- */

static void say_no_leader(const struct stall_inquiry *q, struct sentence *s)
{
    const struct stall_period *p = &q->stall->period;
    const struct progress_elections *e = &p->elections;
    const struct said leader = say_model_node(q, p->reign.leader);
    sentence_say(s, "No leader for {}", say_span(p->to - p->from));
    if (!p->reign.term)
        sentence_say(s, ", since the cluster started");
    else if (p->follows_restart)
        sentence_say(s, ", since the cluster was restarted at {}", say_moment(q, p->from));
    else if (p->leader_is_down && p->reign_end == p->from)
        sentence_say(s, ", since the leader {} stopped at {}", leader, say_moment(q, p->from));
    else if (p->reign.spoke && p->reign.spoke + STALL_SHORTEST / 2 < p->from)
        sentence_say(s, ", since {} lost its leadership between {} and {}", leader, say_moment(q, p->reign.spoke),
                     say_moment(q, p->from));
    else
        sentence_say(s, ", since {} lost its leadership at {}", leader, say_moment(q, p->from));

    if (e->count == 1)
        sentence_say(s, ". The election of term {} failed", say_term(e->first_term));
    else if (e->count)
        sentence_say(s, ". {} elections failed (terms {} to {})", say_number(e->count), say_term(e->first_term),
                     say_term(e->last_term));
    sentence_say(s, ".");
}

void stall_say_period(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    struct sentence *s = stall_headline(q, (struct flow_at){0});
    if (p->kind == STALL_NO_LEADER) {
        say_no_leader(q, s);
    } else if (p->kind == STALL_UNSTABLE) {
        sentence_say(s, "No leader stays in office: {} leaders were lost in {} (terms {} to {}).",
                     say_number(p->losses), say_span(p->to - p->from), say_term(p->first_term),
                     say_term(p->reign.term));
    } else if (p->is_quiet) { /* the leader may have stepped down unseen */
        sentence_say(s, "Nothing could be committed for {}, from {} on. The last known leader is {} (term {}).",
                     say_span(p->to - p->from), say_moment(q, p->from), say_model_node(q, p->reign.leader),
                     say_term(p->reign.term));
    } else {
        sentence_say(s, "{}, leader of term {}, could not commit ", say_model_node(q, p->reign.leader),
                     say_term(p->reign.term));
        if (p->index)
            sentence_say(s, "index {} ", say_index(p->index));
        sentence_say(s, "for {}, from {} on.", say_span(p->to - p->from), say_moment(q, p->from));
    }
}

/* ---- obstacles ---- */

static struct said say_error(int error)
{
    const char *name = strerrorname_np(error);
    return say_text(name ? name : "an unknown error");
}

static void say_interval(const struct stall_inquiry *q, struct sentence *s, const struct stall_obstacle *o)
{
    if (o->until >= q->incidents->end)
        sentence_say(s, " from {} on.", say_moment(q, o->incident->at.time));
    else
        sentence_say(s, " from {} to {}.", say_moment(q, o->incident->at.time), say_moment(q, o->until));
}

static void say_down(const struct stall_inquiry *q, struct sentence *s, const struct stall_obstacle *o)
{
    const struct incident *i = o->incident;
    const struct said name = say_server(o->member.name);
    char signal[TEXT_MAX];
    if (!i) {
        sentence_say(s, "{} was not running.", name);
        return;
    }

    if (i->kind == INCIDENT_FAULT)
        sentence_say(s, i->fault == FAULT_CRASH ? "{} had a power failure" : "{} was killed", name);
    else if (i->signal)
        sentence_say(s, "{} was killed ({})", name, say_text(text_signal(i->signal, signal, sizeof signal)));
    else if (i->status != -1 && WIFSIGNALED(i->status))
        sentence_say(s, "{} died of {}", name, say_text(text_signal(WTERMSIG(i->status), signal, sizeof signal)));
    else if (i->status != -1)
        sentence_say(s, "{} exited with status {}", name, say_number((uint64_t)WEXITSTATUS(i->status)));
    else
        sentence_say(s, "{} ended", name);
    sentence_say(s, " at {}", say_moment(q, i->at.time));
    if (o->until < q->incidents->end)
        sentence_say(s, " and was restarted at {}", say_moment(q, o->until));
    sentence_say(s, ".");
}

static void say_partition(const struct stall_inquiry *q, struct sentence *s, const struct stall_obstacle *o)
{
    const struct incident *i = o->incident;
    char first[FAULT_NAME] = "";
    const char *rest = i->text;
    fault_next_name(&rest, first, sizeof first);
    if (i->fault == FAULT_CUT_ONE_WAY)
        sentence_say(s, "Messages from {} to {} were blocked by a partition", say_server(first),
                     say_server(rest + strspn(rest, " ")));
    else if (!strchr(i->text, ' '))
        sentence_say(s, "{} was isolated by a partition", say_server(first));
    else
        sentence_say(s, "{} was isolated from {} by a partition", say_server(o->member.name),
                     say_model_node(q, o->viewer));
    say_interval(q, s, o);
}

static void say_not_listening(const struct stall_inquiry *q, struct sentence *s, const struct stall_obstacle *o)
{
    const struct said name = say_server(o->member.name);
    const struct store_process *before = o->incident->other;
    const uint64_t closed = stall_listener_closed(q, o->incident->text, o->incident->last.time);
    const struct raft_process *now = stall_node_process(q->model, o->member.node, o->incident->last.time);
    if (closed)
        sentence_say(s, " {} stopped listening there at {}.", name, say_moment(q, closed));
    else if (now && before && !strcmp(before->node, o->member.name) && before->incarnation < now->incarnation)
        sentence_say(s, " {} is running, but has not listened there since its restart at {}.", name,
                     say_moment(q, now->start));
    else
        sentence_say(s, " {} is running, but does not listen there.", name);
}

static void say_connect(const struct stall_inquiry *q, struct sentence *s, const struct stall_obstacle *o)
{
    const struct incident *i = o->incident;
    const struct said name = say_server(o->member.name);
    sentence_say(s, "{} failed {} to connect to {} ({}).", say_server(i->process->node), say_times(i->count),
                 say_text(i->text), say_error(i->error));
    if (o->listen)
        sentence_say(s, " That was the address of {}, which now listens on {}.", name, say_text(o->listen->text));
    else if (o->member.identity == IDENTITY_NOBODY)
        sentence_say(s, " That address is in the configuration, but no node listened there.");
    else if (o->member.identity != IDENTITY_UNRECORDED && i->error == ECONNREFUSED && !o->is_listening)
        say_not_listening(q, s, o);
    else if (o->member.identity != IDENTITY_UNRECORDED)
        sentence_say(s, " That is the address of {}.", name);
}

static void say_http(struct sentence *s, const struct incident *i)
{
    char text[100];
    text_copy(i->text, text, sizeof text);
    sentence_say(s, "{} answered {} of {} with HTTP {}: \"{}\".", say_server(i->process->node),
                 say_count(i->count, "request", "requests"), say_server(i->other->node),
                 say_number((uint64_t)i->status), say_text(text));
}

static void say_disk(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    const struct incident *i = o->incident;
    const struct said name = say_server(o->member.name);
    struct flow_at at = stall_evidence_node(q->evidence, o->member.node)->unsynced;
    uint64_t begin = at.time;
    if (o->kind == OBSTACLE_UNSYNCED) {
        sentence_say(stall_cause(q, at), "{} wrote an entry at {}, and no sync has returned since.", name,
                     say_moment(q, at.time));
    } else if (o->kind == OBSTACLE_WRITE) {
        begin = i->at.time;
        sentence_say(stall_cause(q, i->at), "{} failed {} to write {} ({}).", name, say_times(i->count),
                     say_text(text_base_name(i->text)), say_error(i->error));
    } else {
        begin = i->longest.time - MIN(i->longest.time, i->duration);
        sentence_say(stall_cause(q, i->longest), "{} waited {} for a sync of {}.", name, say_span(i->duration),
                     say_text(text_base_name(i->text)));
    }

    for (const struct incident *f = NULL; (f = incidents_next(q->incidents, f, INCIDENT_FAULT, o->member.name));) {
        if (f->fault != FAULT_DISK || f->at.time > begin + CLOCK_SLACK || f->until < begin)
            continue;
        q->stall->is_injected = true;
        sentence_say(stall_cause(q, f->at), "The disk fault was injected at {}: {}.", say_moment(q, f->at.time),
                     say_text(f->detail));
        return;
    }
}

static bool is_reported(const struct stall *stall, const void *source)
{
    for (size_t i = 0; i < stall->causes; i++) {
        if (stall->cause[i].source == source)
            return true;
    }
    return false;
}

static struct sentence *cause_of(const struct stall_inquiry *q, const void *source, struct flow_at at)
{
    struct sentence *s = stall_cause(q, at);
    q->stall->cause[q->stall->causes - 1].source = source;
    return s;
}

/* A node that is isolated is cut off from all members by one fault. */
static bool is_isolation(const struct stall_obstacle *o)
{
    return o->kind == OBSTACLE_PARTITION && !strchr(o->incident->text, ' ');
}

static bool is_member(const struct stall_inquiry *q, const char *name)
{
    for (size_t i = 0; i < q->model->nodes; i++) {
        if (q->model->node[i].speaks && !strcmp(q->model->node[i].name, name))
            return true;
    }
    return false;
}

/* A server that runs the same program as the viewer and never spoke Raft may be the member that is missing. */
static void say_absent_servers(const struct stall_inquiry *q, int viewer)
{
    const struct store_process *own = store_process_find(q->process, q->processes, q->model->node[viewer].process);
    const bool was_injected = q->stall->is_injected;
    for (size_t n = 0; own && own->exe && n < q->processes; n++) {
        const struct store_process *p = &q->process[n];
        if (!p->exe || strcmp(p->exe, own->exe) != 0 || p->incarnation > 1 || store_process_is_helper(p) ||
            p->start > q->evidence->to || is_member(q, p->node) || is_reported(q->stall, p))
            continue;
        sentence_say(cause_of(q, p, (struct flow_at){0}), "{} was started, but never took part in Raft.",
                     say_server(p->node));
        const struct stall_obstacle o = stall_obstacle_of_absent(q, viewer, p->node);
        stall_say_obstacle(q, &o);
    }
    q->stall->is_injected = was_injected;
}

void stall_say_dead_address(const struct stall_inquiry *q, int viewer)
{
    const char *name = q->model->node[viewer].name;
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_CALL_FAILED, name));) {
        const bool is_dead = i->call == SYS_connect && strchr(i->text, ':') && i->until > q->evidence->to &&
                             (!i->other || !is_member(q, i->other->node));
        if (!is_dead || i->last.time < q->evidence->from || q->stall->causes == STALL_CAUSES ||
            is_reported(q->stall, i))
            continue;
        sentence_say(cause_of(q, i, i->at), "{} failed {} to connect to {} ({}).", say_server(name),
                     say_times(i->count), say_text(i->text), say_error(i->error));
        return;
    }
}

/* The first group of a UUID is enough to recognize it. */
static const char *id_text(const char *id, char out[STALL_WORD])
{
    const bool is_uuid = strlen(id) == UUID_LENGTH && strchr(id, '-') == id + UUID_FIRST_GROUP;
    text_copy(id, out, is_uuid ? UUID_FIRST_GROUP + 1 : STALL_WORD);
    return out;
}
#define say_id(id) say_text(id_text(id, (char[STALL_WORD]){0}))

static void say_identity(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    const struct said name = say_server(o->member.name);
    const struct said id = say_id(o->member.id);
    struct sentence *s = stall_cause(q, (struct flow_at){0});
    if (o->kind == OBSTACLE_FORMER_ID) {
        const char *new_id = stall_evidence_node(q->evidence, o->member.node)->id;
        const struct stall_member owner = stall_member_of_id(q, new_id);
        sentence_say(s, "Member {} never answers: that was the id of {} before its restart. {} now has the id {}.", id,
                     name, name, say_id(new_id));
        if (owner.node >= 0 && strcmp(owner.name, o->member.name) != 0)
            sentence_say(s, " That is also the id of {}.", say_server(owner.name));
    } else if (o->kind == OBSTACLE_NO_NODE) {
        sentence_say(s, "Member {} never answers: no recorded node has this id.", id);
        stall_say_dead_address(q, o->viewer);
        say_absent_servers(q, o->viewer);
    } else {
        const struct raft_cluster *theirs = &q->model->cluster[q->model->node[o->member.node].cluster];
        sentence_say(s, "{} is in another cluster: its cluster id is {}, and {} has {}.", name, say_text(theirs->id),
                     say_model_node(q, o->viewer), say_text(q->model->cluster[q->evidence->cluster].id));
        if (o->incident)
            say_http(stall_cause(q, o->incident->at), o->incident);
    }
}

void stall_say_obstacle(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    const struct incident *i = o->incident;
    if (o->kind == OBSTACLE_NONE)
        return;
    if (o->kind == OBSTACLE_FORMER_ID || o->kind == OBSTACLE_NO_NODE || o->kind == OBSTACLE_OTHER_CLUSTER) {
        say_identity(q, o);
        return;
    }

    if (stall_obstacle_is_disk(o)) {
        say_disk(q, o);
        return;
    }

    q->stall->is_injected |= o->kind == OBSTACLE_DOWN || o->kind == OBSTACLE_PAUSED || o->kind == OBSTACLE_PARTITION;
    const bool is_same_for_all = i && (i->kind != INCIDENT_FAULT || is_isolation(o));
    if (is_same_for_all && is_reported(q->stall, i))
        return;

    struct sentence *s = cause_of(q, i, i ? i->at : (struct flow_at){0});
    switch (o->kind) {
    case OBSTACLE_DOWN: say_down(q, s, o); break;
    case OBSTACLE_PARTITION: say_partition(q, s, o); break;
    case OBSTACLE_HTTP: say_http(s, i); break;
    case OBSTACLE_PAUSED:
        sentence_say(s, "{} was paused", say_server(o->member.name));
        say_interval(q, s, o);
        break;
    case OBSTACLE_DESCRIPTORS:
        sentence_say(s, "{} is out of file descriptors: {} failed {} ({}).", say_server(o->member.name),
                     say_text(i->call == SYS_socket ? "socket" : "accept"), say_times(i->count), say_error(i->error));
        break;
    case OBSTACLE_BIND:
        sentence_say(s, "{} does not listen on {}: bind failed {} ({}).", say_server(o->member.name), say_text(i->text),
                     say_times(i->count), say_error(i->error));
        if (i->other)
            sentence_say(s, " {} holds that address.", say_server(i->other->node));
        break;
    default: say_connect(q, s, o); break;
    }
}

/* ---- silence ---- */

/* The repeated error line of the accepting server that follows the last of these connections most closely. */
static const struct incident *line_after(const struct stall_inquiry *q, const struct incident *connected)
{
    const struct incident *best = NULL;
    for (const struct incident *i = NULL;
         (i = incidents_next(q->incidents, i, INCIDENT_LOG_LINE, connected->other->node));) {
        const bool follows =
            i->last.time + CLOCK_SLACK >= connected->last.time && i->last.time <= connected->last.time + LOG_DELAY;
        if (follows && i->count >= STALL_REPEATS && (!best || i->last.time < best->last.time))
            best = i;
    }
    return best;
}

bool stall_say_reconnects(const struct stall_inquiry *q, int node, int other)
{
    char words[SENTENCE_NAMES];
    const struct incident *i = stall_reconnects(q, node, other);
    if (!i || q->stall->causes + 2 > STALL_CAUSES)
        return false;
    sentence_say(stall_cause(q, i->last), "{} keeps opening new connections to {} at {}: {} so far.",
                 say_server(i->process->node), say_server(i->other->node), say_text(i->text), say_number(i->count));

    const struct incident *line = line_after(q, i);
    if (line) {
        incident_words(line, words, sizeof words);
        sentence_say(stall_cause(q, line->last), "Meanwhile {}.", say_text(words));
    }
    return true;
}

const char *stall_say_silence(const struct stall_inquiry *q, int viewer, const struct stall_member *m,
                              enum stall_traffic request)
{
    const struct stall_evidence *e = q->evidence;
    const bool is_vote = request == TRAFFIC_VOTE_REQUEST;
    const char *one = is_vote ? "vote request" : "AppendEntries";
    const char *many = is_vote ? "vote requests" : "AppendEntries";
    const struct stall_tally *sent = &stall_evidence_link(e, viewer, m->id)->sent[request];
    const struct stall_link *back = stall_evidence_link(e, m->node, stall_evidence_node(e, viewer)->id);
    const struct stall_tally *answers = &back->sent[is_vote ? TRAFFIC_VOTE_RESULT : TRAFFIC_ANSWER];
    const struct stall_stray *stray = stall_evidence_stray(e, m->id);
    const struct store_process *receiver =
        stray ? store_process_find(q->process, q->processes, stray->at.process) : NULL;
    const struct said from = say_model_node(q, viewer);
    const struct said to = say_server(m->name);

    if (receiver && strcmp(receiver->node, m->name) != 0) {
        sentence_say(stall_cause(q, stray->at), "Messages for {} were delivered to {}.", to,
                     say_server(receiver->node));
        return "misdelivered";
    }
    if (!sent->count) {
        sentence_say(stall_cause(q, sent->last), "{} sent {} no {} in that time.", from, to, say_text(one));
        stall_say_dead_address(q, viewer);
        return "not sent";
    }
    if (m->identity == IDENTITY_UNRECORDED || !back->received[request].count) {
        sentence_say(stall_cause(q, sent->last), "{} sent {} to {}", from, say_count(sent->count, one, many), to);
        sentence_say(&q->stall->cause[q->stall->causes - 1].says,
                     m->identity == IDENTITY_UNRECORDED ? " and got no answer." : ", and none was read.");
        stall_say_reconnects(q, viewer, m->node);
        return "not read";
    }
    if (answers->count) {
        sentence_say(stall_cause(q, answers->last), "{} sent {} {}, which did not arrive in time.", to, from,
                     say_count(answers->count, "answer", "answers"));
        return "answer lost";
    }

    const struct stall_node *state = stall_evidence_node(e, m->node);
    struct sentence *s = stall_cause(q, back->received[request].last);
    sentence_say(s, "{} received {} from {} and answered none.", to,
                 say_count(back->received[request].count, one, many), from);
    if (state->members && !members_has(state->members, stall_evidence_node(e, viewer)->id))
        sentence_say(s, " {} is not a voter in the configuration of {}.", from, to);
    else if (state->term > sent->term)
        sentence_say(s, " {} is in term {}, and {} is in term {}.", to, say_term(state->term), from,
                     say_term(sent->term));
    stall_say_reconnects(q, viewer, m->node);
    return "ignored";
}
