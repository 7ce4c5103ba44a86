/* The frames of a stopped process by libdw: elfutils/libdwfl.h says what each call does, eu-stack(1) does the same. */
#include <dwarf.h>
#include <elfutils/libdwfl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "program/cxx.h"
#include "program/rust.h"
#include "program/scopes.h"
#include "replay/hotspot.h"
#include "replay/stack.h"
#include "util/alloc.h"
#include "util/cxx_library.h"
#include "util/text.h"

#define PLACES_MOST 512 /* of a deeper stack the rest is left out */
#define START_BYTES 64  /* no _start is longer */
#define NULL_PAGES 65536 /* bytes from address 0 on that are never mapped: proc(5), mmap_min_addr */
/* In DWARF's order. The program counter stands behind those that libdw is given, or is the last of them. */
#ifdef __aarch64__
enum { FRAME_POINTER = 29, LINK = 30, STACK_POINTER = 31, PROGRAM_COUNTER = 32, REGISTERS = 32 };
#else
enum { FRAME_POINTER = 6, STACK_POINTER = 7, PROGRAM_COUNTER = 16, REGISTERS = 17 };
#endif

/* A place in the code: where a function goes on when what it called returns, or, if `here`, where it is. */
struct place {
    Dwfl_Module *module;
    uint64_t pc;
    bool here;
};

struct unwind {
    struct stack *stack;
    const struct stack_process *process;
    Dwfl *dwfl;
    Dwfl_Module *go_module; /* NULL: none is a Go program */
    struct go_program *go;
    struct place place[PLACES_MOST];
    size_t places;
    bool lost; /* it went on where no file is known to be */
};

/* ---- the process, as libdw asks for it ---- */

static pid_t next_thread(Dwfl *dwfl, void *argument, void **thread)
{
    (void)dwfl;
    if (*thread)
        return 0;
    *thread = argument;
    return (pid_t)((struct unwind *)argument)->process->file->pid;
}

static bool get_thread(Dwfl *dwfl, pid_t tid, void *argument, void **thread)
{
    (void)dwfl, (void)tid;
    *thread = argument;
    return true;
}

static bool memory_read(Dwfl *dwfl, Dwarf_Addr address, Dwarf_Word *word, void *argument)
{
    (void)dwfl;
    return stack_read(((struct unwind *)argument)->process, address, word, sizeof *word);
}

/* A pointer to a function was NULL: the place goes back into the call, not behind it. */
static void leave_null(const struct stack_process *process, Dwarf_Word word[])
{
#ifdef __aarch64__
    (void)process;
    word[PROGRAM_COUNTER] = word[LINK] - 1;
#else
    uint64_t caller;
    if (!stack_read(process, word[STACK_POINTER], &caller, sizeof caller))
        return;
    word[PROGRAM_COUNTER] = caller - 1;
    word[STACK_POINTER] += sizeof caller;
#endif
}

/* What the shim does not know of it need not keep, and no caller's frame depends on it. */
static void first_registers(const struct stack_process *process, Dwarf_Word word[REPLAY_REGISTERS])
{
    for (int i = 0; i < REPLAY_REGISTERS; i++)
        word[i] = process->file->registers[i];
    if (word[PROGRAM_COUNTER] < NULL_PAGES)
        leave_null(process, word);
}

static bool set_registers(Dwfl_Thread *thread, void *argument)
{
    Dwarf_Word word[REPLAY_REGISTERS];
    first_registers(((struct unwind *)argument)->process, word);
    if (!dwfl_thread_state_registers(thread, 0, REGISTERS, word))
        return false;
    dwfl_thread_state_register_pc(thread, word[PROGRAM_COUNTER]);
    return true;
}

static const Dwfl_Thread_Callbacks thread_callbacks = {
    .next_thread = next_thread, .get_thread = get_thread, .memory_read = memory_read, .set_initial_registers = set_registers,
};

static Dwfl *modules_open(const struct stack *s)
{
    static char path[8192], *path_pointer = path;
    static const Dwfl_Callbacks callbacks = {
        .find_elf = dwfl_build_id_find_elf, .find_debuginfo = dwfl_standard_find_debuginfo,
        .section_address = dwfl_offline_section_address, .debuginfo_path = &path_pointer,
    };
    if (s->root)
        snprintf(path, sizeof path, ":.debug:%.3000s%s:%.4000s", s->root, BUILD_ID_DEBUG, build_id_debug_directory());
    else
        snprintf(path, sizeof path, ":.debug:%.4000s", build_id_debug_directory());
    setenv("DEBUGINFOD_TIMEOUT", "3", 0); /* s; where somebody set DEBUGINFOD_URLS, libdw asks for every file: debuginfod(7) */
    setenv("DEBUGINFOD_MAXTIME", "5", 0);
    Dwfl *dwfl = dwfl_begin(&callbacks);
    if (!dwfl)
        return NULL;
    dwfl_report_begin(dwfl);
    for (size_t i = 0; i < s->objects; i++) {
        struct stack_object *o = &s->object[i];
        Dwfl_Module *m = dwfl_report_elf(dwfl, o->path, o->file, -1, o->base, true);
        void **mine;
        char symbols[4096];
        /* libdw searches the same places, but does not note them. */
        build_id_debug_file_of(o->path, o->file, &o->id, symbols, sizeof symbols);
        if (m && dwfl_module_info(m, &mine, NULL, NULL, NULL, NULL, NULL, NULL))
            *mine = o;
    }
    dwfl_report_end(dwfl, NULL, NULL);
    return dwfl;
}

/* libdw finds the way to the first frame of Go, and no further. */
static bool see_go(struct unwind *u, Dwfl_Frame *frame, const struct place *first)
{
    struct go_place at = { .pc = first->pc, .here = first->here };
    struct go_scope scope;
    if (first->module != u->go_module || !go_scope(u->go, at.pc - !at.here, &scope) ||
        dwfl_frame_reg(frame, STACK_POINTER, &at.stack) != 0 || dwfl_frame_reg(frame, FRAME_POINTER, &at.base) != 0)
        return false;
#ifdef __aarch64__
    dwfl_frame_reg(frame, LINK, &at.link);
#endif
    do
        u->place[u->places++] = (struct place){ first->module, at.pc, at.here };
    while (u->places < PLACES_MOST && go_caller(u->go, u->process->memory, &at));
    return true;
}

static int see_frame(Dwfl_Frame *frame, void *argument)
{
    struct unwind *u = argument;
    Dwarf_Addr pc;
    bool here;
    if (u->places == PLACES_MOST || !dwfl_frame_pc(frame, &pc, &here))
        return DWARF_CB_ABORT;
    Dwfl_Module *module = dwfl_addrmodule(u->dwfl, pc - !here);
    u->lost = !module && pc;
    if (!module)
        return DWARF_CB_ABORT;
    const struct place place = { module, pc, here };
    if (see_go(u, frame, &place))
        return DWARF_CB_ABORT;
    u->place[u->places++] = place;
    return DWARF_CB_OK;
}

/* ---- what is shown ---- */

static const struct stack_object *object_of(Dwfl_Module *module)
{
    void **mine = NULL;
    dwfl_module_info(module, &mine, NULL, NULL, NULL, NULL, NULL, NULL);
    return mine ? *mine : NULL;
}

static bool is_libc(const struct stack_object *object)
{
    static const char *const names[] = { "libc.so.", "ld-linux", "libpthread.so.", "librt.so.", "libc-2", NULL };
    const char *name = text_base_name(object->path);
    return text_starts_any(name, names);
}

static bool is_shim(const struct stack_object *object)
{
    const char *name = text_base_name(object->path);
    return !strncmp(name, "libdrd_", strlen("libdrd_")) || !strcmp(name, "drd_loader");
}

/* Take out the shim, in the middle of which it stands, unless it computes. Where to begin: below libc, which only hands the call on. If all is
 * libc's, that is what there is. */
static size_t places_select(struct unwind *u)
{
    Dwfl_Module *shim = u->places && is_shim(object_of(u->place[0].module)) ? u->place[0].module : NULL;
    size_t kept = 0, first = 0;
    for (size_t i = 0; i < u->places; i++)
        if (u->place[i].module != shim)
            u->place[kept++] = u->place[i];
    u->places = kept;
    while (first < kept && is_libc(object_of(u->place[first].module)))
        first++;
    return first < kept ? first : 0;
}

/* A stripped program does not name it, but says where it is. */
static bool is_start(const struct place *place)
{
    GElf_Addr bias;
    GElf_Ehdr header;
    Elf *elf = dwfl_module_getelf(place->module, &bias);
    return elf && gelf_getehdr(elf, &header) && header.e_entry && place->pc - bias - header.e_entry < START_BYTES;
}

/* libc below main is not shown (frames_trim), and its DWARF, where somebody has it installed, takes longer to unpack than all else. */
static void places_trim(struct unwind *u, size_t first)
{
    size_t end = u->places;
    if (first >= end || is_libc(object_of(u->place[first].module)))
        return;
    if (end - first > 2 && is_start(&u->place[end - 1]))
        end--;
    if (!is_libc(object_of(u->place[end - 1].module)))
        return;
    while (is_libc(object_of(u->place[end - 1].module)))
        end--;
    u->places = end;
}

static struct replay_frame *frame_add(struct stack *s, const struct place *place, const char *function)
{
    if (s->frames == FRAMES_MAX)
        return NULL;
    const struct stack_object *o = object_of(place->module);
    struct stack_frame *f = &s->frame[s->frames++];
    *f = (struct stack_frame){ .object = o, .frame = { .offset = place->pc - o->base } };
    snprintf(f->frame.function, sizeof f->frame.function, "%s", function ? function : "");
    snprintf(f->frame.object, sizeof f->frame.object, "%s", text_base_name(o->path));
    return &f->frame;
}

static void set_line(struct replay_frame *f, const char *file, int line)
{
    if (!f || !file || line <= 0)
        return;
    snprintf(f->file, sizeof f->file, "%s", file);
    f->line = (unsigned)line;
}

/* The compilation unit; units without an entry in .debug_aranges (clang writes none) are asked one by one. */
static Dwarf_Die *unit_at(Dwfl_Module *module, Dwarf_Addr address, Dwarf_Addr *bias)
{
    Dwarf_Die *unit = dwfl_module_addrdie(module, address, bias);
    if (unit)
        return unit;
    while ((unit = dwfl_module_nextcu(module, unit, bias)))
        if (dwarf_haspc(unit, address - *bias) > 0)
            return unit;
    return NULL;
}

/* The line where only lines are known, and not what was put inline there: the last one of the program's own up to the address. */
static void line_here(struct replay_frame *f, const struct place *place)
{
    Dwarf_Addr at, bias = 0, address = place->pc - !place->here;
    Dwarf_Die *unit = unit_at(place->module, address, &bias);
    Dwarf_Line *exact = unit ? dwarf_getsrc_die(unit, address - bias) : NULL;
    Dwarf_Lines *lines;
    size_t count;
    if (!exact || dwarf_getsrclines(unit, &lines, &count))
        return;
    const char *last = NULL;
    bool is_own = false;
    for (size_t i = 0; i < count; i++) { /* by their addresses */
        int number;
        Dwarf_Line *line = dwarf_onesrcline(lines, i);
        if (dwarf_lineaddr(line, &at) || at > address - bias)
            break;
        const char *file = dwarf_linesrc(line, NULL, NULL);
        if (file != last) {
            is_own = file && !path_is_of_marks(file) && unit_owner(scopes_directory(unit), file, NULL) != CODE_RUNTIME;
            last = file;
        }
        if (is_own && !dwarf_lineno(line, &number))
            set_line(f, file, number);
    }
}

/* Where the function was called that the compiler put inline here. */
static void line_of_call(struct replay_frame *f, Dwarf_Die *unit, Dwarf_Die *inlined)
{
    Dwarf_Attribute attribute;
    Dwarf_Word file, line;
    Dwarf_Files *files;
    size_t count;
    Dwarf_Die body;
    if (!scopes_body(unit, &body) || dwarf_formudata(dwarf_attr(inlined, DW_AT_call_file, &attribute), &file) ||
        dwarf_formudata(dwarf_attr(inlined, DW_AT_call_line, &attribute), &line) ||
        dwarf_getsrcfiles(&body, &files, &count) || file >= count)
        return;
    set_line(f, dwarf_filesrc(files, file, NULL, NULL), (int)line);
}

static void line_in_unit(struct replay_frame *f, Dwarf_Die *unit, Dwarf_Addr address)
{
    Dwarf_Line *line = dwarf_getsrc_die(unit, address);
    int number = 0;
    if (line && !dwarf_lineno(line, &number))
        set_line(f, dwarf_linesrc(line, NULL, NULL), number);
}

/* Functions put inline into each other, innermost first, down to the one that has the frame. */
static bool add_by_scopes(struct stack *s, const struct place *place)
{
    Dwarf_Addr bias = 0, address = place->pc - !place->here;
    Dwarf_Die function[FRAMES_MAX], *unit = unit_at(place->module, address, &bias);
    size_t count = unit ? scopes_find(unit, address - bias, function, FRAMES_MAX) : 0;
    for (size_t i = 0; i < count; i++) {
        char name[sizeof s->frame->frame.function];
        struct replay_frame *f = frame_add(s, place, scopes_name(unit, &function[i], name, sizeof name));
        if (i)
            line_of_call(f, unit, &function[i - 1]);
        else
            line_in_unit(f, unit, address - bias);
    }
    return count > 0;
}

/* Functions that the compiler made, to call a method in another way, are left out, as Go's own traces do. */
static bool add_by_go(const struct unwind *u, const struct place *place)
{
    struct go_scope scope;
    bool more = place->module == u->go_module && go_scope(u->go, place->pc - !place->here, &scope), is_go = more;
    for (int i = 0; more && i < FRAMES_MAX; i++) {
        if (!scope.file || strcmp(scope.file, "<autogenerated>"))
            set_line(frame_add(u->stack, place, scope.function), scope.file, (int)scope.line);
        more = scope.caller && go_scope(u->go, scope.caller, &scope);
    }
    return is_go;
}

/* The nearest symbol below an address may be that of another function: it has to reach so far. */
static void add_by_symbol(struct stack *s, const struct place *place)
{
    GElf_Sym symbol;
    GElf_Off inside;
    const char *name = dwfl_module_addrinfo(place->module, place->pc - !place->here, &inside, &symbol, NULL, NULL, NULL);
    bool holds = name && (symbol.st_size ? inside < symbol.st_size : !inside);
    char readable[sizeof s->frame->frame.function];
    if (holds && (rust_name(name, readable, sizeof readable) || cxx_name(name, readable, sizeof readable)))
        name = readable;
    line_here(frame_add(s, place, holds ? name : is_start(place) ? "_start" : ""), place);
}

static bool is_mark(const struct replay_frame *f)
{
    if (!*f->file)
        return !strncmp(f->function, "drd_", 4) || strstr(f->function, "drd::mark");
    return path_is_of_marks(f->file);
}

/* How many frames are those of a mark, and of what it calls: it never calls the program. With cgo Go calls drd_term as main._Cfunc_drd_term,
 * with some frames between. */
static size_t marks_count(const struct stack *s)
{
    size_t marks = 0;
    for (size_t i = 0; i + 1 < s->frames; i++) {
        bool is_cgo = strstr(s->frame[i].frame.function, "._Cfunc_drd_");
        if (is_cgo || is_mark(&s->frame[i].frame))
            marks = i + 1;
    }
    return marks;
}

/* What called main, or the function of a thread. */
static bool is_below_main(const struct stack_frame *f)
{
    return is_libc(f->object) || !strcmp(f->frame.function, "_start") || !strncmp(f->frame.function, "__libc_start_", 13) ||
           !strcmp(f->frame.function, "runtime.main") || !strcmp(f->frame.function, "runtime.goexit");
}

static int distance_from_program(const struct stack_frame *f)
{
    return f->carries ? 2 : f->owner == CODE_RUNTIME;
}

/* How many frames stand before the one that matters: the first of the program; where there is none, of what comes next to it. */
static size_t carrying(const struct stack *s)
{
    size_t first = 0;
    for (size_t i = 1; i < s->frames; i++)
        if (distance_from_program(&s->frame[i]) < distance_from_program(&s->frame[first]))
            first = i;
    return first;
}

static void frames_drop(struct stack *s, size_t count)
{
    s->frames -= count;
    memmove(s->frame, s->frame + count, s->frames * sizeof *s->frame);
}

/* Rust's own backtraces end there, too. */
static void rust_trim(struct stack *s)
{
    for (size_t i = 1; i < s->frames; i++)
        if (rust_is_start(s->frame[i].frame.function)) {
            for (s->frames = i; s->frames > 1 && s->frame[s->frames - 1].carries; s->frames--) {
            }
            break;
        }
}

static void frames_trim(struct stack *s)
{
    rust_trim(s);
    frames_drop(s, marks_count(s));
    frames_drop(s, carrying(s));
    while (s->frames > 1 && !is_libc(s->frame[0].object) && is_below_main(&s->frame[s->frames - 1]))
        s->frames--;
}

/* ---- Go ---- */

static int see_go_module(Dwfl_Module *module, void **mine, const char *name, Dwarf_Addr start, void *argument)
{
    struct unwind *u = argument;
    const struct stack_object *o = *mine;
    (void)name, (void)start;
    u->go = o ? go_open(o->file, o->base) : NULL;
    if (!u->go)
        return DWARF_CB_OK;
    u->go_module = module;
    return DWARF_CB_ABORT;
}

/* ---- Python and Java ---- */

struct wanted_symbol {
    const char *name; /* NULL ends a list */
    uint64_t *address;
};

static void find_symbols(Dwfl_Module *module, const struct wanted_symbol *wanted)
{
    GElf_Sym symbol;
    GElf_Addr address;
    int count = dwfl_module_getsymtab(module);
    for (int i = 1; i < count; i++) {
        const char *name = dwfl_module_getsym_info(module, i, &symbol, &address, NULL, NULL, NULL);
        for (size_t k = 0; name && symbol.st_shndx != SHN_UNDEF && wanted[k].name; k++)
            if (!strcmp(name, wanted[k].name))
                *wanted[k].address = address;
    }
}

static int see_module(Dwfl_Module *module, void **mine, const char *name, Dwarf_Addr start, void *argument)
{
    struct stack_python *python = argument;
    (void)mine, (void)start;
    name = text_base_name(name);
    if (strncmp(name, "python", 6) && strncmp(name, "libpython", 9))
        return DWARF_CB_OK;
    const struct wanted_symbol wanted[] = {
        { "_PyRuntime", &python->runtime }, { "Py_Version", &python->version }, { "PyCode_Type", &python->code_type },
        { "PyUnicode_Type", &python->unicode_type }, { "PyBytes_Type", &python->bytes_type }, { NULL, NULL },
    };
    find_symbols(module, wanted);
    if (!python->runtime)
        return DWARF_CB_OK;
    python->object = name;
    return DWARF_CB_ABORT;
}

static int see_jvm_module(Dwfl_Module *module, void **mine, const char *name, Dwarf_Addr start, void *argument)
{
    struct stack *s = argument;
    (void)mine, (void)start;
    if (strcmp(text_base_name(name), "libjvm.so"))
        return DWARF_CB_OK;
    const struct wanted_symbol wanted[] = { { HOTSPOT_FIELDS, &s->java_fields }, { HOTSPOT_TYPES, &s->java_types }, { NULL, NULL } };
    find_symbols(module, wanted);
    return DWARF_CB_ABORT;
}

/* ---- all of it ---- */

static void unwind_end(struct unwind *u)
{
    go_close(u->go);
    u->go = NULL;
    u->go_module = NULL;
    if (u->dwfl)
        dwfl_end(u->dwfl);
    u->dwfl = NULL;
}

static void unwind_pass(struct unwind *u)
{
    u->places = 0;
    u->lost = false;
    u->dwfl = modules_open(u->stack);
    if (u->dwfl)
        dwfl_getmodules(u->dwfl, see_go_module, u, 0);
    if (u->dwfl && dwfl_attach_state(u->dwfl, NULL, (pid_t)u->process->file->pid, &thread_callbacks, u))
        dwfl_getthread_frames(u->dwfl, (pid_t)u->process->file->pid, see_frame, u);
}

/* Go's library does more than pass calls on: net/http and encoding/json have stacks of their own. */
static void owner_set(struct stack_frame *f, const struct unwind *u, const struct place *place)
{
    if (place->module == u->go_module) {
        f->owner = program_owner(u->go, f->frame.file, f->frame.function);
        f->carries = function_carries_calls(f->owner, f->frame.function);
        return;
    }
    Dwarf_Addr bias;
    Dwarf_Die *unit = *f->frame.file ? unit_at(place->module, place->pc - !place->here, &bias) : NULL;
    f->owner = unit_owner(unit ? scopes_directory(unit) : NULL, f->frame.file, f->frame.function);
    if (path_is_cxx_library(f->object->path))
        f->owner = CODE_RUNTIME;
    else if (is_libc(f->object))
        f->owner = CODE_SYSTEM;
    f->carries = f->owner == CODE_RUNTIME;
}

/* A handler returns to this place. Neither it nor the interrupted place follows a call. */
static bool is_signal_return(const struct unwind *u, size_t i)
{
    const bool is_pair = i + 1 < u->places && u->place[i].here && u->place[i + 1].here;
    return is_pair && !u->place[i - 1].here && is_libc(object_of(u->place[i].module));
}

static void name_places(struct unwind *u, size_t first)
{
    struct stack *s = u->stack;
    s->frames = 0;
    for (size_t i = first; i < u->places; i++) {
        size_t named = s->frames;
        if (!add_by_go(u, &u->place[i]) && !add_by_scopes(s, &u->place[i]))
            add_by_symbol(s, &u->place[i]);
        if (i > first && named < s->frames && is_signal_return(u, i))
            strcpy(s->frame[s->frames - 1].frame.function, FRAME_SIGNAL_RETURN);
        for (; named < s->frames; named++)
            owner_set(&s->frame[named], u, &u->place[i]);
    }
}

/* Below main stands libc, which exits; what libc then does is nobody's call, and is shown as it is. */
static void name_all(struct unwind *u)
{
    const size_t first = places_select(u), all = u->places;
    places_trim(u, first);
    name_places(u, first);
    u->places = all;
    if (u->stack->frames == 1 && !strcmp(u->stack->frame[0].frame.function, "_start"))
        name_places(u, 0);
    frames_trim(u->stack);
}

void stack_unwind(struct stack *s, const struct stack_process *p)
{
    struct stack_python python = { 0 };
    struct unwind *u = xmalloc(sizeof *u);
    *u = (struct unwind){ .stack = s, .process = p };
    s->live ? stack_objects_live(s, p->file->pid) : stack_objects(s, false);
    unwind_pass(u);
    if (u->lost && !s->live) { /* in a library that was loaded later: all of the stream must be read for where */
        unwind_end(u);
        stack_objects(s, true);
        unwind_pass(u);
    }
    if (u->dwfl)
        dwfl_getmodules(u->dwfl, see_module, &python, 0);
    if (u->dwfl && !s->live)
        dwfl_getmodules(u->dwfl, see_jvm_module, s, 0);
    if (python.runtime) {
        stack_python(s, p, &python);
        frames_drop(s, marks_count(s));
    }
    if (u->dwfl && !s->frames)
        name_all(u);
    unwind_end(u);
    free(u);
}

/* ---- many stacks of one process ---- */

struct unwinder {
    struct unwind unwind;
    struct stack stack;
    struct stack_process process;
    struct replay_file file; /* holds the registers of the thread that is read */
    struct stack_python python;
};

struct unwinder *unwinder_create(const struct stack_object *object, size_t objects, const char *root)
{
    struct unwinder *w = xcalloc(1, sizeof *w);
    struct unwind *u = &w->unwind;
    w->stack.root = root;
    for (size_t i = 0; i < objects; i++)
        *ARRAY_ADD(w->stack.object, w->stack.objects) = (struct stack_object){
            .path = xstrdup(object[i].path), .file = xstrdup(object[i].file), .base = object[i].base, .id = object[i].id };
    w->file.pid = 1; /* libdw only hands it back */
    w->process.file = &w->file;
    u->stack = &w->stack;
    u->process = &w->process;
    u->dwfl = modules_open(&w->stack);
    if (!u->dwfl || !dwfl_attach_state(u->dwfl, NULL, (pid_t)w->file.pid, &thread_callbacks, u)) {
        unwinder_destroy(w);
        return NULL;
    }
    dwfl_getmodules(u->dwfl, see_go_module, u, 0);
    dwfl_getmodules(u->dwfl, see_module, &w->python, 0);
    return w;
}

void unwinder_destroy(struct unwinder *w)
{
    if (!w)
        return;
    unwind_end(&w->unwind);
    stack_objects_fini(&w->stack);
    free(w);
}

const struct go_program *unwinder_go(const struct unwinder *w)
{
    return w->unwind.go;
}

Dwfl *unwinder_dwfl(const struct unwinder *w)
{
    return w->unwind.dwfl;
}

void unwinder_walk(struct unwinder *w, int memory, const uint64_t registers[REPLAY_REGISTERS],
                   int (*see)(Dwfl_Frame *frame, void *context), void *context)
{
    w->process.memory = memory;
    memcpy(w->file.registers, registers, sizeof w->file.registers);
    dwfl_getthread_frames(w->unwind.dwfl, (pid_t)w->file.pid, see, context);
}

void unwinder_trace(struct unwinder *w, int memory, const uint64_t registers[REPLAY_REGISTERS], struct stack_trace *out)
{
    struct unwind *u = &w->unwind;
    u->places = 0;
    unwinder_walk(w, memory, registers, see_frame, u);
    *out = (struct stack_trace){ 0 };
    for (size_t i = 0; i < u->places && out->depth < STACK_TRACE_DEPTH; i++)
        if (!is_shim(object_of(u->place[i].module)))
            out->pc[out->depth++] = u->place[i].pc - !u->place[i].here;
}

size_t unwinder_name(struct unwinder *w, const struct stack_trace *trace, const struct stack_frame **frames)
{
    struct unwind *u = &w->unwind;
    struct stack *s = &w->stack;
    u->places = 0;
    for (size_t i = 0; i < trace->depth; i++) {
        Dwfl_Module *module = dwfl_addrmodule(u->dwfl, trace->pc[i]);
        if (module)
            u->place[u->places++] = (struct place){ module, trace->pc[i], true };
    }
    name_places(u, 0);
    rust_trim(s);
    for (size_t i = 0; i < s->frames; i++)
        if (is_below_main(&s->frame[i]) || !strncmp(s->frame[i].frame.object, "ld-musl", 7))
            s->frame[i].carries = true;
    *frames = s->frame;
    return s->frames;
}

size_t unwinder_python(struct unwinder *w, int memory, uint64_t thread_pointer, const struct stack_frame **frames)
{
    w->process.memory = memory;
    w->file.thread_pointer = thread_pointer;
    w->stack.frames = 0;
    if (w->python.runtime)
        stack_python(&w->stack, &w->process, &w->python);
    for (struct stack_frame *f = w->stack.frame; f < w->stack.frame + w->stack.frames; f++)
        f->owner = program_owner(NULL, f->frame.file, NULL);
    *frames = w->stack.frame;
    return w->stack.frames;
}
