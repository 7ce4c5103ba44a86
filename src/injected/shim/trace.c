/* The world `trace`: the stream answers. What the program asks, sends and writes is compared; the first difference ends
 * the replay with both sides of it in the replay file's header. */
#include "shim/shim.h"

#include <sys/mman.h>
#include <time.h>

#include "shim/door.h"
#include "shim/preempt.h"

#define FORGET_BYTES (8l << 20)

static const struct call *last_write; /* set while the records that follow it are applied */

/* Is a debugger on this very thread? It comes to one after another. */
bool debugger_is_there(void)
{
    static char text[2048] LARGE; /* a fault may have come on a small stack */
    long fd = RAW(SYS_open, "/proc/thread-self/status", 0, 0);
    long n = fd < 0 ? 0 : RAW(SYS_read, fd, text, sizeof text - 1);
    RAW(SYS_close, fd);
    text[n > 0 ? n : 0] = 0;
    for (const char *p = text; *p; p++)
        if (text_starts(p, "TracerPid:\t"))
            return p[11] != '0';
    return false;
}

__attribute__((noinline)) void drd_stop_here(void)
{
    __asm__ volatile("nop" : : : "memory");
}

void trace_debugger(int state)
{
    struct replay_file *f = stream.file;
    f->events = stream.events;
    f->thread = self.number;
    echo_break();
    __atomic_store_n(&f->state, state, __ATOMIC_RELEASE);
    if (f->wait_for_debugger && debugger_is_there())
        drd_stop_here();
}

void trace_failed(const char *what, uint64_t expected, uint64_t got)
{
    struct replay_file *f = stream.file;
    text_copy(f->what, sizeof f->what, what);
    char *end = f->expected + sizeof f->expected;
    text_append_hex(text_append(f->expected, end, "0x"), end, expected, 16);
    end = f->got + sizeof f->got;
    text_append_hex(text_append(f->got, end, "0x"), end, got, 16);
    trace_debugger(REPLAY_FAILED);
    for (;;)
        RAW(SYS_exit_group, 125);
}

void trace_path(char *out, size_t size, uint32_t process, const char *suffix)
{
    char digits[8] = "/000000", *end = out + size;
    for (uint32_t i = 6, n = process; i; i--, n /= 10)
        digits[i] = (char)('0' + n % 10);
    text_append(text_append(text_append(out, end, stream.file->dir), end, digits), end, suffix);
}

void trace_differs(int code, unsigned argument, const char *what, const char *expected, const char *got)
{
    struct replay_file *f = stream.file;
    f->call = code;
    f->argument = argument;
    f->thread = self.number;
    f->events = stream.events;
    char *end = f->what + sizeof f->what, *at = text_append(f->what, end, what);
    at = preempt_replay_doubt(at, end);
    const char *draws = f->other_build ? NULL : chance_unseen();
    if (draws)
        text_append(text_append(text_append(at, end, "; "), end, draws), end,
                    " can ask the processor for random numbers (rdrand), which DRD cannot record");
    text_copy(f->expected, sizeof f->expected, expected);
    text_copy(f->got, sizeof f->got, got);
    if (f->other_build) {
        departure_write();
        departure_wait();
        return;
    }
    trace_debugger(REPLAY_DIVERGED);
    for (;;)
        RAW(SYS_exit_group, 1);
}

void trace_diverged(int code, unsigned argument, const char *what, const char *expected, const char *got)
{
    trace_differs(code, argument, what, expected, got);
    for (;;)
        RAW(SYS_exit_group, 1);
}

void trace_finish(int status)
{
    struct replay_file *f = stream.file;
    f->events = stream.events;
    __atomic_store_n(&f->state, REPLAY_FINISHED, __ATOMIC_RELEASE);
    for (;;)
        RAW(SYS_exit_group, status);
}

/* The stream ends in the middle of the program: it was killed there, or recorded no further. */
static void trace_end(void)
{
    trace_debugger(REPLAY_FINISHED);
    trace_finish(0);
}

/* From here on another program traced this one, and may have changed its memory, or kept it from dying of a signal. */
void trace_end_traced(void)
{
    uint8_t *p;
    size_t length;
    const bool is_incomplete = shim_world == WORLD_TRACE && trace_look(&p) == TRACE_INCOMPLETE;
    const uint8_t *why = is_incomplete ? trace_blob(&p, &length) : NULL;
    if (why && length == 6 && !memcmp(why, "traced", 6))
        trace_end();
}

/* --until: here the replay ends, or waits for gdb and hands it the node in the middle of its call. Or until its stack has been
 * read and it is killed. */
void trace_stop(void)
{
    struct replay_file *f = stream.file;
    f->events = stream.events;
    f->thread = self.number;
    f->until = UINT64_MAX;
    f->thread_pointer = (uint64_t)(uintptr_t)thread_pointer();
    registers_here(f->registers);
    __atomic_store_n(&f->state, REPLAY_STOPPED, __ATOMIC_RELEASE);
    if (!f->wait_for_debugger)
        for (;;)
            RAW(SYS_exit_group, 0);
    struct timespec pause = {0, 10000000};
    while (!debugger_is_there())
        RAW(SYS_nanosleep, &pause, 0);
    RAW(SYS_nanosleep, &pause, 0); /* the SIGSTOP of PTRACE_ATTACH comes after the sign of it, and is met in here */
    trace_debugger(REPLAY_STOPPED);
    __atomic_store_n(&f->state, REPLAY_RUNNING, __ATOMIC_RELEASE);
}

static uint8_t *must(const uint8_t *p)
{
    if (!p)
        trace_failed("the recording is damaged", stream.events, 0);
    return (uint8_t *)(uintptr_t)p;
}

int64_t trace_int(uint8_t **p)
{
    struct unpack u;
    const uint8_t *at = *p;
    if (at < stream.limit && (*at < 0x80 || *at >= 0xe0)) /* most are small */
        return *p += 1, (int8_t)*at;
    *p = must(unpack_next(*p, stream.limit, &u));
    if (u.type != UNPACK_INT && u.type != UNPACK_BOOL)
        trace_failed("the recording is damaged: expected an integer", stream.events, (uint64_t)u.type);
    return u.value;
}

const uint8_t *trace_blob(uint8_t **p, size_t *length)
{
    struct unpack u;
    *p = must(unpack_next(*p, stream.limit, &u));
    *length = u.length;
    return u.type == UNPACK_NIL ? NULL : u.data;
}

void trace_done(uint8_t *end)
{
    stream.at = end;
    if (stream.is_linking)
        return;
    stream.events++;
    stream.file->events = stream.events;
    if (end - stream.mapped >= FORGET_BYTES) { /* however long the stream, the process stays as small as it was */
        RAW(SYS_madvise, stream.mapped, FORGET_BYTES, MADV_DONTNEED);
        stream.mapped += FORGET_BYTES;
    }
}

static void peek_record(uint8_t *p)
{
    struct unpack u;
    stream.peeked.at = p;
    stream.peeked.is_plain = stream.peeked.is_next = false;
    p = must(unpack_next(p, stream.limit, &u));
    if (u.type != UNPACK_INT && u.type != UNPACK_ARRAY)
        trace_failed("the recording is damaged: expected a record", stream.events, 0);
    stream.peeked.code = u.type == UNPACK_INT ? TRACE_PEEK_CLOCK : (int)trace_int(&p);
    stream.peeked.fields = p;
}

/* Each record is asked for several times on its way: is it a signal, a switch, this call? */
static int record_code(uint8_t *p, uint8_t **fields)
{
    if (p != stream.peeked.at)
        peek_record(p);
    if (fields)
        *fields = stream.peeked.fields;
    return stream.peeked.code;
}

static uint32_t record_elements(const uint8_t *p)
{
    struct unpack u;
    must(unpack_next(p, stream.limit, &u));
    return u.count;
}

uint32_t trace_elements(void)
{
    return record_elements(stream.at);
}

static bool is_information(int code)
{
    return code == TRACE_TIME || code == TRACE_CONNECTION || code == TRACE_FAULT || code == TRACE_MAPPED ||
           code == TRACE_CONTENT || code == TRACE_COMMON;
}

void trace_pass(void)
{
    uint8_t *p;
    if (record_code(stream.at, &p) == TRACE_INTERRUPTED) {
        preempt_replay_passed(p);
        breakpoint_clear();
    }
    trace_done(must(unpack_skip(stream.at, stream.limit)));
}

/* For the words of a replay that fails: of memory that is not recorded, the likeliest reason is that. */
static void common_take(uint8_t *fields)
{
    struct replay_file *f = stream.file;
    trace_int(&fields);
    uint32_t process = (uint32_t)trace_int(&fields);
    bool is_told = trace_int(&fields);
    if (f->common_process && (is_told || !f->common_is_told))
        return;
    f->common_process = process;
    f->common_is_told = is_told;
    f->common_event = stream.events;
}

static void pass_information(int code, uint8_t *fields)
{
    if (code == TRACE_COMMON)
        common_take(fields);
    if (code == TRACE_MAPPED)
        memory_mapped_apply(fields);
    if (code == TRACE_CONTENT) {
        echo_copied(fields);
        object_change(fields, last_write);
    }
    trace_pass();
}

/* What memory another build asks for is its own affair: of the recorded calls only those are met again that map a file. */
static bool is_memory(int code, uint8_t *fields)
{
    switch (code) {
    case SYS_munmap: case SYS_mprotect: case SYS_pkey_mprotect: case SYS_mremap: case SYS_brk: case SYS_madvise:
        return true;
    case SYS_mmap: /* length, protection, flags */
        trace_int(&fields);
        trace_int(&fields);
        return trace_int(&fields) & MAP_ANONYMOUS;
    default:
        return false;
    }
}

static bool is_passed(int code, uint8_t *fields)
{
    return is_information(code) || (stream.file->other_build && is_memory(code, fields));
}

/* Is the next record the one at which the replay is to stop? What ld.so did has no numbers, and comes before. */
static bool is_until(void)
{
    if (stream.is_linking && stream.at >= stream.limit)
        linking_is_over();
    return !stream.is_linking && stream.events >= stream.file->until;
}

static void skip_information(void)
{
    uint8_t *p;
    if (stream.peeked.at == stream.at && stream.peeked.is_plain)
        return;
    bool stops = is_until();
    while (stream.at < stream.limit) {
        int code = record_code(stream.at, &p);
        stream.peeked.is_plain = !is_passed(code, p);
        if (stream.peeked.is_plain)
            return;
        if (stops)
            trace_stop();
        pass_information(code, p);
        stops = is_until();
    }
}

int trace_look(uint8_t **fields)
{
    if (shim_world != WORLD_TRACE)
        return 0;
    skip_information();
    return stream.at < stream.limit ? record_code(stream.at, fields) : 0;
}

void trace_switch(void)
{
    uint8_t *p;
    record_code(stream.at, &p);
    uint32_t thread = (uint32_t)trace_int(&p);
    trace_pass();
    stream.thread = thread;
    if (thread != self.number) {
        baton_give_turn(thread);
        baton_wait_turn();
    }
}

/* The thread was interrupted or held on its way to the call. */
static bool is_on_the_way(int code)
{
    return code == TRACE_INTERRUPTED || code == TRACE_HOLD || code == TRACE_RESUME;
}

static int peek_next(void)
{
    for (;;) {
        uint8_t *p;
        bool stops = shim_world == WORLD_TRACE && is_until();
        if (shim_world != WORLD_TRACE || (stream.at >= stream.limit && follow_wanted())) {
            if (shim_world == WORLD_TRACE)
                follow_begin();
            follow_thread();
            return TRACE_PEEK_LIVE;
        }
        if (stops)
            trace_stop();
        if (stream.at >= stream.limit)
            trace_end();
        int code = record_code(stream.at, &p);
        if (code == TRACE_INCOMPLETE)
            trace_end();
        if (code == TRACE_SWITCH)
            trace_switch();
        else if (is_passed(code, p) || is_on_the_way(code))
            pass_information(code, p);
        else
            return stream.peeked.is_next = true, code;
    }
}

int trace_peek(void)
{
    const bool is_known = stream.peeked.is_next && stream.peeked.at == stream.at && shim_world == WORLD_TRACE;
    return is_known ? stream.peeked.code : peek_next();
}

bool trace_goes_on(void)
{
    return trace_peek() != TRACE_PEEK_LIVE;
}

static const char *code_words(char *text, size_t size, int code)
{
    char *end = text + size;
    const struct call_info *info = call_info(code);
    if (code == TRACE_PEEK_CLOCK)
        text_append(text, end, "a read of CLOCK_MONOTONIC");
    else if (info)
        text_append(text, end, info->name);
    else
        text_append_int(text_append(text, end, code < 0 ? "event " : "call "), end, code);
    return text;
}

static void diverged_code(int got, int expected)
{
    char a[64], b[64];
    stream.file->expected_call = expected;
    trace_diverged(got, 7, "a different call than recorded", code_words(a, sizeof a, expected),
                   code_words(b, sizeof b, got));
}

uint8_t *trace_take(int code)
{
    uint8_t *p;
    int found = trace_peek();
    if (found != code)
        diverged_code(code, found);
    record_code(stream.at, &p);
    return p;
}

uint32_t trace_next_thread(void)
{
    uint8_t *p;
    skip_information();
    if (stream.at >= stream.limit)
        trace_end();
    if (record_code(stream.at, &p) != TRACE_SWITCH)
        trace_failed("the recording continues after the end of a thread", self.number, stream.events);
    uint32_t thread = (uint32_t)trace_int(&p);
    trace_pass();
    stream.thread = thread;
    return thread;
}

bool trace_fails(const struct call *call)
{
    uint8_t *p;
    if (trace_peek() != call->nr)
        return false;
    record_code(stream.at, &p);
    for (int i = call_shape(call->info)->inputs; i > 0; i--)
        p = must(unpack_skip(p, stream.limit));
    int64_t result = trace_int(&p);
    return result < 0 && result > -4096;
}

bool trace_maps_before_close(const char *path)
{
    for (uint8_t *at = stream.at, *fields; at < stream.limit; at = must(unpack_skip(at, stream.limit))) {
        const int code = record_code(at, &fields);
        const bool has_open_failed = code == SYS_openat && at > stream.at;
        if (code == SYS_close || has_open_failed)
            return false;
        if (code != TRACE_IMAGE)
            continue;
        size_t length;
        const uint8_t *image = trace_blob(&fields, &length);
        return length == strlen(path) && !memcmp(image, path, length);
    }
    return false;
}

/* Is the next record a TRACE_SIGNAL or TRACE_SWITCH that happened at this place of the gate? */
static bool follows_here(int code, int where)
{
    uint8_t *p;
    if (trace_look(&p) != code || trace_elements() < 3)
        return false;
    trace_int(&p);
    return trace_int(&p) == where;
}

bool trace_signal_follows(int where)
{
    while (follows_here(TRACE_SWITCH, where)) {
        trace_switch();
        if (shim_world != WORLD_TRACE) /* the stream has ended meanwhile, and the simulator goes on */
            follow_thread();
    }
    return follows_here(TRACE_SIGNAL, where);
}

static long unhandled_call(struct call *call)
{
    uint8_t *p = trace_take(TRACE_UNHANDLED);
    if (trace_int(&p) != call->nr)
        diverged_code((int)call->nr, TRACE_UNHANDLED);
    for (int i = 0; i < 6; i++)
        trace_int(&p);
    long result = trace_int(&p);
    trace_done(p);
    return result;
}

long trace_call(struct call *call)
{
    if (!call->info)
        return unhandled_call(call);
    uint8_t *p;
    departure_call(call);
    if (trace_peek() == TRACE_ENTER) {
        p = trace_take(TRACE_ENTER);
        int nr = (int)trace_int(&p);
        if (nr != call->nr)
            diverged_code((int)call->nr, nr);
        inputs_compare(call, &p);
        trace_done(p);
        if (nr == SYS_futex)
            futex_begin(call);
        while (trace_peek() == TRACE_SIGNAL)
            signals_deliver_before(call);
        if (shim_world != WORLD_TRACE) {
            call->is_announced = true;
            call->entered = !inputs_are_large(call);
            return live_call(call);
        }
    }
    if (trace_peek() == TRACE_UNHANDLED) /* by a table that did not know it yet */
        return unhandled_call(call);
    p = trace_take((int)call->nr);
    const uint32_t outputs = record_elements(stream.at) - 2 - call_shape(call->info)->inputs;
    inputs_compare(call, &p);
    long result = trace_int(&p);
    outputs_apply(call, result, &p, outputs);
    if (stream.file->other_build)
        addresses_answered(call, result);
    trace_done(p);
    departure_call(NULL);
    echo_call(call, result);
    outputs_follow(call, result);
    if (result > 0 && call_shape(call->info)->sends) {
        last_write = call;
        skip_information();
        last_write = NULL;
    }
    return result;
}
