/* What the generic adapter leaves in a run: its records, its version, and its doubts. */
#include "generic/generic_parts.h"

#include <stdlib.h>

#include "generic/generic.h"
#include "sources/facts.h"
#include "util/alloc.h"
#include "util/text.h"

#define VERSION "8." FACTS_VERSION " " /* Raise it when the reader changes: runs are then read again. */
#define SCHEMA_FACT "generic_schema"

static bool facts_store(struct generic *g, struct store *s)
{
    size_t records = 0;
    char state[TEXT_MAX];
    struct derived_record *record = g->doubts & DOUBTS_OF_ALL ? NULL : generic_records(g, &records);
    snprintf(state, sizeof state, VERSION "%u %zu", g->doubts, g->opaques);
    char *schema = records && json_object_size(g->used_schema) ? json_dumps(g->used_schema, JSON_COMPACT) : NULL;
    const struct derived_result result = {
        .records = {{DERIVED_GENERIC, record, records}},
        .fact = {{GENERIC_FACT, state}, {SCHEMA_FACT, schema}, {"index_version", records ? "" : NULL}},
    };
    const bool is_stored = derived_store(s, &result, NULL);
    generic_records_free(record, records);
    free(schema);
    return is_stored;
}

struct reading {
    bool is_usable, is_current;
    unsigned doubts;
    size_t opaques;
};

static struct reading reading_load(struct store *s)
{
    char state[TEXT_MAX] = "", *rest;
    if (!derived_is_hidden(s))
        store_fact(s, GENERIC_FACT, state, sizeof state);
    struct reading r = {.is_current = text_starts(state, VERSION), .doubts = DOUBT_EMPTY};
    /* The records of former versions serve until the run is read again, and for ever in a run without bytes. */
    r.is_usable = r.is_current || text_starts(state, "7.3 ") || text_starts(state, "6.3 ");
    if (r.is_usable) {
        r.doubts = (unsigned)strtoul(strchrnul(state, ' '), &rest, 10);
        r.opaques = strtoul(rest, NULL, 10);
    }
    return r;
}

bool generic_doubts(struct store *s, unsigned *doubts)
{
    const struct reading r = reading_load(s);
    *doubts = r.doubts;
    return r.is_usable;
}

bool generic_read(struct store *s)
{
    const struct run *run = run_of(s, NULL);
    const struct reading before = reading_load(s);
    /* The user may have added the missing .proto file. */
    if ((before.is_current && !(before.doubts & DOUBT_SCHEMA)) || !run)
        return false;

    char *schema = store_fact_text(s, SCHEMA_FACT);
    struct generic g = {.kept_schema = json_loads(schema, 0, NULL), .used_schema = json_object()};
    const bool is_collected = generic_collect(&g, run);
    generic_interpret(&g);
    const bool is_new =
        is_collected && !(before.doubts & g.doubts & DOUBT_SCHEMA) && facts_store(&g, s) && g.doubts != DOUBT_EMPTY;
    generic_fini(&g);
    free(schema);
    return is_new;
}

char *generic_notes(struct store *s, bool has_state)
{
    static const struct {
        enum doubt doubt;
        const char *text;
    } words[] = {
        {DOUBT_SCHEMA, "Raft's gRPC messages: no schema in the program or in a .proto file of the project fits them"},
        {DOUBT_BYTES, "Raft's messages: the run has too much traffic to read them by their field names"},
        {DOUBT_NODES,
         "Raft's messages: some cannot be attributed to a recorded node, as with a proxy or a test's own requests"},
        {DOUBT_GROUPS, "Raft's messages: the processes seem to run several Raft groups"},
        {DOUBT_ENTRIES, "only elections were checked: DRD could not read the entries or log positions in the messages"},
        {DOUBT_CONTRADICTION, "only elections were checked: a leader's messages contradict each other about its log"},
        {DOUBT_REPLIES,
         "only elections were checked: DRD could not pair the replies to AppendEntries with their requests"},
        {DOUBT_MEMBERS, "majorities: the votes that DRD read do not show the members; nodes may have joined later"},
        {DOUBT_HEARTBEATS,
         "some heartbeats were not checked: a follower accepted them, but was not seen to get their previous entry"},
        {DOUBT_FROM_ZERO,
         "index 0: the program counts its entries from 0, so each index here is 1 higher than its own"},
        {DOUBT_RESTART, "later messages: the nodes' process opened another port, as for a restart or the next test"},
    };
    const struct reading r = reading_load(s);
    const unsigned doubts = r.doubts;
    char *notes;
    size_t size;
    FILE *out = xopen_memstream(&notes, &size);
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (doubts & words[i].doubt)
            fprintf(out, "%s\n", words[i].text);
    }
    if (r.opaques && !(doubts & (DOUBTS_OF_ALL | DOUBTS_OF_LOGS)))
        fprintf(out,
                "%zu message%s about logs: unreadable, contradictory or without a request; only the checks that depend "
                "on %s were skipped\n",
                r.opaques, text_plural(r.opaques), r.opaques == 1 ? "it" : "them");
    if (!has_state && !(doubts & DOUBTS_OF_ALL))
        fputs("the nodes' own state: DRD read only their messages, by the field names of the Raft paper\n", out);
    fclose(out);
    return notes;
}
