/* drd pack --redact: a run without what its processes were given and gave. It is built anew, so that nothing of the old is left in
 * unused pages, from a copy in which what needs the contents was done before: rows, and the stack that explain shows. */
#include "outputs/pack_redact.h"

#include <sqlite3.h>
#include <string.h>

#include "conclude/failed_tests.h"
#include "failure/failure.h"
#include "generic/generic.h"
#include "index/redact.h"
#include "launch/keep_failure.h"
#include "moment/moment.h"
#include "printed/state.h"
#include "replay/frames.h"
#include "sources/source_join.h"
#include "stall/link.h"
#include "store/commit.h"
#include "store/hosts.h"
#include "store/live.h"
#include "store/missing.h"
#include "store/pack.h"
#include "store/passed.h"
#include "store/process_ends.h"
#include "waits/waits.h"

/* Facts of the run that tell nothing of its contents. */
static const char *const bare[] = {
    "started", "ended", "host", "kernel", "drd_version", "exit_status", "unrecorded", "incomplete", "addresses", "spool", "state",
    FAILURE_STOP_FACT, LIVE_COPY_FACT, "cut_short", "world_end", "world_end_ns",
    "recover_within", "probes", GENERIC_FACT, STATE_FACT, JOIN_FACT, MOMENT_FACT, LINKS_FACT, HOST_COMMAND_FACT, PASSED_WITH_FAILED_TEST,
    UNWAITED_FACT, SURVIVORS_FACT,
};

static bool copy_facts(struct store *run, struct store *out, const struct redact_key *key, struct drd_error *e)
{
    static const char *const replaced[] = { "command", "directory" };
    char value[65536], digest[REDACT_TEXT];
    for (size_t i = 0; i < sizeof replaced / sizeof *replaced; i++) {
        if (!store_fact(run, replaced[i], value, sizeof value))
            continue;
        redact_text(key, value, strlen(value), digest);
        if (!store_fact_set(out, replaced[i], digest, e))
            return false;
    }
    for (size_t i = 0; i < sizeof bare / sizeof *bare; i++)
        if (store_fact(run, bare[i], value, sizeof value) && !store_fact_set(out, bare[i], value, e))
            return false;
    struct missing_list missing;
    bool ok = missing_read(run, &missing, e) && missing_write(out, &missing, e);
    missing_fini(&missing);
    return ok && hosts_copy(run, out, e) && commit_copy(run, out, e);
}

static bool attach(struct store *out, const char *copy, struct drd_error *e)
{
    char *sql = sqlite3_mprintf("ATTACH DATABASE %Q AS source", copy);
    bool ok = sql && sqlite3_exec(store_database(out), sql, NULL, NULL, NULL) == SQLITE_OK;
    sqlite3_free(sql);
    return ok || error_set(e, DRD_EXIT_FATAL, "%s: %s", copy, sqlite3_errmsg(store_database(out)));
}

static bool fill(struct store *copy, struct store *out, struct drd_error *e)
{
    struct redact_key key;
    return redact_key_make(&key, copy, e) && protocol_redact_tables(out, e) && attach(out, store_path(copy), e) && store_begin(out, e) &&
           redact_streams(copy, out, &key, e) && protocol_redact(copy, out, &key, e) && replay_frames_copy(out, e) &&
           waits_copy(out, e) && copy_facts(copy, out, &key, e) && store_commit(out, e);
}

bool pack_redact(struct store *run, const char *copy, const char *out, struct drd_error *e)
{
    char names[FAILED_TESTS_NAMES];
    struct store *from = pack_copy(run, copy, e);
    bool ok = from && keep_stacks(from, names, e) && protocol_index(from, NULL, NULL, e); /* rows of plain text */
    struct store *to = ok ? store_create(out, e) : NULL;
    ok = to && fill(from, to, e) && failed_tests_store(to, names, e);
    store_close(to);
    store_close(from);
    return ok;
}
