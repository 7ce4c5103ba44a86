/* Runs `send` and `receive`.
 *
 * The result of an RPC often names neither its peer nor what it acknowledges. So requests are kept by their calls, and
 * a result without `peer` takes the rest from its request. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "jvm/agent/agent.h"

#define REQUESTS_MOST 1024 /* SOFAJRaft has at most 256 on their way to one follower. */
#define TEXT_MOST 320      /* a kind, nine numbers and a name */

struct message {
    jlong life;
    enum jvm_word word;
    enum jvm_message kind;
    struct name peer;
    uint64_t number[MARKED_NUMBERS];
};

/* The requests without a result, the oldest first. */
static struct request {
    jweak call;
    struct message message;
} requests[REQUESTS_MOST];
static size_t request_count;

/* --- requests --- */

/* The caller holds the lock. Returns NULL if the call has no request. */
static struct request *request_find(struct hit *h, jobject call, enum jvm_word word)
{
    for (size_t i = request_count; i-- > 0;) {
        if (requests[i].message.word == word && JNI(h, IsSameObject, requests[i].call, call))
            return &requests[i];
    }
    return NULL;
}

/* The caller holds the lock. Accepts NULL. */
static void request_remove(struct hit *h, struct request *r)
{
    if (!r)
        return;
    JNI(h, DeleteWeakGlobalRef, r->call);
    request_count--;
    memmove(r, r + 1, (size_t)(requests + request_count - r) * sizeof *r);
}

static void request_keep(struct hit *h, jobject call, const struct message *m)
{
    agent_lock();
    request_remove(h, request_find(h, call, m->word));
    if (request_count == REQUESTS_MOST)
        request_remove(h, requests);
    requests[request_count++] = (struct request){JNI(h, NewWeakGlobalRef, call), *m};
    agent_unlock();
}

/* Pre-votes and heartbeats usually share the classes of their results with votes and entries. */
static bool is_result_of(enum jvm_message result, enum jvm_message request)
{
    if (result == JVM_RequestVoteResult && request == JVM_PreVote)
        return true;
    if (result == JVM_AppendEntriesResult && request == JVM_Heartbeat)
        return true;
    return result == request + 1;
}

static bool request_copy(struct hit *h, jobject call, const struct jvm_statement *result, struct message *out)
{
    agent_lock();
    const struct request *r = request_find(h, call, result->word == JVM_SEND ? JVM_RECEIVE : JVM_SEND);
    const bool is_found = r && is_result_of(result->message, r->message.kind);
    if (is_found)
        *out = r->message;
    agent_unlock();
    return is_found;
}

/* --- statements --- */

static jobject call_of(struct hit *h, const struct jvm_statement *s)
{
    return s->value[JVM_PART_CALL].root ? value_evaluate(h, &s->value[JVM_PART_CALL]).object : h->thread;
}

static uint64_t entries_count(struct hit *h, jobject entries)
{
    jboolean is_array = false;
    if (!entries)
        return 0;
    JVMTI(IsArrayClass, JNI(h, GetObjectClass, entries), &is_array);
    if (is_array)
        return (uint64_t)JNI(h, GetArrayLength, entries);

    const struct value size = value_call(h, entries, "size", "()I");
    return size.is_missing ? 1 : (uint64_t)size.number;
}

/* A null on the way gives 0: the first request of a cluster has no previous entry. */
static struct message numbers_read(struct hit *h, const struct jvm_statement *s)
{
    struct message m = {.word = s->word, .kind = s->message};
    for (size_t i = 0; i < MARKED_NUMBERS; i++) {
        if (!value_number(h, &s->value[i], &m.number[i]) || (int64_t)m.number[i] < 0)
            m.number[i] = 0;
    }
    if (s->value[JVM_PART_ENTRIES].root)
        m.number[MARKED_COUNT] = entries_count(h, value_evaluate(h, &s->value[JVM_PART_ENTRIES]).object);
    return m;
}

static void message_report(struct hit *h, const struct message *m)
{
    char text[TEXT_MOST];
    size_t used = (size_t)snprintf(text, sizeof text, "%s", jvm_message_names[m->kind]);
    for (size_t i = 0; i < MARKED_NUMBERS; i++)
        used += (size_t)snprintf(text + used, sizeof text - used, " %" PRIu64, m->number[i]);
    snprintf(text + used, sizeof text - used, " %s", m->peer.text);
    life_report_message(h, m->life, m->word == JVM_SEND ? MARK_SENT : MARK_RECEIVED, text);
}

void message_run(struct hit *h, jlong life, const struct jvm_statement *s)
{
    const struct value peer = value_evaluate(h, &s->value[JVM_PART_PEER]);
    struct message m = numbers_read(h, s);
    m.life = life;
    if (peer.is_null || !value_name(h, peer, &m.peer))
        return;

    const bool is_request = !jvm_message_is_result(m.kind) && m.kind != JVM_Other;
    jobject call = is_request ? call_of(h, s) : NULL;
    if (call)
        request_keep(h, call, &m);
    message_report(h, &m);
}

/* A refused heartbeat says something about the log, so it stays an AppendEntriesResult. */
static void answer_complete(struct message *m, const struct message *request, bool has_index)
{
    m->life = request->life;
    m->peer = request->peer;
    m->number[MARKED_ASKED] = request->number[MARKED_TERM];
    if (request->kind != JVM_Heartbeat || m->number[MARKED_SUCCESS])
        m->kind = request->kind + 1;

    const bool is_about_log = m->kind == JVM_AppendEntriesResult || m->kind == JVM_InstallSnapshotResult;
    if (is_about_log && m->number[MARKED_SUCCESS] && !has_index)
        m->number[MARKED_INDEX] = request->number[MARKED_INDEX] + request->number[MARKED_COUNT];
}

/* One place may get the results of all kinds, so no field is read before the request is known to fit. */
void answer_run(struct hit *h, const struct jvm_statement *s)
{
    struct message request;
    jobject call = call_of(h, s);
    if (!call || !request_copy(h, call, s, &request) || !conditions_hold(h, s))
        return;

    agent_lock();
    request_remove(h, request_find(h, call, request.word));
    agent_unlock();

    struct message m = numbers_read(h, s);
    answer_complete(&m, &request, s->value[MARKED_INDEX].root != JVM_NOTHING);
    message_report(h, &m);
}
