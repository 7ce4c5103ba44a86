/* Runs a project's start script, and makes a line of a Procfile for each server that the simulator has seen. */
#include "workload/service/service.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "store/fault.h"
#include "trace/reader.h"
#include "util/alloc.h"
#include "util/text.h"

#define LOOK (250 * MILLISECOND)
#define PATIENCE (35 * SECOND) /* after the latest new server, for a script that polls for ever, as `tail -f` does */
#define INTERPRETER_LINE 256   /* execve(2) */

struct server {
    char name[FAULT_NAME];
    int status; /* -1: it runs */
    char command[CONTROL_LINE];
};

/* A script of this directory needs neither ./ nor the right to execute. The result is to be freed. */
static char *command_of(const char *typed)
{
    const bool is_quoted = *typed == '\'';
    char *path = xstrndup(typed + is_quoted, strcspn(typed + is_quoted, is_quoted ? "'" : " "));
    char line[INTERPRETER_LINE] = "";
    FILE *in = fopen(path, "re");
    const bool is_script = in && fgets(line, sizeof line, in) && !text_starts(line, "\177ELF");
    const char *directory = strchr(path, '/') ? "" : "./";
    if (in)
        fclose(in);
    free(path);
    if (!is_script)
        return xasprintf("exec %s", typed);
    line[strcspn(line, "\n")] = '\0';
    const char *shell = access("/bin/bash", X_OK) ? "/bin/sh" : "/bin/bash";
    return xasprintf("exec %s %s%s", text_starts(line, "#!") ? line + 2 : shell, directory, typed);
}

static bool script_ask(const char *question)
{
    return cluster_ask(question, (char[CONTROL_LINE]){0}, CONTROL_LINE, NULL);
}

static bool server_read(size_t place, struct server *out)
{
    char question[CONTROL_LINE];
    char answer[CONTROL_LINE] = "";
    snprintf(question, sizeof question, "server %zu", place);
    *out = (struct server){0};
    return cluster_ask(question, answer, sizeof answer, NULL) &&
           sscanf(answer, "ok %63s %d %700[^\n]", out->name, &out->status, out->command) >= 2;
}

static void script_await(void)
{
    size_t servers = 0;
    uint64_t deadline = workload_now() + PATIENCE;
    do {
        workload_sleep(LOOK);
        for (; server_read(servers, &(struct server){0}); servers++)
            deadline = workload_now() + PATIENCE;
    } while (!script_ask("script idle") && workload_now() < deadline);
}

/* A server that has ended without a failure has done its job, or the script has stopped it. */
static void server_add(struct node_list *lines, const struct server *s)
{
    const bool has_failed = s->status > 0 && (WIFEXITED(s->status) || trace_is_crash(s->status));
    if (s->status >= 0 && !has_failed)
        return;
    if (!*s->command)
        workload_unchecked("server %s was forked, so DRD cannot restart it; start it with & and not as a daemon",
                           s->name);
    if (lines->count == PROCFILE_NODES)
        workload_unchecked("the start script has more than %d servers", PROCFILE_NODES);
    workload_log("The script has started %s.", s->name);
    *ARRAY_ADD(lines->item, lines->count) =
        (struct recorder_node){.name = xstrdup(s->name), .command = xstrdup(s->command)};
}

void script_run(struct service *s, const char *typed)
{
    int input[2]; /* It stays open, because a script may stop its servers after "Press Enter". */
    if (!script_ask("script begin") || pipe2(input, O_CLOEXEC))
        workload_unchecked("a start script needs the simulator");
    char *command = command_of(typed);
    const pid_t pid = shell_start(command, NULL, NULL, input[0], -1);
    free(command);
    script_await();
    script_ask("script hold");

    int status = 0;
    if (waitpid(pid, &status, WNOHANG) == pid && status) {
        char how[2 * TEXT_MAX];
        text_end(status, how, sizeof how);
        workload_unchecked("the start script %s; drd simulate shows its output", how);
    }
    struct server server;
    for (size_t i = 0; server_read(i, &server); i++)
        server_add(&s->procfile.lines, &server);
    if (!s->procfile.lines.count)
        workload_unchecked("the start script left no server running on a fixed port; drd simulate shows its output");
    text_copy(".", s->procfile.directory, sizeof s->procfile.directory);
}
