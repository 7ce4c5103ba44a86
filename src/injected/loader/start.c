/* drd_loader PROGRAM[:SPOOL[#KEPT][%IGNORED,PIDS]] NAME [ARGUMENT...]: maps a program, its interpreter and a stack, and
 * has the gate armed before the program's first instruction. PROGRAM is an open descriptor of the file, a program or a
 * script; SPOOL is the directory of the recording, which no variable tells, KEPT what shim/reach.c keeps, IGNORED the
 * signals that are ignored, PIDS the namespace of its number; NAME is what execve was given; the arguments begin with
 * the program's word for itself. In a replay REPLAY_FD is open as well (trace/spool.h). execve(2), getauxval(3). */
#include "loader/loader.h"

#include <elf.h>
#include <fcntl.h>
#include <linux/prctl.h>
#include <sys/mman.h>

#define SCRIPTS_MOST 5 /* a script whose interpreter is a script: as deep as execve(2) goes */
#define FIRST_LINE 255 /* bytes of a #! line that the kernel keeps */
#define STACK_BEGUN (32 * PAGE)
#define STACK_USED (3 * PAGE) /* by ld.so, before the program begins */

char loader_program[4096];
extern const char loader_stamp[];
const char loader_stamp[] __attribute__((used)) = SPOOL_STAMP; /* drd doctor reads it in the file */
static struct image program, interpreter;
static const char *spool = "";

/* All variables but the LARGE ones, which stand behind. Nearly every page of them is about to be written. */
static char small_end[1] __attribute__((section(".bss.l")));

static void memory_prepare(void)
{
    extern char __bss_start[];
    const uintptr_t from = down((uintptr_t)__bss_start, PAGE);
    RAW(SYS_madvise, from, up((uintptr_t)small_end, PAGE) - from, MADV_POPULATE_WRITE); /* before 5.14: no such thing */
}

static __attribute__((noreturn)) void die(const char *which, const char *why)
{
    char line[4300], *end = line + sizeof line;
    char *at = text_append(text_append(line, end, "drd: "), end, which);
    at = text_append(text_append(text_append(at, end, ": "), end, why), end, "\n");
    RAW(SYS_write, 2, line, at - line);
    for (;;)
        RAW(SYS_exit_group, 127);
}

/* ---- what execve was given ---- */

/* The program's arguments, and room before them for what #! lines add. */
struct words {
    char **first;
    long descriptor;
    const char *name;
};

static long number(const char *text)
{
    long value = 0;
    for (; *text >= '0' && *text <= '9'; text++)
        value = value * 10 + (*text - '0');
    return value;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* The interpreter in a #! line, and all that follows it, as one argument; NULL if nothing does. */
static char *script_line(char *line, char **argument)
{
    char *end = line, *first;
    while (*end && *end != '\n')
        end++;
    while (end > line && is_blank(end[-1]))
        end--;
    *end = 0;
    while (is_blank(*line))
        line++;
    first = line;
    while (*line && !is_blank(*line))
        line++;
    if (*line)
        *line++ = 0;
    while (is_blank(*line))
        line++;
    *argument = *line ? line : NULL;
    return first;
}

/* A script's interpreter takes its place, and the script's name that of the first argument. */
static void scripts_resolve(struct words *w)
{
    static char head[SCRIPTS_MOST][FIRST_LINE + 1];
    const char *script = w->name;
    for (int depth = 0; depth < SCRIPTS_MOST; depth++) {
        char *line = head[depth], *argument;
        long n = RAW(SYS_pread64, w->descriptor, line, FIRST_LINE, 0);
        if (n < 2 || line[0] != '#' || line[1] != '!')
            return;
        line[n] = 0;
        *w->first = (char *)(uintptr_t)script;
        script = script_line(line + 2, &argument);
        if (argument)
            *--w->first = argument;
        *--w->first = (char *)(uintptr_t)script;
        RAW(SYS_close, w->descriptor);
        w->descriptor = RAW(SYS_open, script, O_RDONLY | O_CLOEXEC, 0);
        if (has_failed(w->descriptor))
            die(script, "cannot be opened");
    }
}

/* LeakSanitizer looks at its threads from outside, by a tracer and /proc, which the simulated world has not: there a
 * program checks for leaks only where it is told to. `to` has room for two words more. */
static void leaks_forget(char **env, char **to)
{
    static const char *const name[] = {"ASAN_OPTIONS=", "LSAN_OPTIONS="};
    static const char off[] = "detect_leaks=0";
    static char text[2][4096] LARGE;
    size_t count = 0;
    for (; env[count]; count++)
        to[count] = env[count];
    to[count] = NULL;
    for (int i = 0; i < 2; i++) {
        char **at = to, *end = text[i] + sizeof text[i];
        while (*at && !text_starts(*at, name[i]))
            at++;
        const char *own = *at ? *at + strlen(name[i]) : "";
        if (text_starts(own, off))
            continue;
        char *p = text_append(text_append(text[i], end, name[i]), end, off);
        text_append(text_append(p, end, *own ? ":" : ""), end, own); /* later options count */
        if (!*at) { /* in front: what another run is given of this environment is in the same order again */
            memmove(to + 1, to, (++count) * sizeof *to);
            at = to;
        }
        *at = text[i];
    }
}

static bool is_simulated(char **env)
{
    if (text_equal(spool, MAILBOX_SPOOL_DIR))
        return true;
    while (*env && !text_equal(*env, SPOOL_ENV_DIR "=" MAILBOX_SPOOL_DIR))
        env++;
    return *env;
}

/* ---- the stack ---- */

/* In a replay the program finds the vector of the machine on which it was recorded. */
static const Elf64_auxv_t *recorded_vector(void)
{
    struct unpack record, key, value;
    if (!stream_trace_open(REPLAY_FD))
        return NULL;
    const uint8_t *p = unpack_next(stream.at, stream.limit, &record); /* [TRACE_START, {...}] */
    p = p ? unpack_skip(p, stream.limit) : NULL;
    p = p ? unpack_next(p, stream.limit, &record) : NULL;
    for (uint32_t i = 0; p && i < record.count; i++) {
        p = unpack_next(p, stream.limit, &key);
        const uint8_t *next = p ? unpack_skip(p, stream.limit) : NULL;
        if (next && key.length == 4 && !memcmp(key.data, "auxv", 4) && unpack_next(p, stream.limit, &value))
            return (const Elf64_auxv_t *)value.data;
        p = next;
    }
    return NULL;
}

static char *own_platform(const Elf64_auxv_t *v)
{
    while (v->a_type != AT_NULL && v->a_type != AT_PLATFORM)
        v++;
    return v->a_type == AT_PLATFORM ? (char *)v->a_un.a_val : (char *)(uintptr_t)MACHINE_NAME;
}

static uint64_t own_value(const Elf64_auxv_t *v, uint64_t type)
{
    while (v->a_type != AT_NULL && v->a_type != type)
        v++;
    return v->a_type == type ? v->a_un.a_val : 0;
}

/* Strings are written upwards to the end of the stack, and pointers to them below. */
struct stack {
    char *strings, *end;
    long *words, *at;
    uintptr_t arguments, environment, environment_end;
    Elf64_auxv_t *vector;
};

static long put_string(struct stack *s, const char *text)
{
    char *at = s->strings;
    s->strings = text_append(at, s->end, text) + 1;
    return (long)at;
}

static size_t strings_bytes(char **list, size_t *count)
{
    size_t bytes = 0;
    for (*count = 0; list[*count]; ++*count)
        bytes += strlen(list[*count]) + 1;
    return bytes;
}

static void stack_map(struct stack *s, size_t words, size_t bytes)
{
    s->end = (char *)STACK_END;
    s->strings = (char *)(STACK_END - 16 - bytes);
    s->words = s->at = (long *)down((uintptr_t)s->strings - words * sizeof(long), 16);
    uintptr_t low = down((uintptr_t)s->words, PAGE) - STACK_BEGUN;
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_GROWSDOWN | MAP_STACK |
                MAP_FIXED_NOREPLACE; /* it grows as the kernel's own does */
    const int protection = PROT_READ | PROT_WRITE | (program.executes_stack ? PROT_EXEC : 0);
    if (has_failed(RAW(SYS_mmap, low, STACK_END - low, protection, flags, -1, 0)))
        die(loader_program, "no memory for its stack");
    RAW(SYS_madvise, STACK_END - STACK_USED, STACK_USED, MADV_POPULATE_WRITE);
}

/* What is the machine's stays as it is in `from`; what is the program's is told anew. */
static void vector_build(struct stack *s, const Elf64_auxv_t *from, const Elf64_auxv_t *own, const char *name)
{
    s->vector = (Elf64_auxv_t *)s->at;
    Elf64_auxv_t *to = s->vector;
    for (; from->a_type != AT_NULL; from++) {
        uint64_t value = from->a_un.a_val;
        switch (from->a_type) {
        case AT_SYSINFO_EHDR: value = vdso_copy(own_value(own, AT_SYSINFO_EHDR), (void *)VDSO_PLACE); break;
        case AT_PHDR: value = program.headers; break;
        case AT_PHNUM: value = program.header_count; break;
        case AT_ENTRY: value = program.entry; break;
        case AT_BASE: value = interpreter.base; break;
        case AT_EXECFN: value = (uint64_t)put_string(s, name); break;
        case AT_PLATFORM: value = (uint64_t)put_string(s, own_platform(own)); break;
        case AT_RANDOM:
            value = (uint64_t)(uintptr_t)memcpy(s->strings, (const void *)own_value(own, AT_RANDOM), 16);
            s->strings += 16;
            break;
        }
        if (from->a_type != AT_SYSINFO_EHDR || value) /* without it, clock reads are system calls */
            *to++ = (Elf64_auxv_t){from->a_type, {value}};
    }
    *to++ = (Elf64_auxv_t){AT_NULL, {0}};
    s->at = (long *)to;
}

static void stack_build(struct stack *s, char **argv, char **env, const Elf64_auxv_t *own, const char *name)
{
    size_t argc, envc, entries = 1;
    size_t bytes =
        strings_bytes(argv, &argc) + strings_bytes(env, &envc) + strlen(name) + 1 + strlen(own_platform(own)) + 1 + 16;
    const Elf64_auxv_t *recorded = recorded_vector(), *from = recorded ? recorded : own;
    for (const Elf64_auxv_t *v = from; v->a_type != AT_NULL; v++)
        entries++;
    stack_map(s, argc + envc + 3 + 2 * entries, bytes);
    *s->at++ = (long)argc;
    s->arguments = (uintptr_t)s->strings;
    for (size_t i = 0; i < argc; i++)
        *s->at++ = put_string(s, argv[i]);
    *s->at++ = 0;
    s->environment = (uintptr_t)s->strings;
    for (size_t i = 0; i < envc; i++)
        *s->at++ = put_string(s, env[i]);
    *s->at++ = 0;
    s->environment_end = (uintptr_t)s->strings;
    loader_strings = s->arguments;
    loader_strings_end = s->environment_end;
    vector_build(s, from, own, name);
}

/* What ps, gdb, /proc/self/cmdline and pthread_getattr_np go by. Where the kernel has no PR_SET_MM_MAP, they see the
 * loader. */
static void kernel_tell(const struct stack *s, const char *name)
{
    const struct prctl_mm_map map = {
        .start_code = program.low,
        .end_code = program.high,
        .start_data = program.low,
        .end_data = program.high,
        .start_brk = BREAK_BEGIN,
        .brk = BREAK_BEGIN + 1, /* the loader moves the break itself; what lies there is called [heap] */
        .start_stack = (uint64_t)(uintptr_t)s->words,
        .arg_start = s->arguments,
        .arg_end = s->environment,
        .env_start = s->environment,
        .env_end = s->environment_end,
        .auxv = (void *)s->vector,
        .auxv_size = (uint32_t)((char *)s->at - (char *)s->vector),
        .exe_fd = (uint32_t)-1,
    };
    RAW(SYS_prctl, PR_SET_MM, PR_SET_MM_MAP, &map, sizeof map, 0);
    RAW(SYS_prctl, PR_SET_NAME, text_base_name(name));
}

/* ---- the whole ---- */

/* It stands among the recorded files: a replay must have the same. */
static void own_image_show(void)
{
    static char path[4096];
    extern const Elf64_Ehdr __ehdr_start;
    const struct image own = {.headers = (uintptr_t)&__ehdr_start + __ehdr_start.e_phoff,
                              .header_count = __ehdr_start.e_phnum};
    if (!has_failed(reach_readlink("/proc/self/exe", path, sizeof path - 1)))
        image_show(&own, path);
}

static uint64_t ignored;
static bool has_ignored;

const char *loader_spool(void)
{
    return spool;
}

/* The word stays where the kernel has put it. */
static void spool_take(char *word)
{
    while (*word && *word != ':')
        word++;
    if (!*word)
        return;
    spool = ++word;
    while (*word && *word != '#' && *word != '%')
        word++;
    char *more = word;
    if (*more == '#')
        reach_inherited(number(++more));
    while (*more && *more != '%')
        more++;
    has_ignored = *more;
    while (*more && *++more && *more != ',')
        ignored = ignored << 4 | (uint64_t)(*more <= '9' ? *more - '0' : *more - 'a' + 10);
    if (*more == ',')
        start_pid_namespace_inherited((uint64_t)number(more + 1));
    *word = 0;
}

bool loader_ignored(uint64_t *set)
{
    *set = ignored;
    return has_ignored;
}

/* In a replay it may be below another root. */
static long interpreter_open(void)
{
    static char path[sizeof((struct replay_file *)NULL)->root + sizeof program.interpreter];
    char *end = path + sizeof path;
    uint64_t magic = 0;
    const bool is_replay =
        RAW(SYS_pread64, REPLAY_FD, &magic, sizeof magic, 0) == sizeof magic && magic == REPLAY_MAGIC;
    if (is_replay)
        RAW(SYS_pread64, REPLAY_FD, path, sizeof stream.file->root, offsetof(struct replay_file, root));
    text_append(path + strlen(path), end, program.interpreter);
    return RAW(SYS_open, path, O_RDONLY | O_CLOEXEC, 0);
}

static int program_file;

int loader_program_file(void)
{
    return program_file;
}

static void program_load(struct words *w)
{
    char link[40], *end = link + sizeof link;
    text_append_int(text_append(link, end, "/proc/self/fd/"), end, w->descriptor);
    if (has_failed(reach_readlink(link, loader_program, sizeof loader_program - 1)))
        text_copy(loader_program, sizeof loader_program, w->name);
    const char *why = image_map(w->descriptor, PROGRAM_PLACE, &program);
    if (why)
        die(loader_program, why);
    program_file = w->descriptor;
    text_busy_begin(program_file);
    sites_begin(&program);
    image_show(&program, "");
    own_image_show();
    if (!program.interpreter[0])
        return;
    long fd = interpreter_open();
    why = has_failed(fd) ? "cannot be opened" : image_map(fd, INTERPRETER_PLACE, &interpreter);
    if (why)
        die(program.interpreter, why);
    RAW(SYS_close, fd);
    sites_linker(&interpreter);
    image_show(&interpreter, program.interpreter);
}

static Elf64_auxv_t *entry_find(Elf64_auxv_t *v)
{
    while (v->a_type != AT_NULL && v->a_type != AT_ENTRY)
        v++;
    return v;
}

/* What ld.so leaves on the stack differs from run to run: it looks at the processor's clock. A program that sends
 * memory which it never wrote sends that. Returns where the program begins in truth. */
#define LINKER_DEPTH 32768

/* Pages that it did not use are not made for that. Those that are there in any case are cheaper to clear than to get
 * anew. */
static void stack_forget(uintptr_t stack)
{
    uintptr_t from = stack - LINKER_DEPTH, whole = down(stack, PAGE);
    if (whole > STACK_END - STACK_USED)
        whole = STACK_END - STACK_USED;
    if (!RAW(SYS_madvise, down(from, PAGE), whole - down(from, PAGE), MADV_DONTNEED))
        from = whole;
    memset((void *)from, 0, stack - from);
}

static Elf64_auxv_t *told_entry;

uintptr_t loader_program_begins(uintptr_t stack);
uintptr_t loader_program_begins(uintptr_t stack)
{
    self.depth++;
    stack_forget(stack);
    self.stack_end = stack;
    told_entry->a_un.a_val = program.entry;
    if (stream.is_linking && shim_world == WORLD_LIVE) /* it may compute for long, or for ever, before its first call */
        linking_end();
    self.depth--;
    return program.entry;
}

/* That of musl is its libc as well: where it ends cannot be told. */
bool loader_has_linker(void)
{
    return text_starts(text_base_name(program.interpreter), "ld-linux");
}

/* Linkers keep one copy of a name that is the end of another: "rand" is in "srand". */
static bool names_function(const char *word, size_t length)
{
    static const struct {
        const char *name;
        size_t length;
    } asked[] = {
#define NAME(name) {name, sizeof(name) - 1}
        NAME("drd_shim_mark"), NAME("rand"), NAME("random"), NAME("lrand48"), NAME("mrand48"), NAME("dlsym"),
#undef NAME
    };
    for (size_t i = 0; i < sizeof asked / sizeof *asked; i++) {
        const char *end = length >= asked[i].length ? word + length - asked[i].length : "";
        if (*end == *asked[i].name && text_equal(end, asked[i].name))
            return true;
    }
    return false;
}

static bool starts_with_any(const char *word, const char *const *prefix)
{
    while (*prefix && !text_starts(word, *prefix))
        prefix++;
    return *prefix;
}

/* The names of the program's libraries and symbols, one behind the other. NULL: it has none. */
static const char *dynamic_names(size_t *size)
{
    const char *text = NULL;
    const Elf64_Phdr *ph = (const void *)program.headers;
    for (int i = 0; i < program.header_count; i++)
        for (const Elf64_Dyn *d = (const void *)(program.base + ph[i].p_vaddr); ph[i].p_type == PT_DYNAMIC && d->d_tag;
             d++) {
            if (d->d_tag == DT_STRTAB) /* ld.so may have made it an address */
                text = (const char *)(d->d_un.d_ptr >= program.low ? d->d_un.d_ptr : program.base + d->d_un.d_ptr);
            if (d->d_tag == DT_STRSZ)
                *size = d->d_un.d_val;
        }
    return text;
}

/* A sanitizer must stand before all other libraries. And small programs, of which a run may have thousands, start
 * sooner without. */
bool loader_wants_functions(void)
{
    static const char *const never[] = {"__asan_",  "__tsan_",  "__msan_",  "__lsan_", "__hwasan_",
                                        "libasan.", "libtsan.", "liblsan.", NULL};
    static const char *const plain[] = {"libc.",     "libm.",       "libpthread.", "libdl.",  "librt.",   "libgcc_s.",
                                        "libtinfo.", "libselinux.", "libpcre2-8.", "libacl.", "libattr.", NULL};
    static bool is_known, wants; /* ld.so asks twice */
    size_t size = 0, length;
    const char *text = is_known ? NULL : dynamic_names(&size);
    is_known = true;
    for (const char *word = text; text && word < text + size; word += length + 1) {
        length = strlen(word);
        const bool is_library = *word == 'l' && text_starts(word, "lib") && word[length - 1] != ')';
        const bool is_reserved = word[0] == '_' && word[1] == '_';
        if ((is_library || is_reserved) && starts_with_any(word, never))
            return wants = false;
        if (!wants)
            wants = names_function(word, length) || (is_library && !starts_with_any(word, plain));
    }
    return wants;
}

bool loader_called_by_linker(const struct call *call)
{
    uintptr_t from = call->frame ? frame_pc(call->frame) : site_left();
    return from >= interpreter.low && from < interpreter.high;
}

struct beginning {
    struct words words;
    char **env;
    const Elf64_auxv_t *vector;
};

static void program_begin(void *context)
{
    struct beginning *b = context;
    struct words *w = &b->words;
    struct stack stack = {0};
    program_load(w);
    stack_build(&stack, w->first, b->env, b->vector, w->name);
    kernel_tell(&stack, w->name);
    start_program((char **)stack.words + 1, (char **)stack.words + 2 + *stack.words);
    RAW(SYS_close, program_file);
    told_entry = entry_find(stack.vector);
    if (interpreter.entry)
        told_entry->a_un.a_val = (uint64_t)(uintptr_t)program_begins;
    program_enter(stack.words, interpreter.entry ? interpreter.entry : program.entry);
}

void loader_main(long *sp)
{
    memory_prepare();
    loader_first_stack = (uintptr_t)sp;
    long argc = *sp;
    char **argv = (char **)sp + 1, **env = argv + argc + 1, **end = env;
    while (*end)
        end++;
    if (!argc || !text_equal(argv[0], "drd_loader")) { /* by a program that wanted itself */
        RAW(SYS_fcntl, EXECUTABLE_FD, F_SETFD, FD_CLOEXEC);
        RAW(SYS_execveat, EXECUTABLE_FD, "", argv, env, AT_EMPTY_PATH);
    }
    if (argc < 3)
        die("drd_loader", "this program is internal to DRD; use drd record");
    char *room[2 * SCRIPTS_MOST + argc], **first = room + 2 * SCRIPTS_MOST;
    struct words w = {.first = first, .descriptor = number(argv[1]), .name = argv[2]};
    spool_take(argv[1]);
    memcpy(first, argv + 3, (size_t)(argc - 2) * sizeof *argv);
    if (argc == 3)
        first[0] = (char *)(uintptr_t)"", first[1] = NULL;
    scripts_resolve(&w);
    char *words[end - env + 3];
    if (is_simulated(env)) {
        leaks_forget(env, words);
        env = words;
    }

    struct slot *slot = slot_new();
    struct beginning begins = {w, env, (const Elf64_auxv_t *)(end + 1)};
    loader_thread_begin(slot);
    loader_run(slot, program_begin, &begins);
    __builtin_unreachable();
}
