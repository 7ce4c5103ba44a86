/* Answers the packets of gdb, lldb and delve. Threads have their recorded ids. */
#include <elf.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "debugger/debugger.h"
#include "util/alloc.h"
#include "util/text.h"

enum gdb_signal { GDB_NONE = 0, GDB_INT = 2, GDB_TRAP = 5, GDB_KILL = 9, GDB_BUS = 10, GDB_SYS = 12 };

struct mark {
    size_t bookmark;
    uint64_t event;
    char name[64];
    bool is_deleted;
};

struct server {
    struct debugger *d;
    struct connection *c;
    struct tracer *t;
    bool is_delve, names_processes, has_listed_threads, is_done;
    uint32_t pid;
    uint32_t selected, resumed; /* by Hg and Hc; 0: the running thread */
    struct tracer_point *point;
    size_t points, point_room;
    struct mark *mark; /* delve's checkpoints */
    size_t marks;
    char last_stop[128];
};

static void reply(struct server *s, const char *text)
{
    packet_write(s->c, text, strlen(text));
}

/* ---- threads and registers ---- */

static const char *thread_name(const struct server *s, uint32_t tid, char out[32])
{
    if (s->names_processes)
        snprintf(out, 32, "p%x.%x", s->pid, tid);
    else
        snprintf(out, 32, "%x", tid);
    return out;
}

/* 0: any thread. */
static uint32_t thread_parse(const char *text)
{
    if (*text == 'p') {
        text += strcspn(text, ".;");
        text += *text == '.';
    }
    const long tid = strtol(text, NULL, 16);
    return tid > 0 ? (uint32_t)tid : 0;
}

static const struct tracer_thread *thread_find(struct server *s, uint32_t tid)
{
    const struct tracer_thread *thread;
    for (size_t i = tracer_threads(s->t, &thread); i-- > 0;) {
        if (tid ? thread[i].tid == tid : thread[i].is_running)
            return &thread[i];
    }
    return NULL;
}

/* delve starts in any thread of the first list, so that list has only the running thread. */
static void list_threads(struct server *s, const char *rest)
{
    const struct tracer_thread *thread;
    const size_t count = tracer_threads(s->t, &thread);
    char *text = xcalloc(count + 1, 32), *at = text, name[32];
    for (size_t i = 0; i < count; i++) {
        if (thread[i].is_running || !s->is_delve || s->has_listed_threads)
            at += sprintf(at, "%c%s", at == text ? 'm' : ',', thread_name(s, thread[i].tid, name));
    }
    s->has_listed_threads = true;
    reply(s, text);
    free(text);
    (void)rest;
}

static void tell_current_thread(struct server *s, const char *rest)
{
    char name[32];
    if (*rest) /* qCRC */
        reply(s, "");
    else
        packet_printf(s->c, "QC%s", thread_name(s, tracer_stopped(s->t)->tid, name));
}

static void select_thread(struct server *s, const char *rest)
{
    if (*rest)
        *(*rest == 'g' ? &s->selected : &s->resumed) = thread_parse(rest + 1);
    reply(s, "OK");
}

static void tell_if_alive(struct server *s, const char *rest)
{
    reply(s, thread_find(s, thread_parse(rest)) ? "OK" : "E01");
}

/* g reads the registers, and G, which has more text, writes them. */
static void access_registers(struct server *s, const char *rest)
{
    uint8_t floats[TRACER_FLOAT_BYTES], bytes[REGISTERS_MOST];
    const struct tracer_thread *found = thread_find(s, s->selected);
    if (!found)
        return reply(s, "E01");
    struct tracer_thread thread = *found;
    tracer_float_registers(s->t, thread.tid, floats);
    const size_t size = registers_encode(&thread.registers, floats, bytes);
    if (!*rest)
        return packet_write_hex(s->c, "", bytes, size);

    const bool is_whole = packet_unhex(rest, bytes, sizeof bytes) == size;
    registers_decode(bytes, &thread.registers, floats);
    if (is_whole && tracer_set_registers(s->t, thread.tid, &thread.registers, floats))
        reply(s, "OK");
    else
        reply(s, s->is_delve ? "E01" : "E.the thread is in a system call; step out of it first");
}

/* m reads memory, and M, which has a colon, writes it. */
static void access_memory(struct server *s, const char *rest)
{
    uint64_t address;
    size_t length;
    const char *data = strchr(rest, ':');
    if (sscanf(rest, "%" SCNx64 ",%zx", &address, &length) != 2)
        return reply(s, "E01");
    length = length < PACKET_MOST / 2 ? length : PACKET_MOST / 2;

    uint8_t *bytes = xmalloc(length + 1);
    if (data) {
        const bool is_whole = packet_unhex(data + 1, bytes, length + 1) == length;
        reply(s, is_whole && (!length || tracer_write(s->t, address, bytes, length)) ? "OK" : "E01");
    } else if ((length = tracer_read(s->t, address, bytes, length))) {
        packet_write_hex(s->c, "", bytes, length);
    } else {
        reply(s, "E01");
    }
    free(bytes);
}

/* ---- breakpoints and watchpoints ---- */

static void point_remove(struct server *s, const struct tracer_point *point)
{
    for (size_t i = 0; i < s->points; i++) {
        if (s->point[i].kind == point->kind && s->point[i].address == point->address &&
            s->point[i].length == point->length) {
            s->point[i] = s->point[--s->points];
            return;
        }
    }
}

/* A watched range takes one debug register for each aligned piece. */
static void change_point(struct server *s, const char *rest, bool inserts)
{
    enum { HARDWARE_BREAK = 1, WRITE = 2, ACCESS = 4 };
    unsigned type, length;
    uint64_t address;
    const size_t before = s->points;
    if (sscanf(rest, "%u,%" SCNx64 ",%x", &type, &address, &length) != 3 ||
        (type > HARDWARE_BREAK && type != WRITE && type != ACCESS))
        return reply(s, "");
    const bool is_watch = type > HARDWARE_BREAK;
    if (is_watch && length > 8 * TRACER_WATCHPOINTS)
        return reply(s, "E01");

    for (unsigned left = is_watch ? length : 1, piece; left; left -= piece, address += piece) {
        for (piece = 8; piece > left || address % piece;)
            piece /= 2;
        struct tracer_point point = {TRACER_BREAK, piece, address};
        if (is_watch)
            point.kind = type == WRITE ? TRACER_WRITE : TRACER_ACCESS;
        ARRAY_GROW(s->point, s->points + 1, s->point_room);
        if (inserts)
            s->point[s->points++] = point;
        else
            point_remove(s, &point);
    }

    uint8_t byte;
    const bool ok = !inserts || (is_watch ? tracer_set_points(s->t, s->point, s->points, NULL)
                                          : tracer_read(s->t, address - 1, &byte, 1) == 1);
    if (!ok)
        s->points = before;
    reply(s, ok ? "OK" : "E01");
}

static void insert_point(struct server *s, const char *rest)
{
    change_point(s, rest, true);
}

static void remove_point(struct server *s, const char *rest)
{
    change_point(s, rest, false);
}

/* ---- moves ---- */

static void warn(struct server *s, const char *text)
{
    char line[1024];
    snprintf(line, sizeof line, "drd: %s\n", text);
    if (s->is_delve)
        debugger_notice(s->d, "%s", text);
    else
        packet_write_hex(s->c, "O", line, strlen(line));
}

static void warn_of_stop(struct server *s, const struct tracer_stop *stop)
{
    char event[128], text[768];
    event_name(s->d->process, stop->inexact_event ?: stop->event, event, sizeof event);
    if (stop->inexact_event) {
        snprintf(text, sizeof text,
                 "reverse execution is approximate before %s, where the thread ran long without a system call or was "
                 "modified: values may differ, and breakpoints may be missed",
                 event);
        warn(s, text);
    } else if (stop->reason == TRACER_DIVERGED && s->d->options.client != DEBUGGER_GDB) {
        snprintf(text, sizeof text, "the replay diverges from the recording at %s", event);
        warn(s, text);
    }
}

static void stop_note(struct server *s, int signo, const char *why)
{
    char name[32];
    snprintf(s->last_stop, sizeof s->last_stop, "T%02xthread:%s;%s", signo,
             thread_name(s, tracer_stopped(s->t)->tid, name), why);
    s->selected = 0;
}

static void hit_note(struct server *s, const struct tracer_stop *stop, const struct tracer_point *points)
{
    char why[64] = "swbreak:;";
    for (size_t i = 0; i < stop->hits; i++) {
        const struct tracer_point *p = &points[stop->hit[i]];
        if (p->kind != TRACER_BREAK)
            snprintf(why, sizeof why, "%s:%" PRIx64 ";", p->kind == TRACER_WRITE ? "watch" : "awatch", p->address);
    }
    stop_note(s, GDB_TRAP, why);
}

/* As a shell reports it. The protocol cannot say that a status is unknown, so that is 255. */
static int exit_status(const struct store_process *p)
{
    return WIFSIGNALED(p->status) ? 128 + WTERMSIG(p->status) : WEXITSTATUS(p->status);
}

/* delve knows the beginning by signal 0, and the end by SIGKILL from rr or by an exit from others. */
static void end_note(struct server *s, const struct tracer_stop *stop, bool was_step)
{
    if (s->is_delve && !s->d->acts_as_rr)
        snprintf(s->last_stop, sizeof s->last_stop, "W%02x", exit_status(s->d->process));
    else if (s->is_delve)
        stop_note(s, was_step ? GDB_TRAP : GDB_KILL, "");
    else if (stop->signal == SIGBUS || stop->signal == SIGSYS)
        stop_note(s, stop->signal == SIGBUS ? GDB_BUS : GDB_SYS, "");
    else
        stop_note(s, stop->signal ?: GDB_TRAP, stop->signal ? "" : "replaylog:end;");
}

static const struct tracer_stop *perform(struct server *s, bool is_back, uint32_t tid, struct drd_error *e)
{
    if (tid)
        return is_back ? tracer_step_back(s->t, tid, e) : tracer_step(s->t, tid, e);
    if (is_back && s->d->until == TRACER_NO_EVENT)
        return tracer_reverse(s->t, e);
    return tracer_continue(s->t, s->d->until, e);
}

/* `tid` 0 continues. A client that steps one thread alone does not expect breakpoints in the others. */
static void move(struct server *s, bool is_back, uint32_t tid, bool is_alone)
{
    struct drd_error error = {0};
    struct tracer_point *points = xcalloc(s->points + 1, sizeof *points);
    size_t count = 0;
    for (size_t i = 0; i < s->points; i++) {
        if (!is_alone || s->point[i].kind != TRACER_BREAK)
            points[count++] = s->point[i];
    }

    const struct tracer_stop *stop = tracer_stopped(s->t);
    const bool has_moved = s->d->has_moved;
    if (!has_moved)
        stop = tracer_set_points(s->t, points, count, &error) ? perform(s, is_back, tid, &error) : NULL;
    s->d->has_moved = s->d->is_at_failure = false;
    if (stop)
        warn_of_stop(s, stop);
    else
        warn(s, error.message);
    if (error.exit_code > DRD_EXIT_FATAL)
        s->d->fatal_signal = error.exit_code - DRD_EXIT_FATAL;

    if (!stop || has_moved || stop->reason == TRACER_AT_EVENT)
        stop_note(s, s->is_delve ? GDB_INT : GDB_NONE, "");
    else if (stop->reason == TRACER_HIT)
        hit_note(s, stop, points);
    else if (stop->reason == TRACER_BEGIN)
        stop_note(s, s->is_delve && !tid ? GDB_NONE : GDB_TRAP, "replaylog:begin;");
    else if (stop->reason == TRACER_END || stop->reason == TRACER_DIVERGED)
        end_note(s, stop, tid != 0);
    else
        stop_note(s, stop->reason == TRACER_PAUSED ? GDB_INT : GDB_TRAP, "");
    if (has_moved && s->is_delve)
        stop_note(s, GDB_TRAP, "");
    free(points);
    reply(s, s->last_stop);
}

static uint32_t thread_to_step(struct server *s)
{
    const struct tracer_thread *thread = thread_find(s, s->resumed ?: s->selected);
    return thread ? thread->tid : tracer_stopped(s->t)->tid;
}

static void move_as_told(struct server *s, const char *rest)
{
    uint32_t tid = 0;
    bool is_alone = true;
    for (const char *action = rest; action; action = strchr(action, ';')) {
        action += *action == ';';
        const char *thread = action + strcspn(action, ":;");
        if (*action != 's' && *action != 'S')
            is_alone = false;
        else if (!tid)
            tid = (*thread == ':' ? thread_parse(thread + 1) : 0) ?: tracer_stopped(s->t)->tid;
    }
    move(s, false, tid, is_alone);
}

static void move_on(struct server *s, const char *rest)
{
    (void)rest;
    move(s, false, 0, false);
}

static void move_one(struct server *s, const char *rest)
{
    (void)rest;
    move(s, false, thread_to_step(s), true);
}

static void move_back(struct server *s, const char *rest)
{
    move(s, true, *rest == 's' ? thread_to_step(s) : 0, *rest == 's');
}

/* ---- rr's additions, which delve uses ---- */

static struct mark *mark_find(struct server *s, const char *number)
{
    const size_t i = (size_t)atol(number) - 1;
    return i < s->marks && !s->mark[i].is_deleted ? &s->mark[i] : NULL;
}

/* vRun;;WHERE goes to the beginning, an event, or the checkpoint "cN". The next continue must not move. */
static void restart(struct server *s, const char *rest)
{
    char where[64];
    packet_unhex(strrchr(rest - 1, ';') + 1, where, sizeof where);
    const struct mark *mark = *where == 'c' ? mark_find(s, where + 1) : NULL;
    if (*where == 'c' && !mark)
        return reply(s, "E01");
    if (!(mark ? tracer_return(s->t, mark->bookmark, NULL) : tracer_goto(s->t, strtoull(where, NULL, 10), NULL)))
        return reply(s, "E01");
    s->d->has_moved = s->is_delve;
    stop_note(s, GDB_TRAP, "");
    reply(s, s->last_stop);
}

static void rr_answer(struct server *s, const char *name, const char *argument, FILE *out)
{
    const uint64_t event = tracer_stopped(s->t)->event;
    if (!strcmp(name, "when")) {
        fprintf(out, "Current event: %" PRIu64, event);
    } else if (!strcmp(name, "checkpoint")) {
        struct mark *mark = ARRAY_ADD(s->mark, s->marks);
        *mark = (struct mark){.bookmark = tracer_bookmark(s->t), .event = event};
        snprintf(mark->name, sizeof mark->name, "%s", argument);
        fprintf(out, "Checkpoint %zu at %s", s->marks, mark->name);
    } else if (!strcmp(name, "info checkpoints")) {
        fputs("ID\tWhen\tWhere\n", out);
        for (size_t i = 0; i < s->marks; i++) {
            if (!s->mark[i].is_deleted)
                fprintf(out, "%zu\t%" PRIu64 "\t%s\n", i + 1, s->mark[i].event, s->mark[i].name);
        }
    } else if (!strcmp(name, "delete checkpoint") && mark_find(s, argument)) {
        mark_find(s, argument)->is_deleted = true;
        fprintf(out, "Deleted checkpoint %s.", argument);
    }
}

/* qRRCmd:HEX[:HEX] as in rr 5.7, or qDrd:HEX from gdb.py. */
static void command(struct server *s, const char *rest, bool is_rr)
{
    char request[4096], argument[64] = "", *text = NULL;
    size_t length = 0;
    rest += 2 * packet_unhex(rest, request, sizeof request);
    if (*rest == ':')
        packet_unhex(rest + 1, argument, sizeof argument);
    FILE *out = xopen_memstream(&text, &length);
    if (is_rr)
        rr_answer(s, request, argument, out);
    else
        s->d->options.answer(s->d->options.context, s->d, request, out);
    fclose(out);
    packet_write_hex(s->c, "", text, length);
    free(text);
}

static void rr_command(struct server *s, const char *rest)
{
    command(s, rest, true);
}

static void drd_command(struct server *s, const char *rest)
{
    command(s, rest, false);
}

/* ---- the rest ---- */

/* The kernel has the loader's vector. The vDSO is DRD's copy, whose unwind tables do not fit its code. */
static void auxv_write(const struct manifest *m, FILE *out)
{
    for (size_t at = 0; at + sizeof(Elf64_auxv_t) <= m->auxv_length; at += sizeof(Elf64_auxv_t)) {
        Elf64_auxv_t entry;
        memcpy(&entry, m->auxv + at, sizeof entry);
        if (entry.a_type != AT_SYSINFO_EHDR)
            fwrite(&entry, sizeof entry, 1, out);
    }
}

static void transfer(struct server *s, const char *rest)
{
    char object[32], annex[64] = "", *data = NULL;
    size_t size = 0, from, length;
    const char *range = strrchr(rest, ':');
    if (!range || sscanf(rest, "%31[^:]:read:%63[^:]", object, annex) < 1 ||
        sscanf(range, ":%zx,%zx", &from, &length) != 2)
        return reply(s, "");

    FILE *out = xopen_memstream(&data, &size);
    fputc(0, out); /* room for the reply's first letter */
    if (!strcmp(object, "features"))
        registers_describe(annex, out);
    else if (!strcmp(object, "auxv"))
        auxv_write(tracer_manifest(s->t), out);
    else if (!strcmp(object, "exec-file"))
        fputs(s->d->program, out);
    fclose(out);

    size--;
    from = from < size ? from : size;
    length = length < size - from ? length : size - from;
    data[from] = from + length < size ? 'm' : 'l';
    packet_write(s->c, data + from, size ? length + 1 : 0);
    free(data);
}

static void greet(struct server *s, const char *rest)
{
    s->names_processes = strstr(rest, "multiprocess+") && strstr(rest, "swbreak+");
    s->is_delve |= strstr(rest, "no-resumed+;xmlRegisters=i386") && !strstr(rest, "qRelocInsn");
    stop_note(s, GDB_TRAP, "");
    packet_printf(s->c,
                  "PacketSize=%x;QStartNoAckMode+;qXfer:features:read+;qXfer:auxv:read+;qXfer:exec-file:read+;"
                  "swbreak+;hwbreak+;vContSupported+;ReverseContinue+;ReverseStep+%s",
                  PACKET_MOST, s->names_processes ? ";multiprocess+" : "");
}

static void stop_acknowledging(struct server *s, const char *rest)
{
    (void)rest;
    reply(s, "OK");
    s->c->is_acknowledged = false;
}

static void tell_stop(struct server *s, const char *rest)
{
    (void)rest;
    reply(s, s->last_stop);
}

static void tell_process(struct server *s, const char *rest)
{
    /* The triple is x86_64-pc-linux-gnu. */
    packet_printf(s->c, "pid:%x;%sostype:linux;endian:little;ptrsize:8;", s->pid,
                  TRACER_SP == 7 ? "triple:7838365f36342d70632d6c696e75782d676e75;" : "");
    (void)rest;
}

static void leave(struct server *s, const char *rest)
{
    reply(s, rest[-1] == 'k' ? "X09" : "OK");
    s->is_done = true;
}

static const struct {
    const char *prefix;
    void (*handle)(struct server *s, const char *rest);
    const char *reply; /* if there is no handler */
} packets[] = {
    {"m", access_memory, NULL},
    {"M", access_memory, NULL},
    {"g", access_registers, NULL},
    {"G", access_registers, NULL},
    {"Z", insert_point, NULL},
    {"z", remove_point, NULL},
    {"H", select_thread, NULL},
    {"T", tell_if_alive, NULL},
    {"?", tell_stop, NULL},
    {"c", move_on, NULL},
    {"C", move_on, NULL},
    {"s", move_one, NULL},
    {"S", move_one, NULL},
    {"b", move_back, NULL},
    {"vCont;", move_as_told, NULL},
    {"vCont?", NULL, "vCont;c;C;s;S"},
    {"vRun;", restart, NULL},
    {"qfThreadInfo", list_threads, NULL},
    {"qsThreadInfo", NULL, "l"},
    {"qC", tell_current_thread, NULL},
    {"qAttached", NULL, "0"},
    {"qSupported", greet, NULL},
    {"QStartNoAckMode", stop_acknowledging, NULL},
    {"qXfer:", transfer, NULL},
    {"qHostInfo", tell_process, NULL},
    {"qProcessInfoPID", NULL, ""},
    {"qProcessInfo", tell_process, NULL},
    {"qRRCmd:", rr_command, NULL},
    {"qDrd:", drd_command, NULL},
    {"k", leave, NULL},
    {"D", leave, NULL},
    {"vKill", leave, NULL},
};

static void dispatch(struct server *s, const char *packet)
{
    for (size_t i = 0; i < sizeof packets / sizeof *packets; i++) {
        const char *rest = text_after(packet, packets[i].prefix);
        if (rest)
            return packets[i].handle ? packets[i].handle(s, rest) : reply(s, packets[i].reply);
    }
    reply(s, "");
}

void server_run(struct debugger *d, int in, int out)
{
    struct server s = {.d = d, .c = &d->connection, .t = d->tracer, .pid = (uint32_t)d->process->pid};
    char *packet = xmalloc(PACKET_MOST + 1);
    s.is_delve = d->options.client == DEBUGGER_DELVE;
    d->connection = (struct connection){.in = in, .out = out, .is_acknowledged = true};
    stop_note(&s, GDB_TRAP, "");
    while (!s.is_done && !d->fatal_signal && packet_read(d, packet))
        dispatch(&s, packet);

    d->connection.in = -1;
    free(packet);
    free(s.point);
    free(s.mark);
}
