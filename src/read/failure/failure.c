#include "failure/internal.h"

#include "failure/command.h"
#include "failure/go_source.h"
#include "failure/java_dumpers.h"
#include "failure/printed.h"
#include "store/live.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

const char *const failure_kind_names[FAILURE_KINDS] = {
    [FAILURE_NONE] = "none",           [FAILURE_ASSERTION] = "assertion",
    [FAILURE_PANIC] = "panic",         [FAILURE_EXCEPTION] = "exception",
    [FAILURE_SANITIZER] = "sanitizer", [FAILURE_ABORT] = "abort",
    [FAILURE_RUNNER] = "runner",       [FAILURE_LOG] = "log",
    [FAILURE_LAST_LINE] = "last line", [FAILURE_PROMISE] = "promise",
};

/* What endings_see looks at. */
static bool is_of_endings(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_wait4 || call == SYS_waitid || call == SYS_kill || call == SYS_rt_sigqueueinfo ||
           call == SYS_tgkill || call == SYS_pidfd_send_signal || call == SYS_setpgid || call == SYS_setsid;
}

/* That, descriptors, what go_source_see looks at, and output. Most of a server's calls are none of these. */
static bool is_of_interest(const void *go, int32_t call)
{
    switch (call) {
    case SYS_write:
    case SYS_writev:
    case SYS_lseek: return true;
    case SYS_read: return go_source_is_open(go);
    default: return descriptors_wants(call) || is_of_endings(NULL, call) || steps_want(call);
    }
}

static bool read_process(struct store *s, struct endings *n, size_t which, struct descriptors *descriptors,
                         struct said *w, struct go_source *go, struct drd_error *e)
{
    struct trace_event event;
    struct java_dumpers dumpers = {0};
    const struct said_writer writer = survived_writer(n, which);
    int more = 0;
    struct stream *st = stream_open(s, n->process[which].number, e);
    while (st && (more = stream_next_wanted(st, &event, is_of_interest, go, e)) == 1) {
        endings_see(n, which, &event);
        descriptors_see(descriptors, &event);
        go_source_see(go, &event);
        struct trace_bytes text = {0};
        const int output = printed_text(descriptors, &event, &text);
        const bool is_copied = output && event.code == TRACE_CONTENT;
        w->output.has_changed |= is_copied;
        if (is_copied && w->output.is_old)
            continue;
        steps_see(n, which, &event, output, text);
        conduct_see(n, which, &event, text);
        if (!output || java_dump_has(&dumpers, &event))
            continue;
        const struct said_source from = {
            go, n->process[which].number, output, event.sequence, event.time, n->process, n->count, writer};
        said_feed(w, &from, text.data, text.length);
    }
    stream_close(st);
    go_source_end(go);
    said_end(w);
    descriptors_see_end_of_stream(descriptors, n->process[which].number);
    return st && more == 0;
}

static bool read_endings(struct store *s, struct endings *n, size_t which, struct drd_error *e)
{
    struct trace_event event;
    int more = 0;
    struct stream *st = stream_open(s, n->process[which].number, e);
    while (st && (more = stream_next_wanted(st, &event, is_of_endings, NULL, e)) == 1) {
        endings_see(n, which, &event);
        conduct_see(n, which, &event, (struct trace_bytes){0});
    }
    stream_close(st);
    return st && more == 0;
}

/* Sets `*is_stored` if the run has the answers. A finished recording of an earlier release is read as it was then. */
static struct go_source *go_source_of(struct store *s, struct said *w, bool *is_stored)
{
    struct go_source *go = go_source_create(s);
    const bool has_roles = store_fact(s, FAILURE_GO_ROLES_FACT, NULL, 0);
    *is_stored = has_roles || store_fact(s, FAILURE_GO_CALLS_FACT, NULL, 0);
    if (*is_stored) {
        char *saved = store_fact_text(s, has_roles ? FAILURE_GO_ROLES_FACT : FAILURE_GO_CALLS_FACT);
        go_source_load(go, saved);
        free(saved);
        w->go.is_old |= !has_roles;
    }
    return go;
}

static bool read_all(struct failure *f, struct store *s, struct endings *n, struct said *w, struct drd_error *e)
{
    struct descriptors *descriptors = descriptors_create(NULL);
    bool is_stored;
    struct go_source *go = go_source_of(s, w, &is_stored);
    bool good = true;
    for (size_t i = 0; good && i < n->count; i++)
        good = n->process[i].number ? read_process(s, n, i, descriptors, w, go, e) : read_endings(s, n, i, e);
    f->go_roles = good && !is_stored ? go_source_save(go) : NULL;
    go_source_destroy(go);
    descriptors_destroy(descriptors);
    if (!good)
        return false;
    endings_tell(n, s, f);
    details_choose(f, w, n);
    return true;
}

static bool read_items(struct failure *f, struct store *s, struct endings *n, int harmless_signal, struct drd_error *e)
{
    struct said *w = said_create();
    w->harmless_signal = harmless_signal;
    w->owners.is_old = f->former & FAILURE_OLD_OWNERS;
    w->choice.is_old = f->former & FAILURE_OLD_CHOICE;
    w->output.is_old = f->former & FAILURE_OLD_OUTPUT;
    w->words.is_old = f->former & FAILURE_OLD_ENDS;
    w->go.is_old = f->former & ~(unsigned)FAILURE_OLD_ENDS;
    n->signs = xcalloc(n->count + 1, sizeof *n->signs);
    f->item = xmalloc(FAILURE_ITEMS * sizeof *f->item); /* each is written when it is added */
    bool good = read_all(f, s, n, w, e);
    f->has_changed_owners = good && w->owners.has_changed;
    f->has_changed_output = good && w->output.has_changed;
    free(n->signs);
    n->signs = NULL;
    const bool may_have_mistaken = good && w->go.has_changed && w->go.had_choice;
    said_destroy(w);
    if (may_have_mistaken) {
        struct failure old = {.former = FAILURE_OLD_GO_LINES};
        good = read_items(&old, s, n, harmless_signal, e);
        go_line_list_mistaken(f, &old);
        failure_fini(&old);
    }
    return good;
}

/* Finds the words that name the failure, too. Who sent a signal is known only after all processes have been read. */
static bool read_said(struct failure *f, struct store *s, struct endings *n, struct drd_error *e)
{
    if (!read_items(f, s, n, 0, e))
        return false;
    const int signal = f->items && !*f->item[0].test ? kill_notice_signal(f->item[0].message) : 0;
    if (!signal || !kill_notice_is_harmless(f, n, signal))
        return true;

    struct failure_item *notice = xmemdup(&f->item[0], sizeof *notice);
    const unsigned former = f->former;
    failure_fini(f);
    *f = (struct failure){.kill_notice = notice, .former = former};
    return read_items(f, s, n, signal, e);
}

/* A test need not notice that a server has panicked. Each JVM that it stops exits with 143, which is worth no pass. */
static bool has_node_error(const struct endings *n)
{
    for (size_t i = 0; i < n->count; i++) {
        const bool is_error = n->status[i] != -1 && WIFEXITED(n->status[i]) && WEXITSTATUS(n->status[i]);
        const bool may_matter = n->has_workload || n->is_live || WEXITSTATUS(n->status[i]) < SIGNALLED;
        if (is_error && may_matter && deaths_is_server(n, i))
            return true;
    }
    return false;
}

/* Nobody asks for the words of a run that passed, unless a process crashed or a node exited with an error. */
static bool read_run(struct failure *f, struct store *s, struct endings *n, const struct workload_log *workload,
                     struct drd_error *e)
{
    n->has_workload = workload_is_present(workload);
    n->is_live = store_fact(s, LIVE_COPY_FACT, NULL, 0);
    if (workload->broken || workload_is_unchecked(workload) || has_node_error(n))
        return read_said(f, s, n, e);

    const bool is_calm = endings_are_calm(n, s);
    endings_tell(n, s, f);
    if (is_calm)
        return true;
    if (!f->failed) {
        for (size_t i = 0; i < n->count; i++)
            if (!read_endings(s, n, i, e))
                return false;
        endings_tell(n, s, f);
        if (!f->crash.process && !has_node_error(n))
            return true;
    }
    return read_said(f, s, n, e);
}

/* The promise comes first. Other tests of the run may have failed too, but all other words are noise. */
static void promise_put(struct failure *f, const struct workload_event *broken)
{
    if (f->items && f->item->kind == FAILURE_PANIC)
        f->outranked = xmemdup(f->item, sizeof *f->item);
    size_t tests = 0;
    for (size_t i = 0; i < f->items && tests + 1 < FAILURE_ITEMS; i++) {
        if (*f->item[i].test && *f->item[i].message)
            f->item[tests++] = f->item[i];
    }
    memmove(f->item + 1, f->item, tests * sizeof *f->item);
    f->items = tests + 1;
    f->item[0] = (struct failure_item){.kind = FAILURE_PROMISE, .process = broken->process, .event = broken->sequence};
    if (*broken->line.text)
        text_copy(broken->line.text, f->item[0].message, sizeof f->item[0].message);
    else
        snprintf(f->item[0].message, sizeof f->item[0].message, "the promise \"%s\" is broken", broken->line.name);
    f->failed = true;
}

bool failure_read_by(struct failure *f, const struct run *run, unsigned former, struct drd_error *e)
{
    struct endings n;
    *f = (struct failure){.former = former};
    endings_init(&n, run->process, run->processes);
    n.is_as_before = former & FAILURE_OLD_ENDS;
    n.begins_with_node = !n.is_as_before && failure_begins_with_node(run);
    struct workload_log workload = {0};
    const bool good = workload_log_read(&workload, run, e) && read_run(f, run->store, &n, &workload, e);
    f->endings = (struct failure_endings){n.status, n.sent, n.conduct, former & FAILURE_OLD_CHOICE, n.begins_with_node};
    f->workload = workload;
    if (!good) {
        failure_fini(f);
        return false;
    }

    stop_tell(f, run->store, &n);
    if (workload.broken) {
        promise_put(f, workload.broken);
    } else if (workload_is_unchecked(&f->workload)) {
        f->failed = false;
        deaths_excuse(&n); /* Such a death has no place and no message. It is the reason why nothing was checked. */
    }
    return true;
}

void failure_read_threads(struct failure *f, const struct run *run)
{
    assert(!f->item && !f->thread);
    struct endings n;
    struct failure read = {0};
    endings_init(&n, run->process, run->processes);
    if (read_items(&read, run->store, &n, 0, NULL)) {
        f->thread = read.thread;
        f->threads = read.threads;
        read.thread = NULL;
    }
    read.endings = (struct failure_endings){.status = n.status, .sent = n.sent, .conduct = n.conduct};
    failure_fini(&read);
}

bool failure_read(struct failure *f, const struct run *run, struct drd_error *e)
{
    return failure_read_by(f, run, 0, e);
}

static void read_text(struct failure *f, const char *text, struct passages *passages)
{
    struct said *w = said_create();
    *f = (struct failure){.failed = true, .command.process = 1, .item = xmalloc(FAILURE_ITEMS * sizeof *f->item)};
    w->passages = passages;
    said_feed(w, &(struct said_source){.process = 1, .output = 1}, text, strlen(text));
    said_end(w);
    details_choose(f, w, &(struct endings){0});
    said_destroy(w);
}

void failure_read_text(struct failure *f, const char *text)
{
    read_text(f, text, NULL);
}

void failure_read_test(struct failure *f, const char *text)
{
    char *restored = lines_restore(text, strlen(text));
    read_text(f, restored, &(struct passages){.out = f});
    free(restored);
}

bool failure_pin(const struct failure *f, struct store *s, struct drd_error *e)
{
    bool is_stored = true;
    if (f->go_roles)
        is_stored = store_fact_set(s, FAILURE_GO_ROLES_FACT, f->go_roles, e);
    if (is_stored && store_fact(s, FAILURE_GO_ROLES_FACT, NULL, 0))
        is_stored = store_fact_set(s, FAILURE_GO_CALLS_FACT, "", e);
    char time[TEXT_MAX];
    text_number(f->stopped.time, time, sizeof time);
    if (is_stored && (f->stop == STOP_SERVERS || f->stopped.time))
        is_stored = store_fact_set(s, FAILURE_STOP_FACT, time, e);
    return is_stored;
}

bool failure_is_go_timeout(const struct failure_item *item)
{
    return item->kind == FAILURE_PANIC && text_starts(item->message, "panic: test timed out after ");
}

bool failure_is_go_test(const struct store_process *p)
{
    const char *extension = p->exe ? strrchr(p->exe, '.') : NULL;
    return extension && !strcmp(extension, ".test");
}

void failure_fini(struct failure *f)
{
    for (size_t i = 0; i < f->passages; i++)
        passage_destroy(f->passage[i]);
    free((void *)f->passage);
    free(f->go_roles);
    free(f->further);
    free(f->mistaken);
    free(f->item);
    free(f->kill_notice);
    free(f->outranked);
    free(f->step);
    free(f->race);
    free(f->leak);
    free(f->panic);
    free(f->thread);
    free(f->endings.status);
    free(f->endings.sent);
    free(f->endings.conduct);
    workload_log_fini(&f->workload);
    *f = (struct failure){0};
}
