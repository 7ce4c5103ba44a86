/* Starts, restarts and stops the lines of a Procfile. */
#include "workload/service/service.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "record/launch.h"
#include "util/alloc.h"
#include "util/text.h"
#include "workload/service/operate.h"

#define LOOK (100 * MILLISECOND)
#define LISTEN_PATIENCE (10 * SECOND)
#define JOIN (500 * MILLISECOND)
#define STARTS_MOST 6
#define CRASHES_MOST 3
#define RELEASE_PATIENCE (60 * SECOND)
#define STOP_LOOKS 75
#define STOP_LOOK_MS 20
#define NOT_FOUND 127
#define UNKNOWN_PID INT_MAX /* of a script's server, which is no child of the workload */

/* A shell that waited for the server would be a process of the node too. */
static void shell_become(const char *command)
{
    char **word = launch_words(command);
    if (word)
        execvp(*word, word);
    const bool is_simple = !word && !strpbrk(command, ";&|()\n") && !text_starts(command, "exec ");
    const bool sets_variable = command[strcspn(command, "= \t")] == '=';
    if (is_simple)
        command = xasprintf("exec %s%s", sets_variable ? "env " : "", command);
    execl("/bin/sh", "sh", "-c", command, NULL);
}

pid_t shell_start(const char *command, const char *directory, char *const *variables, int input, int output)
{
    const pid_t pid = fork();
    if (pid < 0)
        workload_unchecked("cannot start %s: %s", command, strerror(errno));
    if (pid)
        return pid;

    setpgid(0, 0);
    dup2(input >= 0 ? input : open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
    if (output >= 0)
        dup2(output, STDOUT_FILENO);
    if (output >= 0 && input < 0)
        dup2(output, STDERR_FILENO);
    for (; variables && *variables; variables++)
        putenv(*variables);
    if (!directory || !chdir(directory))
        shell_become(command);
    _exit(NOT_FOUND);
}

static void host_create(struct node *n)
{
    char question[CONTROL_LINE];
    char answer[CONTROL_LINE] = "";
    snprintf(question, sizeof question, "host %s", n->line->name);
    if (cluster_ask(question, answer, sizeof answer, NULL))
        sscanf(answer, "ok %15s", n->host);
}

static void node_start(struct node *n)
{
    if (n->service->has_script) {
        if (n->starts++)
            cluster_fault(NULL, "restart %s", n->line->name);
        n->pid = UNKNOWN_PID;
        return;
    }
    const struct procfile *p = &n->service->procfile;
    char *host_name = *n->host && !getenv("HOSTNAME") ? xasprintf("HOSTNAME=%s", n->line->name) : NULL;
    char *variable[] = {xasprintf("DRD_NODE=%s", n->line->name), xasprintf("PORT=%ld", procfile_port(p, n->line)),
                        xasprintf("PS=%s.1", n->line->name), host_name, NULL};
    n->pid = n->group = shell_start(n->line->command, p->directory, variable, -1, -1);
    n->starts++;
    for (size_t i = 0; variable[i]; i++)
        free(variable[i]);
}

static bool node_reap(struct node *n)
{
    if (!n->service->has_script)
        return waitpid(n->pid, &n->status, WNOHANG) != 0;
    const int status = member_status(n);
    if (status >= 0)
        n->status = status;
    return status >= 0;
}

static bool node_runs(struct node *n)
{
    if (n->pid && !n->is_struck && node_reap(n)) {
        n->is_struck = n->service->is_simulated && WIFSIGNALED(n->status) && WTERMSIG(n->status) == SIGKILL;
        n->pid = n->is_struck ? n->pid : 0;
    }
    if (!n->pid && n->group && kill(-n->group, 0)) /* Another process may get the number. */
        n->group = 0;
    return n->pid != 0;
}

static void node_await(struct node *n)
{
    const uint64_t deadline = workload_now() + LISTEN_PATIENCE;
    while (!n->ports && !n->seeks_peer && node_runs(n) && workload_now() < deadline) {
        workload_sleep(LOOK);
        ports_read(n);
    }
}

/* Some nodes ask only once to join the first, which must lead by then. Others need their peers at once. */
static void node_settle(struct node *n, uint64_t ns)
{
    node_await(n);
    const uint64_t deadline = workload_now() + ns;
    while (n->ports && !n->seeks_peer && node_runs(n) && workload_now() < deadline) {
        workload_sleep(LOOK);
        ports_read(n);
    }
}

/* A line that ends with status 0 has done its job. */
bool nodes_tend(struct service *s)
{
    bool any_runs = false;
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        const bool has_failed = !node_runs(n) && n->status;
        if (has_failed && n->starts == STARTS_MOST) {
            char how[2 * TEXT_MAX];
            text_end(n->status, how, sizeof how);
            workload_log("%s %s.", n->line->name, how);
            workload_unchecked("a node failed in all its %d starts, so check its line", STARTS_MOST);
        }
        if (has_failed)
            node_start(n);
        any_runs |= n->group != 0;
    }
    return any_runs;
}

static bool nodes_stay(struct service *s)
{
    nodes_tend(s);
    workload_sleep(JOIN);
    bool stay = true;
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        ports_read(n);
        n->seeks_peer = false;
        node_await(n);
        stay = stay && (node_runs(n) || !n->status);
    }
    return stay;
}

static void release(const struct service *s, const char *command)
{
    for (unsigned attempt = 1;; attempt++) {
        const struct answer a = command_ask(command, s->procfile.directory, NULL, RELEASE_PATIENCE);
        if (a.kind == ANSWER_NONE || (a.kind == ANSWER_REFUSED && attempt == STARTS_MOST))
            workload_unchecked("the release line %s", answer_words(REQUEST_COMMAND, &a, (char[WORDS_SIZE]){0}));
        free(a.text);
        if (a.kind == ANSWER_GIVEN)
            return;
        workload_sleep(SECOND);
    }
}

void nodes_start(struct service *s)
{
    const struct node_list *lines = &s->procfile.lines;
    const char *last = NULL;
    for (const struct recorder_node *line = lines->item; line < lines->item + lines->count; line++) {
        if (text_is(line->name, PROCFILE_RELEASE))
            last = line->command;
        else
            s->node[s->nodes++] = (struct node){.service = s, .line = line};
    }
    for (size_t i = 0; s->is_simulated && !s->has_script && i < s->nodes; i++)
        host_create(&s->node[i]);

    bool has_server = false;
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        node_start(n);
        if (n + 1 < s->node + s->nodes && !s->has_script)
            node_settle(n, has_server ? JOIN : FIRST_ELECTION);
        has_server |= n->ports > 0;
    }
    while (!nodes_stay(s))
        workload_sleep(JOIN);
    if (last)
        release(s, last);
}

/* ---- after the faults ---- */

bool node_is_given_up(const struct node *n)
{
    return n->crashes.count == CRASHES_MOST;
}

static void crash_count(struct node *n)
{
    /* A start may fail until the others have a leader, or until a session of the node's earlier life has expired. */
    static const uint64_t pause[CRASHES_MOST] = {3 * SECOND, 20 * SECOND};
    const int status = member_status(n);
    if (status < 0)
        return;

    const bool is_repeated = status == n->crashes.status && status != SIGKILL; /* A late fault is no crash. */
    n->crashes.count = is_repeated ? n->crashes.count + 1 : 1;
    n->crashes.status = status;
    n->crashes.restart_at = workload_now() + pause[n->crashes.count - 1];
}

static void node_restart(struct node *n)
{
    if (!n->crashes.restart_at)
        crash_count(n);
    if (!n->crashes.restart_at || workload_now() < n->crashes.restart_at || node_is_given_up(n))
        return;
    cluster_fault(NULL, "restart %s", n->line->name);
    n->crashes.restart_at = 0;
}

/* Most supervisors start a server again that has exited. */
void nodes_repair(struct service *s, bool is_first)
{
    if (is_first)
        cluster_fault(NULL, "heal");
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        if (!n->pid)
            continue;
        if (is_first)
            cluster_node_repair(n->line->name);
        else
            node_restart(n);
    }
    programs_renew(s);
}

/* ---- the end of a real run ---- */

static bool groups_signal(const struct service *s, int number)
{
    bool any_exists = false;
    while (waitpid(-1, NULL, WNOHANG) > 0)
        continue;
    for (const struct node *n = s->node; n < s->node + s->nodes; n++) {
        any_exists |= n->group && !kill(-n->group, number);
        any_exists |= n->program.pid && !kill(-n->program.pid, number);
    }
    return any_exists;
}

void nodes_stop(const struct service *s)
{
    for (const int *number = (const int[]){SIGTERM, SIGKILL, 0}; *number; number++) {
        for (int look = 0; look < STOP_LOOKS && groups_signal(s, look ? 0 : *number); look++)
            poll(NULL, 0, STOP_LOOK_MS);
    }
}
