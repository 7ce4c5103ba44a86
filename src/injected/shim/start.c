/* How a process gets under the shim, before its first instruction: live when the loader was told of a spool, trace when
 * `drd replay` left the replay file open as REPLAY_FD. Otherwise it runs with the gate, and nothing of it is kept. */
#include "shim/holds.h"

#include <elf.h>
#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "shim/door.h"
#include "trace/handed.h"

char *const *shim_environment;
unsigned shim_slow;
static char *const *arguments;
static const Elf64_auxv_t *auxiliary;
struct cpuid_table cpuid_answers;

const char *environment_get(const char *name)
{
    size_t n = strlen(name);
    for (char *const *e = shim_environment; e && *e; e++)
        if (text_starts(*e, name) && (*e)[n] == '=')
            return *e + n + 1;
    return NULL;
}

uint64_t auxiliary_get(uint64_t type)
{
    for (const Elf64_auxv_t *a = auxiliary; a->a_type != AT_NULL; a++)
        if (a->a_type == type)
            return a->a_un.a_val;
    return 0;
}

/* glob(7) with '*' and '?'. A line of patterns ends as a text does. */
static bool glob_match(const char *pattern, const char *text)
{
    for (; *pattern && *pattern != '\n'; pattern++, text++) {
        if (*pattern == '*') {
            while (*text && !glob_match(pattern + 1, text))
                text++;
            return glob_match(pattern + 1, text);
        }
        if (!*text || (*pattern != '?' && *pattern != *text))
            return false;
    }
    return !*text;
}

bool start_is_wanted(const char *program, const char *node)
{
    const char *only = stream.run->only;
    if (!*only)
        return true;
    while (*only) {
        if (glob_match(only, program) || (node && glob_match(only, node)))
            return true;
        while (*only && *only++ != '\n')
            ;
    }
    return false;
}

static bool run_map(const char *directory)
{
    char path[600], *end = path + sizeof path;
    text_append(text_append(path, end, directory), end, "/run");
    long fd = reach_open(path, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0)
        return false;
    long at = RAW(SYS_mmap, RUN_BASE, sizeof(struct spool_run), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
    RAW(SYS_close, fd);
    stream.run = RUN_BASE;
    return at == (long)RUN_BASE && stream.run->magic == SPOOL_MAGIC && stream.run->abi == SPOOL_ABI && !stream.run->stopped;
}

/* The number of the node of this name; named nodes only. */
static uint32_t node_find(const char *name)
{
    const uint32_t count = __atomic_load_n(&stream.run->node_count, __ATOMIC_ACQUIRE);
    for (uint32_t i = 1; i < count; i++)
        if (text_equal(stream.run->node[i], name))
            return i;
    return 0;
}

/* A known name needs no lock, so a process that `drd fault` kills or pauses while it starts does not hold it. */
uint32_t start_claim_node(const char *name)
{
    struct spool_run *run = stream.run;
    if (!name || !*name)
        return 0;
    uint32_t node = node_find(name);
    if (node)
        return node;

    while (__atomic_exchange_n(&run->node_lock, 1, __ATOMIC_ACQUIRE))
        RAW(SYS_sched_yield);
    node = node_find(name);
    if (!node && run->node_count < SPOOL_NODES && strlen(name) < SPOOL_NAME) {
        node = run->node_count;
        text_copy(run->node[node], SPOOL_NAME, name);
        __atomic_store_n(&run->node_count, node + 1, __ATOMIC_RELEASE);
    }
    __atomic_store_n(&run->node_lock, 0, __ATOMIC_RELEASE);
    return node;
}

static uint64_t pid_namespace; /* what unshare(2) changes holds for children */

void start_pid_namespace_inherited(uint64_t inode)
{
    pid_namespace = inode;
}

/* A child that can name its parent is in the same namespace: getppid(2). That spares it a look into /proc. */
void start_child(void)
{
    if (!RAW(SYS_getppid))
        pid_namespace = 0;
}

uint64_t start_pid_namespace(void)
{
    struct stat st;
    if (pid_namespace)
        return pid_namespace;
    uint64_t now = reach_stat("/proc/self/ns/pid", &st) ? 0 : st.st_ino;
    if (!process_vfork_child)
        pid_namespace = now;
    return now;
}

/* Who started this process, as proc_pid_stat(5) says: "4711 (name) S 4710 ...". */
static uint32_t parent_of(uint32_t pid)
{
    char path[40], text[512], *end = path + sizeof path;
    text_append(text_append_int(text_append(path, end, "/proc/"), end, pid), end, "/stat");
    long fd = reach_open(path, O_RDONLY | O_CLOEXEC, 0), n = fd < 0 ? 0 : RAW(SYS_read, fd, text, sizeof text - 1);
    uint32_t parent = 0;
    if (fd >= 0)
        RAW(SYS_close, fd);
    while (n > 0 && text[n - 1] != ')') /* the name may hold anything */
        n--;
    for (const char *at = text + n + 3; n > 0 && *at >= '0' && *at <= '9'; at++)
        parent = parent * 10 + (uint32_t)(*at - '0');
    return parent;
}

/* The latest process of this number but `own`, recorded or missed; 0: none. */
static uint32_t slot_of(uint32_t pid, uint64_t here, uint32_t own)
{
    const struct spool_run *run = stream.run;
    uint32_t last = run->next_process < SPOOL_PROCESSES ? run->next_process : SPOOL_PROCESSES;
    for (uint32_t i = last; i-- > 1;) {
        const struct spool_process *slot = &run->process[i];
        if (i != own && slot->pid == pid && slot->pid_namespace == here && slot->state != SPOOL_FREE && slot->state != SPOOL_DISMISSED)
            return i;
    }
    return 0;
}

uint32_t start_node_of(uint32_t pid)
{
    const uint32_t process = slot_of(pid, start_pid_namespace(), 0);
    return process ? stream.run->process[process].node : 0;
}

struct ancestry {
    uint32_t parent;       /* the process this program was before exec, or the one that started it; 0: none is recorded */
    bool same_pid;         /* the former */
    uint32_t missed_node;  /* that of the unrecorded program which started this one */
};

#define ANCESTORS_MOST 8 /* that are looked at: unrecorded shells between a node and its helper */

static struct ancestry ancestry_find(uint32_t own)
{
    if (simulated) { /* there all are children of the simulator, and it knows who is whose */
        const uint32_t parent = simulated_parent;
        return (struct ancestry){parent, parent && stream.run->process[parent].pid == (uint32_t)RAW(SYS_getpid), 0};
    }
    uint64_t here = start_pid_namespace();
    uint32_t pid = (uint32_t)RAW(SYS_getppid), found = 0;
    const uint32_t announcer = stream.run->process[own].parent; /* expected.c */
    const struct spool_process *spawner = &stream.run->process[announcer];
    if (announcer && spawner->state == SPOOL_RUNNING && spawner->pid == pid && spawner->pid_namespace == here)
        return (struct ancestry){.parent = announcer}; /* by vfork: a search would go through all processes of the run */
    const uint32_t before = slot_of((uint32_t)RAW(SYS_getpid), here, own);
    if (before && stream.run->process[before].state == SPOOL_EXECED)
        return (struct ancestry){.parent = before, .same_pid = true};
    for (int i = 0; i < ANCESTORS_MOST && pid > 1 && !(found = slot_of(pid, here, own)); i++)
        pid = parent_of(pid);
    const struct spool_process *slot = &stream.run->process[found];
    if (found && (slot->state == SPOOL_UNRECORDED || slot->state == SPOOL_EXPECTED))
        return (struct ancestry){.missed_node = slot->node};
    return (struct ancestry){.parent = found};
}

struct object_walk {
    uint8_t *p;       /* NULL: only count */
    uint32_t count;
    size_t bytes;
    const char *program;
    const uint8_t *program_id; /* its build-id */
    size_t program_id_length;
    uint64_t program_stamp;
    bool hands_over;
    bool writes_stamps; /* and not the objects */
};

static int object_visit(struct dl_phdr_info *info, size_t size, void *context)
{
    struct object_walk *walk = context;
    const char *path = *info->dlpi_name ? info->dlpi_name : walk->count ? "[vdso]" : walk->program;
    const uint8_t *base = NULL, *id = NULL;
    size_t mapped = 0;
    (void)size;
    for (int i = 0; i < info->dlpi_phnum && !base; i++)
        if (info->dlpi_phdr[i].p_type == PT_LOAD && info->dlpi_phdr[i].p_offset == 0) {
            base = (const uint8_t *)(info->dlpi_addr + info->dlpi_phdr[i].p_vaddr);
            mapped = info->dlpi_phdr[i].p_filesz;
        }
    if (text_starts(text_base_name(path), "linux-vdso"))
        return 0;
    path = linking_path(base, path);
    size_t length = base ? elf_build_id(base, mapped, &id) : 0;
    if (!walk->count) {
        walk->program_id = id;
        walk->program_id_length = length;
    }
    if (walk->hands_over && walk->count)
        library_hand_over(path, id, length);
    if (walk->writes_stamps && length) {
        walk->p = pack_int(walk->p, 0);
    } else if (walk->writes_stamps) {
        walk->p = pack_int(walk->p, (int64_t)(walk->count ? library_stamp(path) : walk->program_stamp));
    } else if (walk->p) {
        walk->p = put_text(pack_array_header(walk->p, 3), path);
        walk->p = put_bytes(pack_int(walk->p, (int64_t)info->dlpi_addr), id, length);
    }
    walk->count++;
    walk->bytes += strlen(path) + length + 5 * PACK_MAX;
    return 0;
}

static uint8_t *put_int(uint8_t *p, const char *key, int64_t value)
{
    return pack_int(put_text(p, key), value);
}

static uint8_t *put_pair(uint8_t *p, const char *key, const char *value)
{
    return put_text(put_text(p, key), value ? value : "");
}

static uint8_t *put_strings(uint8_t *p, const char *key, char *const *strings)
{
    uint32_t n = 0;
    while (strings[n])
        n++;
    p = pack_array_header(put_text(p, key), n);
    for (uint32_t i = 0; i < n; i++)
        p = put_text(p, strings[i]);
    return p;
}

static size_t strings_size(char *const *strings)
{
    size_t total = 16;
    for (; *strings; strings++)
        total += strlen(*strings) + PACK_MAX;
    return total;
}

/* What the shim needs of the environment for as long as the process lives, and gives to programs that it becomes. The
 * program may change the array that the kernel made, or the strings: they are copied. */
static char kept_text[2048];
static const char *const kept_name[] = {SPOOL_ENV_DIR, SPOOL_ENV_CONTROL, "GLIBC_TUNABLES", "OPENSSL_ia32cap",
                                        "GOMAXPROCS"};
static const char *kept_value[sizeof kept_name / sizeof *kept_name];

/* What the loader was told, for that no variable is needed: the recorder's socket lies in the spool. */
static const char *value_told(const char *name)
{
    static char control[600];
    char *end = control + sizeof control;
    const char *spool = loader_spool();
    if (!*spool)
        return environment_get(name);
    if (text_equal(name, SPOOL_ENV_DIR))
        return spool;
    if (!text_equal(name, SPOOL_ENV_CONTROL))
        return environment_get(name);
    if (text_equal(spool, MAILBOX_SPOOL_DIR))
        return SPOOL_WORLD SPOOL_CONTROL;
    text_append(text_append(control, end, spool), end, SPOOL_CONTROL);
    return control;
}

static void environment_keep(void)
{
    char *at = kept_text, *end = kept_text + sizeof kept_text;
    for (size_t i = 0; i < sizeof kept_name / sizeof *kept_name; i++) {
        const char *value = value_told(kept_name[i]);
        if (!value || at + strlen(value) + 1 > end)
            continue;
        kept_value[i] = at;
        at = text_append(at, end, value) + 1;
    }
}

const char *environment_kept(const char *name)
{
    for (size_t i = 0; i < sizeof kept_name / sizeof *kept_name; i++)
        if (text_equal(name, kept_name[i]))
            return kept_value[i];
    return NULL;
}

bool start_follow(void)
{
    environment_keep();
    for (size_t i = 0; i < sizeof kept_name / sizeof *kept_name; i++) {
        if (text_equal(kept_name[i], SPOOL_ENV_DIR))
            kept_value[i] = MAILBOX_SPOOL_DIR;
        if (text_equal(kept_name[i], SPOOL_ENV_CONTROL))
            kept_value[i] = SPOOL_WORLD SPOOL_CONTROL;
    }
    return run_map(MAILBOX_SPOOL_DIR) && simulated_open();
}

static uint64_t clock_now(int clock)
{
    struct timespec ts;
    if (simulated)
        simulated_clock(clock, &ts);
    else
        vdso_clock(clock, &ts);
    return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

/* The facts that every START holds, 9 pairs. */
static uint8_t *put_common(uint8_t *p, const char *how, uint32_t parent, bool same_pid)
{
    p = put_int(put_pair(p, "how", how), "parent", parent);
    p = put_text(p, "same_pid");
    *p++ = same_pid ? 0xc3 : 0xc2;
    p = put_int(p, "pid", program_call(SYS_getpid, 0, 0, 0, 0));
    p = put_int(p, "ppid", program_call(SYS_getppid, 0, 0, 0, 0));
    p = put_int(p, "tid", program_call(SYS_gettid, 0, 0, 0, 0));
    stream.time = clock_now(CLOCK_MONOTONIC); /* the first stamp counts from here, however long linking takes */
    p = put_int(p, "monotonic", (int64_t)stream.time);
    p = put_int(p, "realtime", (int64_t)clock_now(CLOCK_REALTIME));
    return put_int(p, "format", TRACE_FORMAT_VERSION);
}

/* Signals that are ignored or blocked pass through exec. */
static uint64_t inherited_ignored(void)
{
    uint64_t ignored = 0;
    struct kernel_sigaction a;
    if (loader_ignored(&ignored))
        return ignored;
    for (int signo = 1; signo <= 64; signo++)
        if (!RAW(SYS_rt_sigaction, signo, 0, &a, 8) && a.handler == SIG_IGN)
            ignored |= 1ull << (signo - 1);
    return ignored;
}

/* The kernel's word for a file that is gone by now: proc_pid_exe(5). */
static void deleted_forget(char *path)
{
    static const char word[] = " (deleted)";
    size_t length = strlen(path), at = length < sizeof word ? length : length - (sizeof word - 1);
    if (text_equal(path + at, word) && RAW(SYS_access, path, 0))
        path[at] = 0;
}

/* The record of START, as far as it is there: what the program changes is written down before it runs. */
static struct {
    char program[4096];
    uint64_t stamp; /* of the program */
    uint8_t *end;
} begun;

/* A file that is deleted meanwhile is not lost. */
static void hand_over(void)
{
    struct object_walk walk = {.program = begun.program};
    struct stat file;
    dl_iterate_phdr(object_visit, &walk);
    if (simulated)
        return;
    begun.stamp = walk.program_id_length || RAW(SYS_fstat, loader_program_file(), &file) ? 0 : handed_stamp(&file);
    program_hand_over(begun.program, walk.program_id, walk.program_id_length, begun.stamp);
}

static bool start_record(uint32_t parent, bool same_pid, uint64_t ignored, uint64_t blocked, bool is_linking)
{
    static char directory[4096];
    char *program = begun.program;
    const char *exe = (const char *)auxiliary_get(AT_EXECFN);
    struct rlimit limit;
    struct stat cache;
    text_copy(program, sizeof begun.program, loader_program_path());
    deleted_forget(program);
    if (program_call(SYS_getcwd, (long)directory, sizeof directory, 0, 0) < 0)
        directory[0] = 0;
    RAW(SYS_prlimit64, 0, RLIMIT_STACK, 0, &limit);
    const Elf64_auxv_t *end = auxiliary;
    while ((end++)->a_type != AT_NULL)
        ;
    size_t auxiliary_size = (size_t)((const char *)end - (const char *)auxiliary);
    const size_t cpuid_size = cpuid_answers.count * sizeof *cpuid_answers.leaf;
    size_t bytes = 4096 + cpuid_size + strlen(exe) + strlen(program) + strlen(directory) + strings_size(arguments) +
                   strings_size(shim_environment) + auxiliary_size;
    if (!stream_reserve(bytes))
        return false;
    const int64_t outputs = outputs_told(stream.slot);
    const uint32_t pairs = 26u + (outputs != OUTPUTS_USUAL) + !simulated;
    uint8_t *p = pack_map_header(pack_int(pack_array_header(stream.at, is_linking ? 3 : 2), TRACE_START), pairs);
    p = put_common(p, "exec", parent, same_pid);
    p = put_pair(put_pair(p, "exe", exe), "program", program);
    p = put_pair(put_pair(p, "cwd", directory), "node", environment_get(SPOOL_ENV_NODE));
    p = put_strings(put_strings(p, "argv", arguments), "env", shim_environment);
    p = put_int(p, "stack_limit", (int64_t)limit.rlim_cur);
    p = put_int(p, "linker_cache", simulated || RAW(SYS_stat, "/etc/ld.so.cache", &cache) ? 0 : cache.st_size);
    p = put_int(p, "stack", (int64_t)(uintptr_t)(arguments - 1));
    p = put_bytes(put_text(p, "random"), (const void *)auxiliary_get(AT_RANDOM), 16);
    p = put_bytes(put_text(p, "auxv"), auxiliary, auxiliary_size);
    p = put_bytes(put_text(p, "cpuid"), cpuid_answers.leaf, cpuid_size);
    p = put_int(put_int(p, "ignored", (int64_t)ignored), "blocked", (int64_t)blocked);
    p = put_int(p, "sandbox", sandbox_kind());
    if (outputs != OUTPUTS_USUAL)
        p = put_int(p, "outputs", outputs);
    begun.end = put_pair(p, "gate", "loader");
    return true;
}

/* With the libraries, once they are there, and what ld.so has done (loader/linking.c; NULL: nothing). */
static bool start_complete(const uint8_t *linked, size_t linked_bytes)
{
    struct object_walk walk = {.program = begun.program, .hands_over = !simulated};
    dl_iterate_phdr(object_visit, &walk);
    if (!stream_reserve((size_t)(begun.end - stream.at) + 64 + walk.bytes + linked_bytes))
        return false;
    const uint32_t count = walk.count;
    walk = (struct object_walk){.program = begun.program, .program_stamp = begun.stamp, .p = begun.end, .writes_stamps = true};
    if (!simulated) { /* A simulation is the same on each machine, and its nodes replace no real file. */
        walk.p = pack_array_header(put_text(walk.p, "stamps"), count);
        dl_iterate_phdr(object_visit, &walk);
    }
    walk = (struct object_walk){.program = begun.program, .p = pack_array_header(put_text(walk.p, "objects"), count)};
    dl_iterate_phdr(object_visit, &walk);
    if (linked) {
        walk.p = pack_array_header(walk.p, stream.linked);
        memcpy(walk.p, linked, linked_bytes);
        walk.p += linked_bytes;
    }
    stream_publish(walk.p);
    __atomic_store_n(&stream.slot->state, SPOOL_RUNNING, __ATOMIC_RELEASE);
    return true;
}

bool start_linked(const uint8_t *records, size_t bytes)
{
    return start_complete(records, bytes);
}

uint64_t start_real_now(void)
{
    struct timespec ts;
    vdso_clock(CLOCK_MONOTONIC, &ts);
    return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

void start_slot_init(struct spool_process *slot, uint32_t parent)
{
    slot->parent = parent;
    slot->start = clock_now(CLOCK_MONOTONIC);
    slot->status = -1;
    slot->program_inode = loader_program_inode;
    /* In this order: the recorder takes a number whose process it does not find for one that is over. */
    __atomic_store_n(&slot->reported, start_real_now(), __ATOMIC_RELEASE);
    __atomic_store_n(&slot->pid, (uint32_t)RAW(SYS_getpid), __ATOMIC_RELEASE);
    __atomic_store_n(&slot->pid_namespace, start_pid_namespace(), __ATOMIC_RELEASE);
}

void start_obey_kill(struct spool_process *slot, uint32_t parent)
{
    const struct spool_process *before = &stream.run->process[parent];
    __atomic_thread_fence(__ATOMIC_SEQ_CST);
    const uint32_t marks = __atomic_load_n(&before->killed, __ATOMIC_RELAXED);
    const bool dies_with_node = marks & SPOOL_KILL_NODE && slot->node == before->node;
    if (!dies_with_node && !(marks & SPOOL_KILL_ALL))
        return;

    __atomic_or_fetch(&slot->killed, SPOOL_KILL_SENT, __ATOMIC_SEQ_CST);
    RAW(SYS_kill, RAW(SYS_getpid), SIGKILL);
    RAW(SYS_exit_group, 128 + SIGKILL); /* The first process of a PID namespace ignores its own SIGKILL. */
}

static void chance_restore(const uint8_t *random);

static bool is_drd(void)
{
    struct stat st;
    return !simulated && !RAW(SYS_fstat, loader_program_file(), &st) && st.st_dev == stream.run->tool_device &&
           st.st_ino == stream.run->tool_inode;
}

/* The number that this program has in the run; 0: it is not to be recorded. */
static uint32_t take_number(const char *program, const char *node)
{
    bool is_dismissed = is_drd() || !start_is_wanted(program, node);
    uint32_t number = simulated ? 0 : expected_take(is_dismissed ? SPOOL_DISMISSED : SPOOL_STARTING);
    return is_dismissed ? 0 : number ? number : room_claim_process();
}

static void cpuid_answers_set(const void *leaves, size_t bytes)
{
    const size_t size = bytes < sizeof cpuid_answers.leaf ? bytes : sizeof cpuid_answers.leaf;
    memcpy(cpuid_answers.leaf, leaves, size);
    cpuid_answers.count = (uint32_t)(size / sizeof *cpuid_answers.leaf);
}

static bool start_live(void)
{
    uint64_t blocked = 0;
    const char *node = environment_get(SPOOL_ENV_NODE), *exe = (const char *)auxiliary_get(AT_EXECFN);
    environment_keep();
    if (!environment_kept(SPOOL_ENV_DIR) || !run_map(environment_kept(SPOOL_ENV_DIR)))
        return false;
    if (stream.run->simulated && !simulated_open())
        return false;
    if (simulated) {
        simulated_attach();
        chance_restore((const uint8_t *)simulated_text());
    }
    uint32_t number = take_number(text_base_name(exe), node);
    if (!number)
        return false;
    struct ancestry from = ancestry_find(number);
    stream.run->loader_was_used = 1;
    struct spool_process *slot = &stream.run->process[number];
    start_slot_init(slot, from.parent);
    outputs_inherit(slot, from.parent);
    slot->node = start_claim_node(node);
    slot->reason = node && *node && !slot->node ? SPOOL_REASON_NODES : SPOOL_REASON_NONE;
    if (slot->node && slot->node == from.missed_node) /* what an unrecorded node starts is a helper, and not the node */
        slot->node = 0;
    text_copy(slot->name, sizeof slot->name, text_base_name(exe));
    __atomic_store_n(&slot->state, SPOOL_STARTING, __ATOMIC_RELEASE);
    RAW(SYS_rt_sigprocmask, SIG_BLOCK, 0, &blocked, 8);
    uint64_t ignored = inherited_ignored();
    signals_init(ignored, blocked);
    sandbox_inherited(stream.run->process[from.parent].sandbox);
    slot->sandbox = sandbox_kind();
    shim_world = WORLD_LIVE;
    const bool is_linking = loader_has_linker();
    cpuid_answers_set(stream.run->cpuid.leaf, stream.run->cpuid.count * sizeof *cpuid_answers.leaf);
    if (!stream_live_open(number) || !start_record(from.parent, from.same_pid, ignored, blocked, is_linking))
        return false;
    if (stream.run->has_schedule)
        holds_begin();
    hand_over();
    if (is_linking)
        linking_begin();
    else if (!start_complete(NULL, 0))
        return false;
    if (!simulated)
        self.tid = (uint32_t)RAW(SYS_gettid);
    return true;
}

bool start_forked_live(uint32_t number, uint32_t parent)
{
    struct spool_process *slot = &stream.run->process[number], *before = &stream.run->process[parent];
    if (!number)
        return false;
    start_slot_init(slot, parent);
    slot->node = before->node;
    slot->sandbox = before->sandbox;
    slot->user = before->user;
    memcpy(slot->output, before->output, sizeof slot->output);
    text_copy(slot->name, sizeof slot->name, before->name);
    self.pending = 0;
    expected_forget();
    baton_init();
    if (!stream_live_open(number) || !stream_reserve(4096))
        return false;
    uint8_t *p = pack_map_header(pack_int(pack_array_header(stream.at, 2), TRACE_START), 9);
    stream_publish(put_common(p, "fork", parent, false));
    __atomic_store_n(&slot->state, SPOOL_RUNNING, __ATOMIC_SEQ_CST);
    start_obey_kill(slot, parent);
    tracee_is_wanted = __atomic_load_n(&slot->traced, __ATOMIC_SEQ_CST) == SPOOL_TRACED_SOON;
    if (tracee_is_wanted)
        long_way_set(LONG_WAY_TRACEE);
    return true;
}

static int program_visit(struct dl_phdr_info *info, size_t size, void *go)
{
    (void)size;
    for (int i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *ph = &info->dlpi_phdr[i];
        if (ph->p_type == PT_LOAD && ph->p_offset == 0)
            *(bool *)go = elf_is_go((const uint8_t *)(info->dlpi_addr + ph->p_vaddr), ph->p_filesz);
    }
    return 1; /* the program comes first */
}

static bool program_is_go(void)
{
    bool go = false;
    dl_iterate_phdr(program_visit, &go);
    return go;
}

/* Syscall User Dispatch, tried with nothing to dispatch: the gate is exempt. */
static bool dispatch_available(void)
{
    if (RAW(SYS_prctl, PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, shim_gate_begin, shim_gate_end - shim_gate_begin, NULL))
        return false;
    RAW(SYS_prctl, PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_OFF);
    return true;
}

/* The START record, as far as a replay needs it. */
struct recorded_start {
    uint64_t stack, ignored, blocked;
    uint32_t tid;
    const uint8_t *random; /* 16 bytes */
    const uint8_t *exe;    /* AT_EXECFN */
    size_t exe_length;
    const uint8_t *linked, *linked_end; /* what ld.so did */
};

static bool key_is(const struct unpack *key, const char *name)
{
    return key->type == UNPACK_STR && key->length == strlen(name) && !memcmp(key->data, name, key->length);
}

static void start_read(struct recorded_start *s)
{
    uint8_t *p = trace_take(TRACE_START);
    struct unpack map, key, value;
    p = (uint8_t *)(uintptr_t)unpack_next(p, stream.limit, &map);
    for (uint32_t i = 0; p && i < map.count; i++) {
        uint8_t *after_key = (uint8_t *)(uintptr_t)unpack_next(p, stream.limit, &key);
        p = after_key ? (uint8_t *)(uintptr_t)unpack_skip(after_key, stream.limit) : NULL;
        if (!p)
            break;
        unpack_next(after_key, stream.limit, &value);
        if (key_is(&key, "tid"))
            s->tid = (uint32_t)value.value;
        else if (key_is(&key, "stack"))
            s->stack = (uint64_t)value.value;
        else if (key_is(&key, "ignored"))
            s->ignored = (uint64_t)value.value;
        else if (key_is(&key, "blocked"))
            s->blocked = (uint64_t)value.value;
        else if (key_is(&key, "sandbox"))
            sandbox_inherited((uint32_t)value.value);
        else if (key_is(&key, "outputs"))
            outputs_begin(value.value);
        else if (key_is(&key, "exe") && value.type == UNPACK_STR)
            s->exe = value.data, s->exe_length = value.length;
        else if (key_is(&key, "cpuid") && value.type == UNPACK_BIN)
            cpuid_answers_set(value.data, value.length);
        else if (key_is(&key, "random") && value.length == 16)
            s->random = value.data;
    }
    if (!p)
        trace_failed("the recording is damaged: the start of the process is missing", 0, 0);
    if (trace_elements() > 2) {
        s->linked = unpack_next(p, stream.limit, &value);
        s->linked_end = p = (uint8_t *)(uintptr_t)unpack_skip(p, stream.limit);
    }
    trace_done(p);
}

/* What the kernel decides by chance at exec: make it what it was. libc has not looked yet. */
static void chance_restore(const uint8_t *random)
{
    memcpy((void *)auxiliary_get(AT_RANDOM), random, 16);
}

static bool start_trace(void)
{
    struct recorded_start s = {0};
    if (!stream_trace_open(REPLAY_FD))
        return false;
    RAW(SYS_close, REPLAY_FD);
    shim_world = WORLD_TRACE;
    long_way_set(LONG_WAY_NO_KERNEL);
    outputs_begin(OUTPUTS_USUAL);
    start_read(&s);
    if (s.stack != (uint64_t)(uintptr_t)(arguments - 1) && !stream.file->other_build) /* the name of that build stands on it */
        trace_failed("the stack is not where it was recorded", s.stack, (uint64_t)(uintptr_t)(arguments - 1));
    if (s.random)
        chance_restore(s.random);
    char *exe = (char *)auxiliary_get(AT_EXECFN);
    if (s.exe && strlen(exe) == s.exe_length) /* a script that is gone was started under a name of the same length */
        memcpy(exe, s.exe, s.exe_length);
    self.tid = s.tid;
    signals_init(s.ignored, s.blocked);
    linking_again(s.linked, s.linked_end);
    return true;
}

bool start_forked_trace(uint32_t number)
{
    struct recorded_start s = {0};
    (void)number;
    self.pending = 0;
    baton_init();
    start_read(&s);
    self.tid = s.tid;
    return true;
}

/* A program started as "/proc/self/exe" was started by itself: now that this is that program, do it again. */
static void start_again(struct replay_file *head, char **argv, char **envp)
{
    const uint32_t once = 0;
    RAW(SYS_pwrite64, REPLAY_FD, &once, sizeof once, offsetof(struct replay_file, again));
    RAW(SYS_execve, head->again_path, argv, envp);
    RAW(SYS_exit_group, 126);
}

/* A program cannot do without the gate: its addresses, signals and call sites are ours. And what it starts may be wanted. */
static void start_unkept(void)
{
    if (!stream.run)
        loader_unkept_run();
    uint64_t blocked = 0;
    RAW(SYS_rt_sigprocmask, SIG_BLOCK, 0, &blocked, 8);
    signals_init(inherited_ignored(), blocked);
    shim_world = WORLD_LIVE;
    stream_unkept();
    self.tid = (uint32_t)RAW(SYS_gettid);
    loader_has_go = program_is_go();
    signals_install();
    thread_arm();
}

__attribute__((noinline)) void start_program(char **argv, char **envp)
{
    struct replay_file head;
    char *const *end = envp;
    while (*end)
        end++;
    arguments = argv;
    shim_environment = envp;
    auxiliary = (const Elf64_auxv_t *)(end + 1);
    if (RAW(SYS_pread64, REPLAY_FD, &head, sizeof head, 0) == sizeof head && head.magic == REPLAY_MAGIC && head.again)
        start_again(&head, argv, envp);
    bool replay = RAW(SYS_pread64, REPLAY_FD, &head, sizeof head.magic, 0) == sizeof head.magic && head.magic == REPLAY_MAGIC;
    baton_init();
    const char *gate = environment_get("DRD_GATE");
    seccomp_chosen = (gate && text_equal(gate, "seccomp")) || !dispatch_available();
    if (gate && text_equal(gate, "long"))
        long_way_set(LONG_WAY_CHOSEN);
    if (!(replay ? start_trace() : start_live())) {
        start_unkept();
        return;
    }
    shim_slow = replay ? stream.file->slow : stream.run->slow;
    loader_has_go = program_is_go();
    signals_install();
    cpuid_arm();
    tsc_arm();
    thread_arm();
}

