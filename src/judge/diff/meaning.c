#include "diff/meaning.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <xxhash.h>

#include "protocol/fact_words.h"
#include "sources/walk.h"
#include "trace/record.h"
#include "util/alloc.h"

#define FACTS_MOST 4 /* told of one event */

/* One of the two walks. */
struct side {
    struct walk *walk;
    struct diff_meaning *at; /* of the event at hand; NULL: between them */
    size_t used;
};

struct diff_follow {
    struct timeline *timeline;
    struct side side[2]; /* recorded, and with what was made */
    uint32_t process;
};

static void say(struct side *s, const char *words)
{
    struct diff_meaning *m = s->at;
    if (++m->facts > FACTS_MOST)
        return;
    int n = snprintf(m->words + s->used, sizeof m->words - s->used, "%s%s", s->used ? "; " : "",
                     m->facts == FACTS_MOST ? "..." : words);
    s->used = n < 0 || (size_t)n >= sizeof m->words - s->used ? sizeof m->words - 1 : s->used + (size_t)n;
}

/* --- digests --- */

static uint64_t digest_add(uint64_t digest, const void *data, size_t length)
{
    return XXH3_64bits_withSeed(data, length, digest);
}

static uint64_t digest_text(uint64_t digest, const char *text)
{
    return text ? digest_add(digest, text, strlen(text) + 1) : digest;
}

static uint64_t entry_digest(uint64_t digest, const struct raft_entry *entry)
{
    const uint64_t part[] = {entry->index, entry->term, entry->digest, (uint64_t)entry->type};
    return digest_add(digest, part, sizeof part);
}

static uint64_t message_digest(uint64_t digest, const struct raft_message *m)
{
    const uint64_t round = m->type == RAFT_OTHER ? 0 : m->round; /* etcd numbers its reads by the clock */
    const uint64_t part[] = {m->type, m->term, m->prev_index, m->prev_term, m->commit, m->match, m->success, m->pre_vote,
                             m->asked, round, m->entries, m->length, m->client.read, m->client.value};
    const char *const text[] = {m->name, m->from, m->to, m->vote, m->client.request, m->client.once, m->client.key};
    digest = digest_add(digest, part, sizeof part);
    for (size_t i = 0; i < sizeof text / sizeof *text; i++)
        digest = digest_text(digest, text[i]);
    for (size_t i = 0; i < m->entries; i++)
        digest = entry_digest(digest, &m->entry[i]);
    return digest;
}

static uint64_t fact_digest(uint64_t digest, const struct raft_fact *fact)
{
    const uint64_t part[] = {fact->kind, fact->term, fact->index, (uint64_t)fact->role, fact->durable, fact->loaded};
    digest = digest_add(digest, part, sizeof part);
    digest = digest_text(digest_text(digest, fact->peer), fact->text);
    digest = entry_digest(digest, &fact->entry);
    return fact->message ? message_digest(digest, fact->message) : digest;
}

/* --- the walks --- */

static void on_fact(void *context, const struct raft_fact *fact)
{
    struct side *s = context;
    const bool is_told = fact->kind != RAFT_FACT_START && fact->kind != RAFT_FACT_FAULT && fact->kind != RAFT_FACT_TEXT;
    struct sentence says;
    char words[SENTENCE_MAX];
    if (!s->at)
        return;
    s->at->digest = fact_digest(s->at->digest, fact);
    if (fact->again || !is_told) {
        s->at->facts += s->at->facts == 0;
        return;
    }
    sentence_begin(&says);
    fact_say(fact, fact_peer(fact), FACT_FULL, &says);
    say(s, sentence_text(&says, words, sizeof words));
}

static void side_event(struct side *s, const struct trace_event *event)
{
    if (walk_wants(event->code))
        walk_event(s->walk, event);
}

/* As it would stand there: with the answer that was recorded, and as the beginning of a call where that stands there. */
static bool decode(const uint8_t *made, size_t length, const struct trace_event *recorded, struct trace_event *out)
{
    struct trace_state state = {.sequence = recorded->sequence, .time = recorded->time, .thread = recorded->thread};
    if (!trace_decode(made, made + length, &state, out))
        return false;
    out->sequence = recorded->sequence;
    out->process = recorded->process;
    out->thread = recorded->thread;
    out->time = recorded->time;
    if (out->call < 0 || out->call != recorded->call)
        return true;
    out->result = recorded->result;
    if (recorded->code == TRACE_ENTER) {
        out->code = TRACE_ENTER;
        out->complete = false;
        out->fields = 1;
        out->field[0] = out->call;
    }
    return true;
}

/* Only what goes out can be told of what was never answered. */
static bool goes_out(const struct trace_event *event)
{
    return event->code == TRACE_MARK || event->input[0].data || event->input[1].data || event->input[2].data;
}

static void made_event(struct side *s, const struct trace_event *recorded, const uint8_t *made, size_t length)
{
    struct trace_event other;
    if (made && decode(made, length, recorded, &other) && goes_out(&other))
        side_event(s, &other);
}

static void side_take(struct side *s, const struct trace_event *event, const uint8_t *made, size_t length, bool is_made,
                      struct diff_meaning *out)
{
    *out = (struct diff_meaning){.facts = 0};
    s->at = out;
    s->used = 0;
    if (is_made)
        made_event(s, event, made, length);
    else
        side_event(s, event);
    s->at = NULL;
}

static void side_init(struct side *s)
{
    const struct walk_listener listener = {.context = s, .fact = on_fact};
    s->walk = walk_create(&listener);
}

struct diff_follow *diff_follow_create(struct store *s, uint32_t process, struct drd_error *e)
{
    struct diff_follow *f = xcalloc(1, sizeof *f);
    side_init(&f->side[0]);
    side_init(&f->side[1]);
    f->process = process;
    f->timeline = timeline_open(s, e);
    if (f->timeline)
        return f;
    diff_follow_destroy(f);
    return NULL;
}

void diff_follow_destroy(struct diff_follow *f)
{
    if (!f)
        return;
    timeline_close(f->timeline);
    walk_destroy(f->side[0].walk);
    walk_destroy(f->side[1].walk);
    free(f);
}

bool diff_follow_to(struct diff_follow *f, uint64_t sequence, const uint8_t *made, size_t length,
                    struct diff_meaning *recorded, struct diff_meaning *instead, struct drd_error *e)
{
    struct trace_event event;
    int more;
    *recorded = *instead = (struct diff_meaning){.facts = 0};
    while ((more = timeline_next(f->timeline, &event, e)) > 0) {
        if (event.process == f->process && event.sequence >= sequence) {
            side_take(&f->side[0], &event, NULL, 0, false, recorded);
            side_take(&f->side[1], &event, made, length, true, instead);
            return true;
        }
        side_event(&f->side[0], &event);
        side_event(&f->side[1], &event);
    }
    return more == 0;
}
