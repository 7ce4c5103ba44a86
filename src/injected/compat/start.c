/* Runs of the first format of START were recorded by a shim that LD_PRELOAD brought into the process. This library is
 * that shim once more, for replays alone: the program finds the same functions, frames and sizes under it, whatever
 * became of DRD's own since. It is loaded as the first constructor of all (-z initfirst), before libc is initialised:
 * no getenv, no stdio; the environment is what the kernel put on the stack. */
#include "compat/shim.h"

#include <elf.h>
#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>

extern int dl_iterate_phdr(int (*)(struct dl_phdr_info *, size_t, void *), void *) __attribute__((weak));
extern const Elf64_Ehdr __ehdr_start __attribute__((visibility("hidden")));

#define SCRUB_START 32768

char *const *shim_environment;
static char *const *arguments;
static const Elf64_auxv_t *auxiliary;

static const char *environment_get(const char *name)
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

/* ---- the simulated world in which the process goes on (follow.c) ---- */

bool start_follow(void)
{
    long fd = RAW(SYS_open, MAILBOX_SPOOL_DIR "/run", O_RDWR | O_CLOEXEC, 0);
    if (fd < 0)
        return false;
    long at = RAW(SYS_mmap, RUN_BASE, sizeof(struct spool_run), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
    RAW(SYS_close, fd);
    stream.run = RUN_BASE;
    return at == (long)RUN_BASE && stream.run->magic == SPOOL_MAGIC && stream.run->abi == SPOOL_ABI &&
           !stream.run->stopped && simulated_open();
}

uint32_t start_claim_process(void)
{
    uint32_t number = __atomic_fetch_add(&stream.run->next_process, 1, __ATOMIC_SEQ_CST);
    return number < SPOOL_PROCESSES ? number : 0;
}

static uint8_t *put_int(uint8_t *p, const char *key, int64_t value)
{
    return pack_int(put_text(p, key), value);
}

static uint64_t clock_now(int clock)
{
    struct timespec ts;
    simulated_clock(clock, &ts);
    return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

/* The facts that every START holds, 9 pairs. */
static uint8_t *put_start(uint8_t *p, uint32_t parent)
{
    p = put_int(put_text(put_text(p, "how"), "fork"), "parent", parent);
    p = put_text(p, "same_pid");
    *p++ = 0xc2; /* false */
    p = put_int(p, "pid", program_call(SYS_getpid, 0, 0, 0, 0));
    p = put_int(p, "ppid", program_call(SYS_getppid, 0, 0, 0, 0));
    p = put_int(p, "tid", program_call(SYS_gettid, 0, 0, 0, 0));
    p = put_int(p, "monotonic", (int64_t)clock_now(CLOCK_MONOTONIC));
    p = put_int(p, "realtime", (int64_t)clock_now(CLOCK_REALTIME));
    return put_int(p, "format", TRACE_FORMAT_VERSION);
}

/* The recorder, which is of today, knows a process by these. */
static void slot_init(struct spool_process *slot, const struct spool_process *parent, uint32_t number)
{
    struct stat st;
    struct timespec now;
    slot->parent = number;
    slot->start = clock_now(CLOCK_MONOTONIC);
    slot->status = -1;
    slot->node = parent->node;
    text_copy(slot->name, sizeof slot->name, parent->name);
    RAW(SYS_clock_gettime, CLOCK_MONOTONIC, &now);
    __atomic_store_n(&slot->reported, (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec, __ATOMIC_RELEASE);
    __atomic_store_n(&slot->pid, (uint32_t)RAW(SYS_getpid), __ATOMIC_RELEASE);
    uint64_t space = RAW(SYS_stat, "/proc/self/ns/pid", &st) ? 0 : st.st_ino;
    __atomic_store_n(&slot->pid_namespace, space, __ATOMIC_RELEASE);
}

void start_forked_live(uint32_t number, uint32_t parent)
{
    struct spool_process *slot = &stream.run->process[number];
    slot_init(slot, &stream.run->process[parent], parent);
    self.pending = 0;
    turns_init();
    stream_live_open(number);
    stream_reserve(4096);
    stream_publish(put_start(pack_map_header(pack_int(pack_array_header(stream.at, 2), TRACE_START), 9), parent));
    stream.time = clock_now(CLOCK_MONOTONIC);
    __atomic_store_n(&slot->state, SPOOL_RUNNING, __ATOMIC_RELEASE);
}

/* ---- the program as it was recorded ---- */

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
    if (dl_iterate_phdr)
        dl_iterate_phdr(program_visit, &go);
    return go;
}

/* The START record, as far as a replay needs it. */
struct recorded_start {
    uint64_t stack, ignored, blocked;
    uint32_t tid;
    const uint8_t *random; /* 16 bytes */
    const uint8_t *exe;    /* AT_EXECFN */
    size_t exe_length;
};

static bool key_is(const struct unpack *key, const char *name)
{
    return key->type == UNPACK_STR && key->length == strlen(name) && !memcmp(key->data, name, key->length);
}

/* The library goes by another name than the shim did, of the same length (replay/compat.c). The program finds the old
 * one: in its environment, and where it asks for the names of its libraries. */
static void name_restore(const uint8_t *list)
{
    static const char variable[] = "LD_PRELOAD=";
    struct unpack all, word;
    char *here = (char *)(uintptr_t)environment_get("LD_PRELOAD");
    const uint8_t *p = unpack_next(list, stream.limit, &all);
    for (uint32_t i = 0; p && here && i < all.count; i++) {
        p = unpack_next(p, stream.limit, &word);
        size_t before = sizeof variable - 1;
        if (p && word.length == before + strlen(here) && !memcmp(word.data, variable, before))
            memcpy(here, word.data + before, word.length - before);
    }
}

/* Where each library was. */
struct object_check {
    const uint8_t *at; /* [[path, base, build-id]...] */
    uint32_t left;
    uint64_t expected, got; /* of the first that is elsewhere; else equal */
};

static int object_compare(struct dl_phdr_info *info, size_t size, void *context)
{
    struct object_check *c = context;
    struct unpack entry, path, base;
    (void)size;
    if (text_starts(text_base_name(info->dlpi_name), "linux-vdso") || !c->left--)
        return 0;
    const uint8_t *p =
        unpack_next(unpack_next(unpack_next(c->at, stream.limit, &entry), stream.limit, &path), stream.limit, &base);
    if (!p)
        return 1;
    if (info->dlpi_addr == (uintptr_t)&__ehdr_start && path.length == strlen(info->dlpi_name))
        memcpy((char *)(uintptr_t)info->dlpi_name, path.data, path.length);
    c->at = unpack_skip(p, stream.limit);
    c->expected = (uint64_t)base.value;
    c->got = info->dlpi_addr;
    return c->expected != c->got;
}

static void objects_check(const uint8_t *list)
{
    struct object_check c = {0};
    struct unpack all;
    c.at = unpack_next(list, stream.limit, &all);
    c.left = all.count;
    if (!dl_iterate_phdr || !c.at || stream.file->other_build)
        return;
    dl_iterate_phdr(object_compare, &c);
    if (c.expected != c.got)
        trace_failed("a library is not where it was recorded", c.expected, c.got);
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
        else if (key_is(&key, "gate"))
            seccomp_chosen = value.length == strlen("seccomp");
        else if (key_is(&key, "exe") && value.type == UNPACK_STR)
            s->exe = value.data, s->exe_length = value.length;
        else if (key_is(&key, "random") && value.length == 16)
            s->random = value.data;
        else if (key_is(&key, "env"))
            name_restore(after_key);
        else if (key_is(&key, "objects"))
            objects_check(after_key);
    }
    if (!p)
        trace_failed("the stream does not start with facts about the process", 0, 0);
    trace_done(p);
}

/* glibc keeps the thread's number in the thread control block, where mutexes copy it from (struct pthread,
 * nptl/descr.h). Where, is found by looking. */
static unsigned thread_id_offset; /* in words; 0: not found */

static void thread_id_find(void)
{
    uint32_t real = (uint32_t)RAW(SYS_gettid), *words = thread_pointer();
    for (unsigned i = 0x200 / 4; i < 0x400 / 4 && !thread_id_offset; i++)
        if (words[i] == real)
            thread_id_offset = i;
}

static void thread_number_patch(uint32_t recorded)
{
    if (thread_id_offset)
        ((uint32_t *)thread_pointer())[thread_id_offset] = recorded;
}

/* What the kernel decides by chance at exec: make it what it was. The stack guard counts from here on; no function that
 * is still running has put the old one on the stack (the loader's constructors calls have none, checked for
 * glibc 2.36). */
static void chance_restore(const uint8_t *random)
{
    uint64_t words[2];
    memcpy((void *)auxiliary_get(AT_RANDOM), random, 16);
    memcpy(words, random, 16);
    thread_guards_set(words[0] & ~0xffull, words[1]);
}

static bool start_trace(void)
{
    struct recorded_start s = {0};
    if (!stream_trace_open(REPLAY_FD))
        return false;
    RAW(SYS_close, REPLAY_FD);
    shim_world = WORLD_TRACE;
    start_read(&s);
    if (s.stack != (uint64_t)(uintptr_t)(arguments - 1) &&
        !stream.file->other_build) /* the name of that build stands on it */
        trace_failed("the stack is not where it was recorded", s.stack, (uint64_t)(uintptr_t)(arguments - 1));
    if (s.random)
        chance_restore(s.random);
    char *exe = (char *)auxiliary_get(AT_EXECFN);
    if (s.exe && strlen(exe) == s.exe_length) /* a script that is gone was started under a name of the same length */
        memcpy(exe, s.exe, s.exe_length);
    thread_number_patch(s.tid);
    self.tid = s.tid;
    signals_init(s.ignored);
    uint64_t blocked = s.blocked & ~(1ull << (SIGTRAP - 1));
    RAW(SYS_rt_sigprocmask, SIG_SETMASK, &blocked, 0, 8);
    return true;
}

void start_forked_trace(void)
{
    struct recorded_start s = {0};
    self.pending = 0;
    turns_init();
    start_read(&s);
    self.tid = s.tid;
}

/* A program started as "/proc/self/exe" was started by itself: now that this is that program, do it again. */
static void start_again(struct replay_file *head, char **argv, char **envp)
{
    const uint32_t once = 0;
    RAW(SYS_pwrite64, REPLAY_FD, &once, sizeof once, offsetof(struct replay_file, again));
    RAW(SYS_execve, head->again_path, argv, envp);
    RAW(SYS_exit_group, 126);
}

/* Where does the kernel put this library? That is all that was asked. */
static void measure(void)
{
    const uint64_t at = (uintptr_t)&__ehdr_start;
    RAW(SYS_pwrite64, REPLAY_FD, &at, sizeof at, offsetof(struct replay_file, library_at));
    RAW(SYS_exit_group, 0);
}

static __attribute__((noinline)) void start_program(char **argv, char **envp)
{
    struct replay_file head;
    char *const *end = envp;
    while (*end)
        end++;
    arguments = argv;
    shim_environment = envp;
    auxiliary = (const Elf64_auxv_t *)(end + 1);
    if (RAW(SYS_pread64, REPLAY_FD, &head, sizeof head, 0) != sizeof head || head.magic != REPLAY_MAGIC)
        return; /* no replay: the library does nothing */
    if (head.library_at == REPLAY_MEASURE)
        measure();
    if (head.again)
        start_again(&head, argv, envp);
    RAW(SYS_mmap, tables, sizeof *tables, PROT_READ | PROT_WRITE,
        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1, 0);
    vdso_take();
    turns_init();
    thread_id_find();
    if (!start_trace()) {
        shim_world = WORLD_OFF;
        return;
    }
    signals_install(program_is_go());
    tsc_arm();
    if (thread_id_offset) { /* the end of the first thread is ours to tell as well, see threads.c */
        self.clear_tid = (uint32_t *)thread_pointer() + thread_id_offset;
        RAW(SYS_set_tid_address, 0);
    }
    thread_arm();
}

/* Its frame is the same in every world; what lies below is wiped. */
__attribute__((constructor)) static void start(int argc, char **argv, char **envp)
{
    (void)argc;
    start_program(argv, envp);
    shim_scrub(SCRUB_START);
}
