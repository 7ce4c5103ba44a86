/* Writes an autopsy as a run: one process per node, stored facts for the model, and tables for SQL. */
#include "autopsy/check.h"

#include <sqlite3.h>
#include <stdarg.h>
#include <string.h>
#include <time.h>

#include "index/index.h"
#include "index/redact.h"
#include "sources/facts.h"
#include "util/text.h"
#include "util/version.h"

/* The run keeps the end of each log and the entries around each finding. All entries were compared. */
#define ENTRIES_KEPT 100000
#define ENTRIES_AROUND 100
#define TIME 1000000000 /* Files have no times, so all facts get this one. */

static const char schema[] =
    "CREATE TABLE disk(node TEXT, path TEXT, system TEXT, id TEXT, cluster_id TEXT, term INTEGER, vote TEXT,"
    " snapshot_index INTEGER, first_index INTEGER, last_index INTEGER, last_term INTEGER, commit_index INTEGER,"
    " applied_index INTEGER, revision INTEGER, running INTEGER, most_complete INTEGER);"
    "CREATE TABLE member(node TEXT, id TEXT, name TEXT, address TEXT, voter INTEGER);"
    "CREATE TABLE finding(kind TEXT, problem INTEGER, node TEXT, file TEXT, offset INTEGER, first_index INTEGER,"
    " last_index INTEGER, text TEXT);"
    "CREATE TABLE entry(node TEXT, log_index INTEGER, term INTEGER, type TEXT, digest TEXT, text TEXT, file TEXT,"
    " offset INTEGER);";

struct saving {
    struct autopsy *autopsy;
    sqlite3 *db;
    sqlite3_stmt *insert_entry;
    struct facts_writer *facts;
    size_t node;
    uint64_t sequence;
    bool has_failed;
};

/* Each letter of `form` binds an argument: t a text (NULL if empty), n a uint64_t, k the same but NULL for 0, b an int.
 */
static void row_add(struct saving *s, sqlite3_stmt *insert, const char *form, ...)
{
    va_list args;
    va_start(args, form);
    sqlite3_clear_bindings(insert);
    for (int i = 0; form[i]; i++) {
        if (form[i] == 't') {
            const char *text = va_arg(args, const char *);
            sqlite3_bind_text(insert, i + 1, text && *text ? text : NULL, -1, SQLITE_STATIC);
            continue;
        }
        const uint64_t number = form[i] == 'b' ? (uint64_t)va_arg(args, int) : va_arg(args, uint64_t);
        if (number || form[i] != 'k')
            sqlite3_bind_int64(insert, i + 1, (sqlite3_int64)number);
    }
    va_end(args);
    s->has_failed |= sqlite3_step(insert) != SQLITE_DONE;
    sqlite3_reset(insert);
}

static sqlite3_stmt *prepare(struct saving *s, const char *sql)
{
    sqlite3_stmt *statement = NULL;
    s->has_failed |= sqlite3_prepare_v2(s->db, sql, -1, &statement, NULL) != SQLITE_OK;
    return statement;
}

/* --- facts --- */

static void fact_add(struct saving *s, struct raft_fact fact, const char *peer)
{
    fact.process = (uint32_t)s->node + 1;
    fact.sequence = s->sequence++;
    fact.time = TIME;
    fact.protocol = fact.kind == RAFT_FACT_START ? "process" : s->autopsy->disk[s->node].format->adapter->name;
    fact.written = fact.durable = fact.kind != RAFT_FACT_START;
    text_copy(peer, fact.peer, sizeof fact.peer);
    facts_writer_add(s->facts, &fact); /* facts_writer_end reports a failure. */
}

static bool is_kept(const struct autopsy *a, const struct disk *d, uint64_t index)
{
    for (size_t i = 0; i < a->findings && index + ENTRIES_KEPT <= d->last; i++) {
        const uint64_t first = a->finding[i].first;
        if (first && index + ENTRIES_AROUND >= first && index <= first + ENTRIES_AROUND)
            return true;
    }
    return index + ENTRIES_KEPT > d->last;
}

static void entries_add(struct saving *s, uint64_t first, uint64_t last)
{
    struct disk *d = &s->autopsy->disk[s->node];
    for (uint64_t i = disk_next_index(d, first); i && i <= last; i = disk_next_index(d, i + 1)) {
        struct disk_entry e;
        if (!is_kept(s->autopsy, d, i) || !disk_entry(d, i, &e))
            continue;
        struct raft_fact fact = {.kind = RAFT_FACT_APPEND, .index = i, .term = e.term};
        fact.entry = (struct raft_entry){.index = i, .term = e.term, .digest = e.digest, .type = e.type};
        text_copy(e.text, fact.entry.text, sizeof fact.entry.text);
        fact_add(s, fact, "");

        char digest[17];
        snprintf(digest, sizeof digest, "%016" PRIx64, e.digest);
        const char *type = e.type == 'n' ? "no-op" : "command";
        row_add(s, s->insert_entry, "tnnttttn", d->name, i, e.term, e.type == 'm' ? "members" : type, digest, e.text,
                listing_name(&d->listing, e.file), e.offset);
    }
}

static void facts_add(struct saving *s)
{
    const struct disk *d = &s->autopsy->disk[s->node];
    fact_add(s, (struct raft_fact){.kind = RAFT_FACT_START, .text = d->format->system}, "");
    if (*d->id)
        fact_add(s, (struct raft_fact){.kind = RAFT_FACT_NODE, .text = *d->cluster ? d->cluster : NULL}, d->id);
    if (d->term)
        fact_add(s, (struct raft_fact){.kind = RAFT_FACT_TERM, .term = d->term}, "");
    if (*d->vote)
        fact_add(s, (struct raft_fact){.kind = RAFT_FACT_VOTE, .term = d->vote_term, .cast = true}, d->vote);

    entries_add(s, 1, d->snapshot);
    if (d->snapshot)
        fact_add(s, (struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .index = d->snapshot, .term = d->snapshot_term}, "");
    entries_add(s, d->snapshot + 1, d->last);
    if (d->members)
        fact_add(s, (struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = d->members_index, .text = d->members},
                 "");
    if (disk_committed(d))
        fact_add(s, (struct raft_fact){.kind = RAFT_FACT_COMMIT, .index = disk_committed(d)}, "");
}

/* --- tables --- */

/* The name of the given node that has this id in the cluster of `node`, or NULL. */
static const char *name_of(const struct autopsy *a, size_t node, const char *id)
{
    if (*id && !strcmp(a->disk[node].id, id))
        return a->disk[node].name;
    const struct disk *peer = a->peers & NODE(node) ? node_with_id(a, id) : NULL;
    return peer ? peer->name : NULL;
}

static void disks_add(struct saving *s)
{
    const struct autopsy *a = s->autopsy;
    sqlite3_stmt *disk = prepare(s, "INSERT INTO disk VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?)");
    sqlite3_stmt *member = prepare(s, "INSERT INTO member VALUES(?,?,?,?,?)");
    for (size_t i = 0; i < a->disks && !s->has_failed; i++) {
        const struct disk *d = &a->disk[i];
        const char *vote = name_of(a, i, d->vote) ? name_of(a, i, d->vote) : d->vote;
        row_add(s, disk, "tttttktkkkkkkkbb", d->name, d->listing.root, d->format->system, d->id, d->cluster, d->term,
                d->vote_term == d->term ? vote : NULL, d->snapshot, d->first, d->last, d->last_term, d->commit,
                d->applied, d->revision, d->is_running, (best_sound_logs(a) & NODE(i)) != 0);
        for (size_t k = 0; k < d->peers; k++) {
            const struct disk_peer *p = &d->peer[k];
            if (p->is_member)
                row_add(s, member, "ttttb", d->name, p->id, name_of(a, i, p->id), p->address, p->is_voter);
        }
    }
    sqlite3_finalize(disk);
    sqlite3_finalize(member);
}

static void findings_add(struct saving *s)
{
    const struct autopsy *a = s->autopsy;
    sqlite3_stmt *insert = prepare(s, "INSERT INTO finding VALUES(?,?,?,?,?,?,?,?)");
    for (size_t kind = 0; kind < FINDING_KIND_COUNT && !s->has_failed; kind++) {
        for (size_t i = 0; i < a->findings; i++) {
            const struct finding *f = &a->finding[i];
            if (f->kind == kind)
                row_add(s, insert, f->file ? "tbttnkkt" : "tbttkkkt", finding_kinds[kind].id,
                        finding_kinds[kind].is_problem, a->disk[f->node].name, f->file, f->offset, f->first, f->last,
                        f->text);
        }
    }
    sqlite3_finalize(insert);
}

static bool nodes_add(struct saving *s, struct store *run, struct drd_error *e)
{
    for (s->node = 0; s->node < s->autopsy->disks && !s->has_failed; s->node++) {
        const struct disk *d = &s->autopsy->disk[s->node];
        const struct store_process p = {.number = (uint32_t)s->node + 1,
                                        .node = (char *)d->name,
                                        .incarnation = 1,
                                        .exe = (char *)d->format->system,
                                        .start = TIME,
                                        .status = -1,
                                        .complete = true};
        s->sequence = 0;
        facts_add(s);
        if (!store_process_put(run, &p, e))
            return false;
    }
    return true;
}

static bool run_describe(struct autopsy *a, struct store *run, struct drd_error *e)
{
    const char *command = "drd autopsy";
    for (size_t i = 0; i < a->disks; i++)
        command = say(a, "%s %s=%s", command, a->disk[i].name, a->disk[i].listing.root);

    char now[64];
    struct tm parts;
    strftime(now, sizeof now, "%Y-%m-%dT%H:%M:%S.000Z", gmtime_r(&(time_t){time(NULL)}, &parts));
    const char *const facts[][2] = {{"autopsy", FACTS_VERSION},
                                    {"command", command},
                                    {"started", now},
                                    {"ended", now},
                                    {"drd_version", version_full()},
                                    {"index_version", INDEX_VERSION},
                                    {"state", "complete"}};
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++) {
        if (!store_fact_set(run, facts[i][0], facts[i][1], e))
            return false;
    }
    return true;
}

bool autopsy_save(struct autopsy *a, struct store *run, struct drd_error *e)
{
    struct saving s = {.autopsy = a, .db = store_database(run)};
    if (!store_begin(run, e) || !protocol_redact_tables(run, e))
        return false;
    s.facts = facts_writer_create(run, e);
    if (!s.facts)
        return false;

    s.has_failed = sqlite3_exec(s.db, schema, NULL, NULL, NULL) != SQLITE_OK;
    s.insert_entry = prepare(&s, "INSERT INTO entry VALUES(?,?,?,?,?,?,?,?)");
    disks_add(&s);
    findings_add(&s);
    bool good = nodes_add(&s, run, e) && facts_writer_end(s.facts, e);
    if (good && s.has_failed)
        good = error_set(e, DRD_EXIT_FATAL, "%s: cannot write the results; is the disk full?", store_path(run));
    sqlite3_finalize(s.insert_entry);
    facts_writer_destroy(s.facts);
    return good && run_describe(a, run, e) && store_commit(run, e);
}
