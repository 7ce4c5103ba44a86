/* A program that is executed reports by itself that it is recorded. Nobody would miss one that does not: so whoever
 * executes it leaves a number in the spool that it takes over, with its name and, where that is known, the reason why
 * it will not. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/stat.h>

/* Of an execve that failed, for the next try: execvp(3) tries each directory of PATH. A child of vfork shares it with
 * its parent. */
static uint32_t spare;

void expected_forget(void)
{
    spare = 0;
}

/* Can the program open what it has to, from here and as the user that it will be? What this process may by its
 * capabilities counts for nothing: execve(2) takes them from all but root. */
static enum spool_reason spool_refuses(void)
{
    char path[600], *end = path + sizeof path;
    struct stat run;
    text_append(text_append(path, end, environment_kept(SPOOL_ENV_DIR)), end, "/run");
    long at, error = reach_stat(path, &run);
    const char *name = reach(path, &at);
    if (error == -ENOENT || error == -ENOTDIR)
        return SPOOL_REASON_NAMESPACE;
    uid_t user = (uid_t)RAW(SYS_geteuid);
    bool is_owner = !error && (user == 0 || user == run.st_uid);
    bool is_admitted =
        !error && !is_owner && !RAW(SYS_faccessat2, at, name, 6 /* R_OK, W_OK */, AT_EACCESS); /* users.c */
    return is_owner || is_admitted ? SPOOL_REASON_NONE : SPOOL_REASON_USER;
}

/* ldd(1) asks ld.so, and starts no program. */
static bool is_ldd(const char *program, char *const *argv, char *const *env)
{
    static const char *const questions[] = {"--verify", "--version", "--help", "--list"};
    if (environment_find(env, "LD_TRACE_LOADED_OBJECTS"))
        return true;
    if (!text_starts(program, "ld-linux"))
        return false;
    bool is_question = !argv || !argv[0] || !argv[1];
    for (size_t i = 0; i < sizeof questions / sizeof *questions && !is_question; i++)
        is_question = text_starts(argv[1], questions[i]);
    return is_question;
}

uint32_t expected_announce(const char *path, char *const *argv, char *const *env, enum spool_reason reason)
{
    const char *node = environment_find(env, SPOOL_ENV_NODE);
    uint32_t parent = stream.process;
    if (!start_is_wanted(text_base_name(path), node) || is_ldd(text_base_name(path), argv, env))
        return 0;
    uint32_t number = spare ? spare : room_claim_process();
    spare = 0;
    if (!number)
        return 0;
    struct spool_process *slot = &stream.run->process[number];
    start_slot_init(slot, parent);
    slot->node = start_claim_node(node);
    slot->reason = reason ? reason : spool_refuses();
    text_copy(slot->name, sizeof slot->name, text_base_name(path));
    slot->killed = 0; /* A spare number may have marks. */
    __atomic_store_n(&slot->state, SPOOL_EXPECTED, __ATOMIC_RELEASE);
    start_obey_kill(slot, parent);
    return number;
}

void expected_report(const char *program, uint32_t node, enum spool_reason reason)
{
    uint32_t number = room_claim_process();
    if (!number)
        return;
    struct spool_process *slot = &stream.run->process[number];
    start_slot_init(slot, 0);
    slot->node = node;
    slot->reason = reason;
    text_copy(slot->name, sizeof slot->name, program);
    __atomic_store_n(&slot->state, SPOOL_UNRECORDED, __ATOMIC_RELEASE);
}

void expected_failed(uint32_t number)
{
    if (!number)
        return;
    struct spool_process *slot = &stream.run->process[number];
    slot->pid = stream.slot->pid; /* a child of vfork ends, and its parent uses the number again */
    __atomic_store_n(&slot->state, SPOOL_FREE, __ATOMIC_RELEASE);
    spare = number;
}

uint32_t expected_take(enum spool_state state)
{
    const struct spool_run *run = stream.run;
    uint32_t pid = (uint32_t)RAW(SYS_getpid),
             last = run->next_process < SPOOL_PROCESSES ? run->next_process : SPOOL_PROCESSES;
    uint64_t here = start_pid_namespace();
    for (uint32_t i = last; i-- > 1;) {
        struct spool_process *slot = &stream.run->process[i];
        uint32_t expected = SPOOL_EXPECTED;
        if (slot->pid == pid && slot->pid_namespace == here && slot->state == SPOOL_EXPECTED &&
            __atomic_compare_exchange_n(&slot->state, &expected, state, false, __ATOMIC_ACQ_REL, __ATOMIC_RELAXED))
            return i;
    }
    return 0;
}

#define STARTS_WITHIN 500000000u /* ns; a program that the loader does not start never reports */
#define STARTING_MOST 64         /* of the latest processes */

/* When execve(2) is over, its caller's parent counts on the new name and arguments in /proc. The loader sets them a
 * moment later, before it reports. */
void expected_await(uint32_t pid)
{
    const struct timespec pause = {0, 100000};
    const struct spool_run *run = stream.run;
    if (!pid || pid == (uint32_t)RAW(SYS_getpid))
        return;
    const uint32_t last = run->next_process < SPOOL_PROCESSES ? run->next_process : SPOOL_PROCESSES;
    for (uint32_t i = last; i-- > 1 && last - i <= STARTING_MOST;) {
        const struct spool_process *slot = &run->process[i];
        if (slot->pid != pid || slot->reason)
            continue;
        while (__atomic_load_n(&slot->state, __ATOMIC_ACQUIRE) == SPOOL_EXPECTED &&
               start_real_now() - slot->reported < STARTS_WITHIN)
            RAW(SYS_nanosleep, &pause, 0);
    }
}
