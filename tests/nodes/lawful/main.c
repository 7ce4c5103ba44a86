/* lawful SEED tcp|udp|unix|pipes|memory SHOWN MS: runs a cluster in the current directory for MS milliseconds.
 * SHOWN has any of the words marks, messages and files. Each process prints "took FREEDOM" once.
 *
 * The simulator cannot restart a server that has no socket. So with pipes and in memory, servers crash by themselves.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lawful.h"

enum { TICKS_PER_CRASH = 40, DOWN_MOST_MS = 600, CRASHED = 0 };

struct setup setup;
static struct server servers[GROUPS][SERVERS + 1]; /* A server that is down has the id 0. */
static uint64_t draws;

void need(bool condition, const char *what)
{
    if (condition)
        return;
    perror(what);
    abort();
}

uint64_t now(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

unsigned seeded(uint64_t number, unsigned below)
{
    uint64_t parts[] = {number, setup.seed};
    for (int round = 0; round < 3; round++) /* One round leaves neighbouring seeds alike. */
        parts[0] = drd_digest(parts, sizeof parts);
    return (unsigned)(parts[0] >> 32) % below;
}

unsigned draw(unsigned below)
{
    return seeded(draws++, below);
}

bool allows(enum freedom f)
{
    const bool is_drawn = seeded(f, 3) != 0;
    const unsigned scene = setup.seed / 10 % 8; /* check.py chooses the transport by the last digit. */
    const bool shows_only_marks = !setup.shows_messages && !setup.shows_files;
    switch (f) {
    case MOVE_ADDRESS: return (scene == 0 || scene == 5) && setup.transport < PIPES;
    case REPLACE_EMPTIED: return scene == 2 || scene >= 6;
    case TWO_GROUPS: return scene % 2 && scene > 1 && shows_only_marks;
    case CHANGE_ONE:
    case COMMIT_ON_ALL:
    case LEARNER: return is_drawn && !allows(REPLACE_EMPTIED);
    case READ_BY_LEASE: return is_drawn && allows(DISREGARD_REQUEST);
    case TRANSFER: return is_drawn && !allows(READ_BY_LEASE); /* A transfer would cut a lease short. */
    case DELETE_ONE_BY_ONE: return true;                      /* Few runs have a long conflict. */
    case CHANGE_JOINTLY: return is_drawn && shows_only_marks && !allows(REPLACE_EMPTIED);
    case READ_AT_FOLLOWER: return is_drawn && shows_only_marks;
    case RESTART_QUIETLY: return is_drawn && setup.transport >= PIPES;
    case SEND_BEFORE_WRITE: return is_drawn && !allows(RESTART_QUIETLY); /* The marks would keep a lost entry. */
    default: return is_drawn;
    }
}

bool takes(enum freedom f, unsigned percent)
{
    static const char *const names[] = {
#define FREEDOM(name) #name,
#include "freedoms.def"
    };
    static bool is_printed[FREEDOMS];
    if (!allows(f) || draw(100) >= percent)
        return false;
    if (!is_printed[f])
        dprintf(STDOUT_FILENO, "took %s\n", names[f]);
    is_printed[f] = true;
    return true;
}

void mark(const struct server *s, int kind, uint64_t a, uint64_t b, uint64_t c, const char *text)
{
    if (takes(TWO_GROUPS, 100))
        drd_mark(DRD_MARK_GROUP, 1 + s->group, 0, 0, NULL, 0);
    if (setup.shows_marks)
        drd_mark(setup.transport == MEMORY ? drd_mark_of(s->id, kind) : kind, a, b, c, text, DRD_MARK_STRING);
}

void scramble(void *bytes, size_t length, bool is_shown)
{
    for (size_t i = 0; !is_shown && i < length; i++)
        ((unsigned char *)bytes)[i] ^= 0x95;
}

static void deliver(unsigned to, const struct message *m)
{
    struct server *s = &servers[(m->head.flags & SECOND_GROUP) != 0][to];
    struct message plain = *m;
    plain.head.flags &= (uint16_t)~SECOND_GROUP;
    if (s->id)
        server_receive(s, &plain);
}

static void crash(struct server *s)
{
    if (setup.transport == PIPES)
        _exit(CRASHED);
    mark(s, DRD_MARK_STOP, 0, 0, 0, NULL);
    storage_close(s);
    s->id = 0;
    s->next_tick = now() + draw(DOWN_MOST_MS);
}

static void step(unsigned id, unsigned group)
{
    struct server *s = &servers[group][id];
    if (!s->id)
        server_start(s, id, group);
    else if (setup.transport >= PIPES && !draw(TICKS_PER_CRASH))
        crash(s);
    else
        server_tick(s);
}

static void serve(unsigned first, unsigned last, uint64_t end)
{
    draws = (now() * (SERVERS + 1) + first) << 20;
    setup.end = end;
    transport_open(first);
    for (uint64_t time; (time = now()) < end;) {
        uint64_t next = end;
        for (unsigned id = first; id <= last; id++) {
            for (unsigned group = 0; group < (allows(TWO_GROUPS) ? GROUPS : 1); group++) {
                if (servers[group][id].next_tick <= time)
                    step(id, group);
                next = MIN(next, servers[group][id].next_tick);
            }
        }
        transport_poll(next > time ? (int)(next - time) : 0, deliver);
    }
}

static pid_t launch(char **argv, unsigned id, uint64_t end)
{
    char name[16], until[24];
    snprintf(name, sizeof name, "n%u", id);
    snprintf(until, sizeof until, "%llu", (unsigned long long)end);
    const pid_t pid = fork();
    if (!pid) {
        setenv("DRD_NODE", name, 1);
        execl(argv[0], argv[0], argv[1], argv[2], argv[3], until, name + 1, (char *)NULL);
    }
    need(pid > 0, "start of a server");
    return pid;
}

static void supervise(char **argv, uint64_t end)
{
    pid_t pids[SERVERS + 1];
    transport_prepare();
    EACH_SERVER (id)
        pids[id] = launch(argv, id, end);

    int status;
    for (pid_t pid; (pid = wait(&status)) > 0;) {
        need(!status || WTERMSIG(status) == SIGKILL, "end of a server");
        EACH_SERVER (id) {
            if (pids[id] == pid && setup.transport == PIPES && now() < end) {
                usleep(draw(DOWN_MOST_MS) * 500);
                pids[id] = launch(argv, id, end);
            }
        }
    }
    while (now() < end + HEARTBEAT_MS) /* Servers that the simulator has restarted are no children. */
        usleep(HEARTBEAT_MS * 1000);
}

int main(int argc, char **argv)
{
    static const char *const transports[TRANSPORTS] = {"tcp", "udp", "unix", "pipes", "memory"};
    while (argc >= 5 && setup.transport < TRANSPORTS && strcmp(argv[2], transports[setup.transport]) != 0)
        setup.transport++;
    if (argc < 5 || setup.transport == TRANSPORTS) {
        fputs("usage: lawful SEED tcp|udp|unix|pipes|memory marks,messages,files MS\n", stderr);
        return 2;
    }
    setup.seed = strtoull(argv[1], NULL, 10);
    setup.shows_marks = strstr(argv[3], "marks");
    setup.shows_messages = strstr(argv[3], "messages");
    setup.shows_files = strstr(argv[3], "files");
    signal(SIGPIPE, SIG_IGN);

    const uint64_t time = strtoull(argv[4], NULL, 10);
    if (argc > 5)
        serve((unsigned)atoi(argv[5]), (unsigned)atoi(argv[5]), time);
    else if (setup.transport == MEMORY)
        serve(1, SERVERS, now() + time);
    else
        supervise(argv, now() + time);
    return 0;
}
