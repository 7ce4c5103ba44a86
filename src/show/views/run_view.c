#include "views/run_view.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "runner/typed.h"
#include "simulate/environment.h"
#include "source/noting.h"
#include "store/derived.h"
#include "views/context.h"
#include "conclude/conclude.h"
#include "conclude/probing.h"
#include "failure/failure.h"
#include "protocol/protocol.h"
#include "record/snapshot.h"
#include "source/check_mark.h"
#include "store/passed.h"
#include "store/redact.h"
#include "util/large_pages.h"
#include "tracer/keep.h"
#include "util/term.h"
#include "util/text.h"

static void find_limits(struct run_view *v)
{
    v->begin = v->end = store_processes_begin(v->process, v->count);
    for (size_t i = 0; i < v->count; i++)
        if (v->process[i].end > v->end)
            v->end = v->process[i].end;
}

bool run_view_snapshot(const char *path, struct drd_error *e)
{
    struct snapshot snapshot;
    if (!snapshot_take(path, &snapshot, e))
        return false;
    if (!snapshot.is_taken)
        return true;

    char clock[32];
    struct tm parts;
    const time_t seconds = snapshot.until / 1000;
    strftime(clock, sizeof clock, "%H:%M:%S", gmtime_r(&seconds, &parts));
    fputs("drd: ", stderr);
    text_plain(path, stderr);
    fprintf(stderr, " is still being recorded; reading its first %.1f s, up to %s UTC\n",
            (double)(snapshot.until - snapshot.started) / 1000, clock);
    return true;
}

bool run_view_open(struct run_view *v, const char *reference, struct drd_error *e)
{
    char run[PATH_MAX];
    memset(v, 0, sizeof *v);
    large_pages_use();
    if (!refs_split(reference ? reference : "@", run, v->event, e) || !refs_resolve(run, v->path, e) ||
        !run_view_snapshot(v->path, e))
        return false;
    v->store = store_open(v->path, STORE_READ, e);
    if (!v->store)
        return false;
    if (passed_is_receipt(v->store)) {
        error_set(e, DRD_EXIT_FATAL, "%s: " PASSED_RECEIPT_WORDS ", and has no events; give it to drd triage", run);
        run_view_close(v);
        return false;
    }
    v->run = run_of(v->store, e);
    if (!v->run) {
        run_view_close(v);
        return false;
    }
    v->process = v->run->process;
    v->count = v->run->processes;
    find_limits(v);
    tracer_keep_begin(v->run);
    return true;
}

void run_view_close(struct run_view *v)
{
    store_close(v->store);
    memset(v, 0, sizeof *v);
}

static bool make_rows(struct run_view *v, struct drd_error *e)
{
    struct progress progress = { .what = "indexing" };
    struct store *writer = store_open(v->path, STORE_WRITE, e);
    const bool ok = writer && protocol_index(writer, progress_report, &progress, e);
    progress_finish(&progress);
    store_close(writer);
    return ok;
}

/* Rows can be put into the file: it is finished, ours to write, and holds what they are made of. */
static bool can_keep_rows(struct run_view *v)
{
    return !store_is_unfinished(v->store) && !derived_is_temporary(v->store) && store_has(v->store, STORE_STREAMS);
}

bool run_view_index(struct run_view *v, struct drd_error *e)
{
    if (protocol_is_indexed(v->store))
        return true;
    if (can_keep_rows(v))
        return make_rows(v, e);
    return store_has(v->store, STORE_STREAMS) || protocol_index_session(v->store, NULL, NULL, e);
}

static bool pin_failure(const struct run_view *v, struct drd_error *e)
{
    struct store *s = store_open(v->path, STORE_WRITE, e);
    struct failure f = {0};
    bool ok = s && failure_read(&f, run_of(s, NULL), e);
    if (ok && check_marks_read(&f, run_of(s, NULL)))
        check_marks_store(&f, s);
    ok = ok && failure_pin(&f, s, e);
    failure_fini(&f);
    store_close(s);
    return ok;
}

uint64_t run_view_finish(const char *path)
{
    struct drd_error e = {0};
    struct run_view v;
    struct stat st;
    int status = 0;
    fflush(NULL);
    pid_t pid = fork();
    if (pid <= 0) {
        source_digests_note(path);
        if (!run_view_open(&v, path, &e) || !run_view_index(&v, &e))
            cmd_warn("cannot build the run's SQL tables: %s", e.message);
        else if (can_keep_rows(&v) && !pin_failure(&v, &e))
            cmd_warn("cannot store the test's source lines, so the fingerprint may differ on other machines: %s", e.message);
        run_view_close(&v);
    }
    if (pid == 0)
        _exit(0);
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
        ;
    if (WIFSIGNALED(status))
        cmd_warn("cannot build the run's SQL tables: drd crashed with signal %d: please report this bug", WTERMSIG(status));
    else if (status) /* util/alloc.h has said why */
        cmd_warn("cannot build the run's SQL tables");
    return stat(path, &st) ? 0 : (uint64_t)st.st_size;
}

bool run_view_rows(struct run_view *v, struct drd_error *e)
{
    struct progress progress = { .what = "indexing" };
    if (!run_view_index(v, e))
        return false;
    if (protocol_is_indexed(v->store) || !store_has(v->store, STORE_STREAMS))
        return true;
    bool ok = protocol_index_session(v->store, progress_report, &progress, e);
    progress_finish(&progress);
    return ok;
}

bool run_view_probe(const struct run_view *v, struct drd_error *e)
{
    return conclusion_prepare(v->run, e);
}

void run_view_decrypt(const struct run_view *v)
{
    struct drd_error why = {0};
    if (!probing_decrypt(v->run, &why))
        cmd_warn("TLS was not decrypted: %s", why.message);
}

uint64_t run_view_since(const struct run_view *v, uint64_t time)
{
    return time > v->begin ? time - v->begin : 0;
}

const struct store_process *run_view_process(const struct run_view *v, uint32_t number)
{
    return store_process_find(v->process, v->count, number);
}

char *service_command_text(struct store *run)
{
    char *text = store_fact_text(run, "command");
    char **command = strstr(text, "drd_workload") ? environment_command(run, &(struct drd_error){0}) : NULL;
    if (typed_is_service(command)) {
        free(text);
        text = typed_service_text(command);
    }
    words_free(command);
    return text;
}
