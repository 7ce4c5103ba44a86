#include "debugger/debugger.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "waits/panics.h"
#include "replay/session.h"
#include "util/alloc.h"
#include "util/text.h"

#define LOOK_INTERVAL 20 /* ms between looks at the client and at signals */
#define CANNOT_EXECUTE 127

void debugger_notice(const struct debugger *d, const char *format, ...)
{
    char line[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    d->options.notice(d->options.context, line);
}

bool debugger_write_file(const struct debugger *d, const char *name, const char *text, char path[PATH_MAX],
                         struct drd_error *e)
{
    snprintf(path, PATH_MAX, "%s/%s", d->directory.path, name);
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0700);
    const bool ok = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);
    if (fd >= 0)
        close(fd);
    return ok || error_set_errno(e, DRD_EXIT_CANNOT, "%s", path);
}

bool debugger_spawn(struct debugger *d, const char *const *words, const char *path_prefix, struct drd_error *e)
{
    const char **argv = NULL;
    size_t count = 0;
    for (size_t i = 0; words[i]; i++)
        *ARRAY_ADD(argv, count) = words[i];
    for (size_t i = 0; d->options.words[i]; i++)
        *ARRAY_ADD(argv, count) = d->options.words[i];
    *ARRAY_ADD(argv, count) = NULL;

    fflush(NULL);
    d->child = fork();
    if (!d->child) {
        if (path_prefix)
            setenv("PATH", xasprintf("%s:%s", path_prefix, getenv("PATH") ?: "/usr/bin:/bin"), 1);
        sigprocmask(SIG_SETMASK, &tracer_replay(d->tracer)->old_mask, NULL);
        execvp(argv[0], (char **)argv);
        _exit(CANNOT_EXECUTE);
    }
    free(argv);
    return d->child > 0 || error_set_errno(e, DRD_EXIT_CANNOT, "fork");
}

/* Ctrl-C belongs to the client that drd started. */
bool debugger_wait(struct debugger *d, int fd)
{
    const bool has_client = d->options.client != DEBUGGER_SERVER;
    const struct timespec now = {0};
    for (;;) {
        struct pollfd input = {.fd = fd, .events = POLLIN};
        const bool is_readable = poll(&input, 1, LOOK_INTERVAL) > 0;
        for (int signo; (signo = sigtimedwait(&tracer_replay(d->tracer)->taken, NULL, &now)) > 0;) {
            if (signo != SIGCHLD && !(signo == SIGINT && has_client))
                d->fatal_signal = signo;
        }
        if (d->child > 0 && !is_readable && waitpid(d->child, &d->child_status, WNOHANG))
            d->child = 0;
        if (d->fatal_signal || (has_client && d->child <= 0))
            return false;
        if (is_readable)
            return true;
    }
}

static void pass_notice(void *context, const char *line)
{
    debugger_notice(context, "%s", line);
}

static bool wants_pause(void *context)
{
    return packet_has_interrupt(&((struct debugger *)context)->connection);
}

static bool is_printed_panic(const void *printed, const struct rust_panic *panic)
{
    return failure_panic_is(printed, panic->tid, panic->file, panic->line);
}

static bool go_to_failure(struct debugger *d, const struct failure *failure, size_t index, struct drd_error *e)
{
    const struct failure_item *item = &failure->item[index];
    if (d->go)
        return go_failure_find(d, item, index == 0, e);

    const struct failure_panic *first = failure_next_panic(failure, item, NULL);
    const struct tracer_stop *stop = first ? panics_run_to(d->tracer, d->options.event, is_printed_panic, first, e)
                                           : tracer_continue(d->tracer, d->options.event, e);
    d->is_at_failure = stop && stop->reason == TRACER_HIT;
    return stop != NULL;
}

static bool go_to_decision(struct debugger *d, struct drd_error *e)
{
    const struct debugger_decision *decision = d->options.decision;
    const struct tracer_stop *stop = tracer_goto_visit(d->tracer, &decision->visit, e);
    if (!stop || stop->reason != TRACER_HIT)
        return stop != NULL;

    tracer_set_echo(d->tracer, false);
    d->is_at_failure = true;
    d->failure_frame = d->go ? go_frame_depth(d, &decision->place) : 0;
    if (d->options.client != DEBUGGER_GDB) { /* gdb asks for the text. */
        text_plain(decision->text, stderr);
        fputc('\n', stderr);
    }
    return true;
}

/* Go and Rust print the failure of a test later, and from another thread. */
static bool go_to_first_stop(struct debugger *d, const struct run *run, struct drd_error *e)
{
    struct failure failure;
    if (d->options.decision)
        return go_to_decision(d, e);
    if (!failure_read(&failure, run, NULL))
        return tracer_continue(d->tracer, d->options.event, e) != NULL;

    size_t i = 0;
    while (i < failure.items &&
           (failure.item[i].process != d->options.process || failure.item[i].event != d->options.event))
        i++;
    const bool ok =
        i < failure.items ? go_to_failure(d, &failure, i, e) : tracer_continue(d->tracer, d->options.event, e) != NULL;
    failure_fini(&failure);
    return ok;
}

static bool prepare(struct debugger *d, const struct run *run, struct drd_error *e)
{
    const struct manifest *m = tracer_manifest(d->tracer);
    snprintf(d->program, sizeof d->program, "%s%s", session_root(tracer_replay(d->tracer)) ?: "", m->program);
    d->go = go_open(d->program, m->objects ? (uint64_t)m->object[0].base : 0);
    if (!d->go && d->options.client == DEBUGGER_DELVE)
        return error_set(e, DRD_EXIT_CANNOT, "%s is not a Go program; use --gdb", d->process->node);
    if (d->go)
        go_symbols_find(d);

    tracer_set_echo(d->tracer, d->options.echo);
    if (!go_to_first_stop(d, run, e))
        return false;
    tracer_set_echo(d->tracer, true);
    return true;
}

static bool serve(struct debugger *d, struct drd_error *e)
{
    const char *address = d->options.address;
    if (!strcmp(address, "-")) {
        server_run(d, STDIN_FILENO, STDOUT_FILENO);
        return true;
    }

    const bool is_port = *address && !address[strspn(address, "0123456789")];
    unsigned port = (unsigned)atoi(address);
    if (is_port && (strlen(address) > 5 || port > UINT16_MAX))
        return error_set(e, DRD_EXIT_USAGE, "--listen: %s is not a port", address);
    const int listener = is_port ? listen_on_port(&port, e) : listen_on_path(address, e);
    if (listener < 0)
        return false;
    char loopback[32];
    snprintf(loopback, sizeof loopback, "127.0.0.1:%u", port);
    d->options.listening(d->options.context, is_port ? loopback : address, d->program);
    listen_serve(d, listener);
    if (!is_port)
        unlink(address);
    return true;
}

static bool attend(struct debugger *d, struct drd_error *e)
{
    const bool is_gdb = d->options.client == DEBUGGER_GDB;
    bool ok;
    if (d->options.client == DEBUGGER_SERVER)
        ok = serve(d, e);
    else
        ok = is_gdb ? gdb_run(d, e) : delve_run(d, e);
    if (ok && d->child > 0)
        debugger_wait(d, -1);
    if (d->child > 0) {
        kill(d->child, SIGTERM);
        waitpid(d->child, NULL, 0);
    }

    if (ok && d->fatal_signal)
        return error_set(e, (enum drd_exit)(128 + d->fatal_signal), "interrupted by SIG%s",
                         sigabbrev_np(d->fatal_signal));
    if (ok && WIFEXITED(d->child_status) && WEXITSTATUS(d->child_status) == CANNOT_EXECUTE)
        return error_set(e, DRD_EXIT_CANNOT, "cannot start %s: is it installed?", is_gdb ? "gdb" : "dlv");
    return ok;
}

bool debugger_run(const struct run *run, const struct debugger_options *options, struct drd_error *e)
{
    struct debugger d = {.options = *options, .store = run->store, .until = TRACER_NO_EVENT, .connection.in = -1};
    const struct tracer_options tracer = {
        .process = options->process,
        .force = options->force,
        .goes_back = true,
        .may_echo = options->client != DEBUGGER_SERVER || strcmp(options->address, "-"),
        .patience = options->patience,
        .notice = pass_notice,
        .wants_pause = wants_pause,
        .context = &d,
    };
    d.process = store_process_find(run->process, run->processes, options->process);
    d.tracer = tracer_open(run, &tracer, e);

    const bool ok = d.tracer && stage_init(&d.directory, e) && prepare(&d, run, e) && attend(&d, e);
    go_close(d.go);
    stage_fini(&d.directory);
    tracer_close(d.tracer);
    return ok;
}
