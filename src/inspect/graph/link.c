#include "graph/link.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/basis.h"
#include "util/installed.h"

#define LIBRARIES "drd_machine.libraries"
#define PATIENCE 120 /* seconds for one turn, which takes less than one */

/* The archive runs on any libc, so it carries the machine's libraries and their linker. */
static bool spawn(struct machine_link *m, char *program, int socket, int memory)
{
    char linker[PATH_MAX], libraries[PATH_MAX], option[] = "--library-path";
    char *words[] = {linker, option, libraries, program, NULL};
    const bool is_carried = installed_find(LIBRARIES "/ld.so", linker) && installed_find(LIBRARIES, libraries);
    char **command = is_carried ? words : words + 3;

    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, memory, WIRE_MEMORY);
    posix_spawn_file_actions_adddup2(&actions, socket, WIRE_SOCKET);
    errno = posix_spawn(&m->pid, *command, &actions, NULL, command, (char *[]){NULL});
    posix_spawn_file_actions_destroy(&actions);
    return m->pid > 0;
}

static bool start(struct machine_link *m, char *program, int memory)
{
    int end[2];
    void *wire = mmap(NULL, sizeof *m->wire, PROT_READ | PROT_WRITE, MAP_SHARED, memory, 0);
    m->wire = wire == MAP_FAILED ? NULL : wire;
    if (!m->wire || ftruncate(memory, sizeof *m->wire) || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, end))
        return false;
    madvise(wire, sizeof *m->wire, MADV_DONTFORK);
    m->socket = end[0];
    setsockopt(m->socket, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = PATIENCE}, sizeof(struct timeval));
    const bool ok = spawn(m, program, end[1], memory);
    close(end[1]);
    return ok;
}

static int word_await(const struct machine_link *m)
{
    uint8_t word;
    return TEMP_FAILURE_RETRY(read(m->socket, &word, 1)) == 1 ? word : -1;
}

static bool machine_start(struct machine_link *m, struct drd_error *e)
{
    char program[PATH_MAX];
    m->socket = -1;
    if (!installed_find("drd_machine", program))
        return error_set(e, DRD_EXIT_CANNOT,
                         "drd_machine is missing: it is built only on x86-64, and needs Zydis 4 (libzydis-dev)");

    const int memory = memfd_create("drd_machine", MFD_CLOEXEC);
    const bool has_started =
        (memory >= 0 && start(m, program, memory)) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot start %s", program);
    if (memory >= 0)
        close(memory);
    return has_started && (word_await(m) == WIRE_DONE ||
                           error_set(e, DRD_EXIT_CANNOT, "%s could not start or confine itself", program));
}

bool machine_open(struct machine_link *m, struct drd_error *e)
{
    if (machine_start(m, e))
        return true;
    basis_lack();
    return false;
}

void machine_fetch(struct machine_link *m)
{
    for (size_t i = 0; i < m->wire->fetches && i < WIRE_FETCHES; i++) {
        struct wire_page *p = &m->wire->fetch[i];
        p->is_readable = tracer_load(m->tracer, p->address, p->byte, sizeof p->byte);
        p->is_static = !i && code_read(m->code, p->address, &(uint8_t){0}, 1);
        if (!p->is_readable)
            memset(p->byte, 0, sizeof p->byte);
    }
}

static struct wire_function function_describe(struct code *code, uint64_t pc)
{
    const struct code_function *f = code_function_at(code, pc);
    if (!f)
        return (struct wire_function){0};
    return (struct wire_function){f->from, f->to, f->other_part, f->is_followed, f->is_part, f->never_returns};
}

bool machine_order(struct machine_link *m, enum wire_word order, struct drd_error *e)
{
    while (send(m->socket, &(uint8_t){order}, 1, MSG_NOSIGNAL) == 1) {
        const int word = word_await(m);
        if (word == WIRE_DONE)
            return true;
        if (word == WIRE_FETCH && m->tracer)
            machine_fetch(m);
        else if (word == WIRE_FUNCTION && m->code)
            m->wire->function = function_describe(m->code, m->wire->address);
        else
            break;
    }
    basis_lack();
    return error_set(e, DRD_EXIT_CANNOT, "drd_machine stopped answering; it may have run out of memory");
}

void machine_end(struct machine_link *m)
{
    if (m->pid <= 0)
        return;
    kill(m->pid, SIGKILL);
    TEMP_FAILURE_RETRY(waitpid(m->pid, NULL, 0));
    m->pid = 0;
}

void machine_close(struct machine_link *m)
{
    machine_end(m);
    if (!m->wire)
        return;
    munmap(m->wire, sizeof *m->wire);
    if (m->socket >= 0)
        close(m->socket);
}
