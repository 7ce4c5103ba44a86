/* The servers' processes. A node's first program is this one, which reads the server's arguments from a file. So a
 * restart by the simulator uses the arguments that the operator has set last. */
#include "workload/workload.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "record/inside.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"
#include "util/unix_socket.h"

#define STOP_PATIENCE (15 * SECOND)

static bool is_started[WORKLOAD_NODES + 1];

const char *cluster_directory(void)
{
    static char path[] = "/tmp/data-XXXXXX";
    static bool exists;
    if (!exists && !mkdtemp(path))
        workload_unchecked("cannot create %s: %s", path, strerror(errno));
    exists = true;
    return path;
}

static char *file_name(int node, const char *suffix, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/n%d.args%s", cluster_directory(), node, suffix);
    return path;
}

void cluster_configure(int node, const char *const *argv)
{
    char draft[PATH_MAX], path[PATH_MAX];
    FILE *out = fopen(file_name(node, ".new", draft), "we");
    for (; out && argv && *argv; argv++)
        fwrite(*argv, 1, strlen(*argv) + 1, out);
    if (!out || fclose(out) || rename(draft, file_name(node, "", path)))
        workload_unchecked("cannot write %s: %s", draft, strerror(errno));
}

int cluster_node_main(const char *path)
{
    FILE *in = fopen(path, "re");
    char **argv = NULL;
    size_t count = 0;
    char *word = NULL;
    for (size_t size = 0; in && getdelim(&word, &size, '\0', in) > 0;)
        *ARRAY_ADD(argv, count) = xstrdup(word);
    if (!count)
        return DRD_EXIT_OK;
    *ARRAY_ADD(argv, count) = NULL;

    /* A full or failing disk loses this file. Then the operator cannot stop the node, and reports that. */
    FILE *out = fopen(xasprintf("%s.pid", path), "we");
    if (out) {
        fprintf(out, "%d\n", getpid());
        fclose(out);
    }
    execv(argv[0], argv);
    workload_unchecked("cannot start %s: %s", argv[0], strerror(errno));
}

void cluster_start(int node)
{
    char self[PATH_MAX] = "", path[PATH_MAX], name[16];
    if (!file_link_read("/proc/self/exe", self, sizeof self))
        workload_unchecked("cannot read /proc/self/exe: %s", strerror(errno));
    file_name(node, "", path);
    snprintf(name, sizeof name, "n%d", node);

    const pid_t pid = fork();
    if (pid < 0)
        workload_unchecked("cannot start %s: %s", name, strerror(errno));
    if (!pid) {
        setenv("DRD_NODE", name, 1);
        execl(self, self, "--node", path, NULL);
        _exit(DRD_EXIT_CANNOT);
    }
    is_started[node] = true;
}

bool cluster_signal(int node, int number, struct drd_error *e)
{
    char path[PATH_MAX];
    int pid = 0;
    FILE *in = fopen(file_name(node, ".pid", path), "re");
    const bool has_pid = in && fscanf(in, "%d", &pid) == 1 && pid > 1;
    if (in)
        fclose(in);
    if (!has_pid || kill(pid, number))
        return error_set(e, DRD_EXIT_CANNOT, "n%d is not running", node);
    return true;
}

bool cluster_stop(int node, struct drd_error *e)
{
    return cluster_signal(node, SIGTERM, e);
}

bool cluster_ask(const char *line, char *answer, size_t size, struct drd_error *e)
{
    /* The command `drd fault` does the same, at the cost of a process. */
    char path[PATH_MAX];
    const int fd = inside_control(path) ? unix_socket_connect(path, SOCK_STREAM | SOCK_CLOEXEC) : -1;
    if (fd < 0)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot connect to the simulator");
    const bool is_answered = dprintf(fd, "%s\n", line) > 0 && read(fd, answer, size - 1) > 0;
    close(fd);
    if (is_answered && text_starts(answer, "ok"))
        return true;
    return error_set(e, DRD_EXIT_CANNOT, "%s: %.*s", line, (int)strcspn(answer, "\n"), answer);
}

bool cluster_fault(struct drd_error *e, const char *format, ...)
{
    char words[200], answer[400] = "";
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(words, sizeof words, format, arguments);
    va_end(arguments);
    return cluster_ask(words, answer, sizeof answer, e);
}

static bool restart_attempt(void *context, struct drd_error *e)
{
    return cluster_fault(e, "restart n%d", *(const int *)context);
}

bool cluster_restart(int node, struct drd_error *e)
{
    return workload_within(STOP_PATIENCE, restart_attempt, &node, e) ||
           error_set(e, DRD_EXIT_CANNOT, "n%d does not exit", node);
}

void cluster_node_repair(const char *name)
{
    cluster_fault(NULL, "disk %s well", name);
    cluster_fault(NULL, "resume %s", name);
    cluster_fault(NULL, "restart %s", name);
}

void cluster_repair(void)
{
    cluster_fault(NULL, "heal");
    for (int node = 1; node <= WORKLOAD_NODES; node++) {
        if (is_started[node])
            cluster_node_repair((char[]){'n', (char)('0' + node), 0});
    }
}
