/* Starts delve. It talks the GDB remote protocol only to a server that it started itself, as `lldb-server` or `rr`.
 * So a script of that name comes first in its PATH, and connects it with drd. */
#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "debugger/debugger.h"
#include "util/alloc.h"

#define PARANOID "/proc/sys/kernel/perf_event_paranoid"
#define STARTS_MOST 3

/* Each script ends when drd closes the FIFO `alive`. delve's second argument is the address that it will dial. */
static const char as_lldb_server[] = "#!/bin/sh\n"
                                     "echo \"${2##*:}\" >\"${0%/*}/port\"\n"
                                     "read -r line <\"${0%/*}/alive\"\n";
static const char as_rr[] = "#!/bin/sh\n"
                            "[ \"$1\" = --version ] && exec echo rr version 5.7.0\n"
                            "cat \"${0%/*}/greeting\" >&2\n"
                            "read -r line <\"${0%/*}/alive\"\n";

/* delve refuses its replay backend otherwise. */
static bool may_go_back(void)
{
    int level = 2;
    FILE *setting = fopen(PARANOID, "re");
    if (setting && fscanf(setting, "%d", &level) != 1)
        level = 2;
    if (setting)
        fclose(setting);
    return level <= 1;
}

static int fifo_open(const struct debugger *d, const char *name, struct drd_error *e)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", d->directory.path, name);
    const int fd = mkfifo(path, 0600) ? -1 : open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        error_set_errno(e, DRD_EXIT_CANNOT, "%s", path);
    return fd;
}

static bool spawn(struct debugger *d, const char *command, const char *target, const char *backend, struct drd_error *e)
{
    char script[PATH_MAX], text[64];
    const char *words[] = {"dlv", command, target, backend, "--check-go-version=false", "--init", script, NULL};
    bool is_headless = false;
    for (size_t i = 0; d->options.words[i]; i++)
        is_headless |= !strncmp(d->options.words[i], "--headless", strlen("--headless"));
    if (is_headless)
        words[5] = NULL;
    snprintf(text, sizeof text, "frame %u\n", d->failure_frame);
    return debugger_write_file(d, "init", text, script, e) && debugger_spawn(d, words, d->directory.path, e);
}

/* delve finds a free port, releases it, and passes its number to the script, which writes it to `told`. Any process
 * can take that port before drd binds it. delve would dial it forever, so only a new delve can choose another. */
static bool serve_chosen_port(struct debugger *d, int told, struct drd_error *e)
{
    for (int starts = 1;; starts++) {
        char text[16] = "";
        if (!spawn(d, "exec", d->program, "--backend=lldb", e))
            return false;
        if (!debugger_wait(d, told) || read(told, text, sizeof text - 1) <= 0)
            return true; /* delve has ended, or drd got a signal. */

        unsigned port = (unsigned)atoi(text);
        const bool is_last = starts == STARTS_MOST;
        const int listener = listen_on_port(&port, is_last ? e : NULL);
        if (listener >= 0) {
            listen_serve(d, listener);
            return true;
        }
        if (is_last)
            return false;

        debugger_notice(d, "cannot listen on port %u, which delve chose; restarting delve", port);
        assert(d->child > 0);
        kill(d->child, SIGKILL);
        waitpid(d->child, NULL, 0);
        d->child = 0;
    }
}

static bool run_forwards(struct debugger *d, struct drd_error *e)
{
    char script[PATH_MAX];
    const int told = fifo_open(d, "port", e);
    if (told < 0)
        return false;
    const bool ok = debugger_write_file(d, "lldb-server", as_lldb_server, script, e) && serve_chosen_port(d, told, e);
    close(told);
    return ok;
}

static bool run_both_ways(struct debugger *d, struct drd_error *e)
{
    char path[PATH_MAX];
    unsigned port = 0;
    const int listener = listen_on_port(&port, e);
    if (listener < 0)
        return false;
    char *greeting = xasprintf("Launch gdb with\n  gdb '-l' '10000' '-ex' 'target extended-remote 127.0.0.1:%u' '%s'\n",
                               port, d->program);
    d->acts_as_rr = true;
    const bool ok = debugger_write_file(d, "greeting", greeting, path, e) &&
                    debugger_write_file(d, "rr", as_rr, path, e) &&
                    spawn(d, "replay", d->directory.path, "--backend=rr", e);
    free(greeting);
    listen_serve(d, listener);
    return ok;
}

bool delve_run(struct debugger *d, struct drd_error *e)
{
    if (!tracer_hides_shim(d->tracer))
        return error_set(e, DRD_EXIT_CANNOT, "--dlv needs x86-64 and a run of format 3 or later; use --gdb");
    if (d->lacks_go_symbols)
        return error_set(e, DRD_EXIT_CANNOT, "delve needs the program's debug information; --gdb works without it");
    const int alive = fifo_open(d, "alive", e);
    if (alive < 0)
        return false;

    const bool goes_back = may_go_back();
    if (!goes_back)
        debugger_notice(d, "delve runs only forwards here; to go back, use --gdb, or run "
                           "`sysctl kernel.perf_event_paranoid=1`");
    const bool ok = goes_back ? run_both_ways(d, e) : run_forwards(d, e);
    close(alive);
    return ok;
}
