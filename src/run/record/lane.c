#include "record/lane.h"

#include <stdio.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "record/containers.h"
#include "record/ends.h"
#include "record/zeros.h"
#include "trace/numbers.h"

bool lanes_init(struct lanes *l, struct store *store, struct spool *spool, struct drd_error *e)
{
    memset(l, 0, sizeof *l);
    l->store = store;
    l->spool = spool;
    l->credentials.store = store;
    l->buffer_size = LANE_CHUNK;
    l->buffer = malloc(l->buffer_size);
    return (l->buffer && lanes_extend(l, e)) || error_set(e, DRD_EXIT_CANNOT, "out of memory");
}

void lanes_fini(struct lanes *l)
{
    for (uint32_t i = 0; i < l->count; i++) {
        if (l->lane[i].pidfd >= 0)
            close(l->lane[i].pidfd);
        store_process_fini(&l->lane[i].row);
        repeated_fini(&l->lane[i].repeated);
    }
    credentials_fini(&l->credentials);
    free(l->whole.data);
    free(l->had_ended);
    naming_fini(&l->naming);
    missing_fini(&l->missing);
    strangers_fini(&l->strangers);
    executed_fini(&l->executed);
    executed_fini(&l->libraries);
    free(l->lane);
    free(l->buffer);
    memset(l, 0, sizeof *l);
}

bool lanes_extend(struct lanes *l, struct drd_error *e)
{
    uint32_t wanted = spool_count(l->spool);
    if (wanted > l->capacity) {
        uint32_t capacity = wanted < 64 ? 64 : 2 * wanted;
        struct lane *lane = realloc(l->lane, capacity * sizeof *lane);
        if (!lane)
            return error_set(e, DRD_EXIT_CANNOT, "out of memory");
        l->lane = lane;
        l->capacity = capacity;
    }
    for (; l->count < wanted; l->count++) {
        memset(&l->lane[l->count], 0, sizeof *l->lane);
        l->lane[l->count].pidfd = -1;
        l->lane[l->count].row.status = -1;
    }
    return true;
}

static void take_tell(struct lanes *l, uint32_t process);

/* ---- adopting ---- */

static const struct store_process *row_of(const struct lanes *l, uint32_t process)
{
    return process && process < l->count && l->lane[process].row.node ? &l->lane[process].row : NULL;
}

static bool lane_name(struct lanes *l, uint32_t process)
{
    struct store_process *row = &l->lane[process].row;
    const struct spool_process *slot = spool_slot(l->spool, process);
    char node[SPOOL_NAME + 1] = "", program[SPOOL_NAME + 1] = "";
    snprintf(node, sizeof node, "%.*s", SPOOL_NAME, slot->node < SPOOL_NODES ? l->spool->run->node[slot->node] : "");
    snprintf(program, sizeof program, "%.*s", SPOOL_NAME, slot->name);
    return naming_assign(&l->naming, row, node, program, row_of(l, row->parent));
}

bool lane_adopt(struct lanes *l, uint32_t process, struct drd_error *e)
{
    struct lane *lane = &l->lane[process];
    const struct spool_process *slot = spool_slot(l->spool, process);
    char program[SPOOL_NAME + 1] = "";
    snprintf(program, sizeof program, "%.*s", SPOOL_NAME, slot->name);
    lane->row.number = process;
    lane->row.parent = slot->parent < process ? slot->parent : 0;
    lane->row.pid = (int)slot->pid;
    lane->row.start = slot->start;
    lane->row.exe = strdup(program); /* until the stream says the path */
    if (!lane->row.exe)
        return error_set(e, DRD_EXIT_CANNOT, "out of memory");
    if (process == 0) {
        lane->row.incarnation = 1;
        lane->row.node = strdup("drd");
    } else if (!lane_name(l, process)) {
        return error_set(e, DRD_EXIT_CANNOT, "out of memory");
    }
    if (slot->reason == SPOOL_REASON_NODES)
        missing_add(&l->missing, program, "", SPOOL_REASON_NODES);
    take_tell(l, process);
    lane->phase = LANE_ACTIVE;
    lane->changed = true;
    return true;
}

/* ---- what the records say ---- */

static void take_string(const struct unpack *u, char **out)
{
    char *text = strndup((const char *)u->data, u->length);
    if (text) {
        free(*out);
        *out = text;
    }
}

static void note_start(struct lane *lane, const struct trace_event *event, bool is_simulated)
{
    struct unpack u;
    struct trace_bytes map = event->field_bytes[0];
    if (trace_map_find(map, "how", &u) && u.type == UNPACK_STR)
        lane->row.forked = u.length == 4 && !memcmp(u.data, "fork", 4);
    if (trace_map_find(map, "same_pid", &u))
        lane->row.same_pid = u.value;
    if (is_simulated && trace_map_find(map, "pid", &u)) /* Events have the simulator's pids, and the spool the machine's. */
        lane->row.pid = (int)u.value;
    if (trace_map_find(map, "exe", &u) && u.type == UNPACK_STR)
        take_string(&u, &lane->row.exe);
    if (!lane->row.start)
        lane->row.start = event->time;
    lane->changed = true;
}

/* A parent's wait tells how a child ended that could not say so itself. Its stream may be read before the child is adopted:
 * then that is kept, the latest of them. A simulated pid means nothing to the spool: failure/ending.c reads those waits. */
static void note_wait(struct lanes *l, const struct lane *parent, const struct trace_event *event)
{
    uint64_t space = spool_slot(l->spool, parent->row.number)->pid_namespace;
    int64_t pid;
    int status;
    if (l->spool->run->simulated || !trace_waited(event, &pid, &status))
        return;
    for (uint32_t i = l->count; i-- > 1;) {
        struct lane *lane = &l->lane[i];
        const struct spool_process *slot = spool_slot(l->spool, i);
        bool is_silent = spool_state(l->spool, i) == SPOOL_EXPECTED || lane->is_missed;
        if (is_silent && (int)slot->pid == pid && slot->pid_namespace == space) {
            lane->row.status = status;
            return;
        }
        if (lane->row.pid == pid && lane->row.node && spool_state(l->spool, i) != SPOOL_EXECED &&
            slot->pid_namespace == space) {
            if (lane->row.status == -1 || lane->is_unwaited)
                lane->changed = true, lane->row.status = status;
            lane->is_unwaited = false;
            return;
        }
    }
    l->told[l->tells++ % LANE_TELLS] = (struct lane_tell){ (int)pid, status, event->time, space };
}

#define TELL_LATE 10000000u /* ns: times of a stream lag by its stamps, which come every 2 ms */

/* Was the end of this process told before it was adopted? What was told before it began is of another with its pid. */
static void take_tell(struct lanes *l, uint32_t process)
{
    struct lane *lane = &l->lane[process];
    for (size_t i = 0; i < LANE_TELLS; i++) {
        struct lane_tell *told = &l->told[i];
        if (told->pid != lane->row.pid || !told->pid || told->time + TELL_LATE < lane->row.start ||
            told->pid_namespace != spool_slot(l->spool, process)->pid_namespace)
            continue;
        if (spool_state(l->spool, process) != SPOOL_EXECED)
            lane->row.status = told->status;
    }
}

static void note_event(struct lanes *l, struct lane *lane, struct trace_event *event)
{
    const uint64_t began = l->spool->run->began;
    const bool is_simulated = l->spool->run->simulated;
    event->process = lane->row.number;
    credentials_see(&l->credentials, event);
    if (event->code == TRACE_START) {
        note_start(lane, event, is_simulated);
        executed_start(&l->libraries, event, began, is_simulated);
    } else if (event->code == TRACE_IMAGE)
        executed_image(&l->libraries, event, began, is_simulated);
    else if (event->code == TRACE_END)
        lane->row.status = (int)(event->field[0] & 0xff) << 8;
    else if (event->code == SYS_wait4 || event->code == SYS_waitid)
        note_wait(l, lane, event);
    else if (trace_unhandled(event))
        missing_add(&l->missing, trace_code_name(event->call), lane->row.node, SPOOL_REASON_UNHANDLED);
    else if (event->code == TRACE_EXEC)
        containers_executed(&l->missing, event);
    else if (event->input[1].length)
        containers_asked(&l->missing, event);
    lane->row.end = event->time;
}

/* ---- draining ---- */

static bool reserve(struct lanes *l, size_t size, struct drd_error *e)
{
    if (size <= l->buffer_size)
        return true;
    uint8_t *buffer = realloc(l->buffer, size);
    if (!buffer)
        return error_set(e, DRD_EXIT_CANNOT, "out of memory for a record of %zu bytes", size);
    l->buffer = buffer;
    l->buffer_size = size;
    return true;
}

/* Appends the bytes from *from up to a shortened record to l->whole, and then that record in full. */
static const uint8_t *take_shortened(struct lanes *l, struct lane *lane, const uint8_t *p, const uint8_t *end, struct trace_state *state,
                                    struct trace_event *event, const uint8_t **from)
{
    if (!buffer_append(&l->whole, *from, (size_t)(p - *from), NULL))
        return NULL;
    *from = p;
    const uint64_t at = lane->offset + (uint64_t)(p - l->buffer);
    const size_t before = l->whole.length;
    const uint8_t *next = zeros_is(p, end) ? zeros_whole(p, end, &l->whole)
                                           : repeated_whole(&lane->repeated, l->spool, lane->row.number, at, p, end, &l->whole);
    if (!next || !trace_decode(l->whole.data + before, l->whole.data + l->whole.length, state, event)) {
        l->whole.length = before;
        return NULL;
    }
    return *from = next;
}

static const uint8_t *take_record(struct lanes *l, struct lane *lane, const uint8_t *p, const uint8_t *end, struct trace_state *state,
                                  const uint8_t **from)
{
    struct trace_event event;
    const uint8_t *next = repeated_is(p, end) || zeros_is(p, end) ? take_shortened(l, lane, p, end, state, &event, from)
                                                                  : trace_decode(p, end, state, &event);
    if (next)
        note_event(l, lane, &event);
    return next;
}

/* Store the whole records among the first `length` bytes of the buffer, or so many that they make a chunk. *used is 0 if there is
 * none. */
static bool store_records(struct lanes *l, struct lane *lane, size_t length, size_t *used, struct drd_error *e)
{
    struct trace_state state = lane->state;
    const uint8_t *p = l->buffer, *next, *end = p + length, *from = p;
    l->whole.length = 0;
    /* The buffer may have been enlarged for one large record. What follows that record is for the next chunk. */
    const uint8_t *full = length < LANE_CHUNK ? end : p + LANE_CHUNK;
    for (; p < full && l->whole.length < LANE_CHUNK && (next = take_record(l, lane, p, end, &state, &from)); p = next)
        ;
    *used = (size_t)(p - l->buffer);
    if (!*used)
        return true;
    const bool is_copied = l->whole.length;
    if (is_copied && !buffer_append(&l->whole, from, (size_t)(p - from), e))
        return false;
    const uint8_t *bytes = is_copied ? l->whole.data : l->buffer;
    const size_t size = is_copied ? l->whole.length : *used;
    uint64_t records = state.sequence - lane->state.sequence;
    if (!store_chunk_append(l->store, lane->row.number, &lane->state, bytes, size, records, e))
        return false;
    lane->state = state;
    lane->offset += *used;
    l->drained += *used;
    lane->row.events += records;
    lane->row.bytes += size;
    lane->changed = true;
    __atomic_store_n(&spool_slot(l->spool, lane->row.number)->drained, lane->offset, __ATOMIC_RELEASE);
    return true;
}

/* Give up on a stream that makes no sense, keeping what did. */
static void cut_off(struct lane *lane, const char *reason)
{
    if (!lane->row.incomplete_reason)
        lane->row.incomplete_reason = strdup(reason);
    lane->phase = LANE_DONE;
    lane->row.complete = false;
    lane->changed = true;
}

/* One chunk; a record larger than that makes a chunk of its own. */
static bool drain_chunk(struct lanes *l, struct lane *lane, uint64_t available, struct drd_error *e)
{
    size_t used = 0;
    for (uint64_t want = LANE_CHUNK;; want *= 2) {
        size_t length = available < want ? available : want;
        if (!reserve(l, length, e))
            return false;
        if (!spool_read(l->spool, lane->row.number, lane->offset, l->buffer, length, NULL)) {
            cut_off(lane, "a part of its recording buffer is missing");
            return true;
        }
        if (!store_records(l, lane, length, &used, e))
            return false;
        if (used)
            return true;
        if (length == available)
            break;
    }
    cut_off(lane, "its recording contains invalid data");
    return true;
}

static bool make_draft_whole(struct lanes *l, struct lane *lane, uint64_t at, uint64_t *length, struct drd_error *e)
{
    const uint8_t *draft = l->buffer + PACK_MAX;
    l->whole.length = 0;
    if (!repeated_whole(&lane->repeated, l->spool, lane->row.number, at, draft, draft + *length, &l->whole) ||
        !reserve(l, l->whole.length + PACK_MAX, e))
        return false;
    *length = l->whole.length;
    memcpy(l->buffer + PACK_MAX, l->whole.data, l->whole.length);
    return true;
}

/* Makes a record without a result from the header and the whole elements of a draft, at the start of l->buffer.
 * Returns its size. 0: the draft is lost or too short. */
static size_t draft_read(struct lanes *l, struct lane *lane, uint64_t length, struct trace_event *event, struct drd_error *e)
{
    const uint64_t head = lane->offset;
    struct unpack u;
    struct trace_state state = lane->state;
    uint32_t count = 0;
    if (length > SPOOL_SEGMENT * 64 || !reserve(l, length + PACK_MAX, e) ||
        !spool_read(l->spool, lane->row.number, head, l->buffer + PACK_MAX, length, NULL))
        return 0; /* lost with its segment: nothing that had happened yet */
    if (repeated_is(l->buffer + PACK_MAX, l->buffer + PACK_MAX + length) && !make_draft_whole(l, lane, head, &length, e))
        return 0;
    const uint8_t *end = l->buffer + PACK_MAX + length, *first = unpack_next(l->buffer + PACK_MAX, end, &u);
    if (!first || u.type != UNPACK_ARRAY)
        return 0;
    const uint8_t *p = first, *next;
    for (; count < u.count && p < end && (next = unpack_skip(p, end)); p = next)
        count++;
    uint8_t *start = pack_array_header(l->buffer, count);
    memmove(start, first, (size_t)(p - first));
    size_t size = (size_t)(start - l->buffer) + (size_t)(p - first);
    return count && trace_decode(l->buffer, l->buffer + size, &state, event) == l->buffer + size ? size : 0;
}

/* Stores the record that a killed process was writing. */
static bool drain_draft(struct lanes *l, struct lane *lane, uint64_t length, bool still_runs, struct drd_error *e)
{
    struct trace_event event;
    size_t used;
    const size_t size = draft_read(l, lane, length, &event, e);
    if (!size)
        return true;
    /* A process on a stalled disk cannot even die. Other processes that still run have gone on, or only sleep. */
    const bool has_gone_on = spool_head(l->spool, lane->row.number) != lane->offset;
    if (still_runs && (has_gone_on || call_limit(event.call, event.argument).form != CALL_LIMIT_NONE))
        return true;
    lane->row.draft = size;
    return store_records(l, lane, size, &used, e);
}

size_t lane_peek_draft(struct lanes *l, uint32_t process)
{
    struct trace_event event;
    struct lane *lane = &l->lane[process];
    if (lane->phase != LANE_ACTIVE || spool_head(l->spool, process) != lane->offset)
        return 0;
    const uint64_t length = __atomic_load_n(&spool_slot(l->spool, process)->draft, __ATOMIC_ACQUIRE);
    if (!length || length > LANE_PEEK_MOST)
        return 0;

    /* Reading a repeated record changes this state, which the whole record will need. */
    const struct repeated kept = lane->repeated;
    lane->repeated = (struct repeated){.at = kept.at};
    const bool is_copied = !kept.bytes.length || buffer_append(&lane->repeated.bytes, kept.bytes.data, kept.bytes.length, NULL);
    const size_t size = is_copied ? draft_read(l, lane, length, &event, NULL) : 0;
    repeated_fini(&lane->repeated);
    lane->repeated = kept;
    return spool_head(l->spool, process) == lane->offset ? size : 0;
}

static bool drain_until(struct lanes *l, struct lane *lane, uint64_t head, bool last, struct drd_error *e)
{
    while (lane->phase == LANE_ACTIVE && head > lane->offset && (last || head - lane->offset >= LANE_CHUNK))
        if (!drain_chunk(l, lane, head - lane->offset, e))
            return false;
    return true;
}

bool lane_drain(struct lanes *l, uint32_t process, bool last, struct drd_error *e)
{
    return drain_until(l, &l->lane[process], spool_head(l->spool, process), last, e);
}

bool lane_drain_to(struct lanes *l, uint32_t process, uint64_t head, struct drd_error *e)
{
    return drain_until(l, &l->lane[process], head, true, e);
}

bool lane_drain_chunk(struct lanes *l, uint32_t process, struct drd_error *e)
{
    struct lane *lane = &l->lane[process];
    uint64_t head = spool_head(l->spool, process);
    return lane->phase != LANE_ACTIVE || head < lane->offset + LANE_CHUNK || drain_chunk(l, lane, head - lane->offset, e);
}

static const char *reason_text(const struct spool_process *slot, char *out, size_t size)
{
    static const char *const text[] = {
        [SPOOL_REASON_NONE] = "recording ended", [SPOOL_REASON_NO_SPACE] = "no space left for the recording buffer",
        [SPOOL_REASON_MAX_SIZE] = "--max-size was reached", [SPOOL_REASON_STOPPED] = "it was still running when recording stopped",
        [SPOOL_REASON_STATIC] = "statically linked", [SPOOL_REASON_SETUID] = "set-user-ID or set-group-ID",
        [SPOOL_REASON_FORMAT] = "not a 64-bit program for this kind of processor",
        [SPOOL_REASON_STUCK] = "a thread kept the others from running for 10 s",
        [SPOOL_REASON_TRACED] = "another program traces it",
        [SPOOL_REASON_LATE_SIGNAL] = "a signal had to interrupt a long computation",
    };
    if (slot->reason == SPOOL_REASON_SYSTEM)
        snprintf(out, size, "a call that recording needs failed: %s", strerror(slot->status));
    else
        snprintf(out, size, "%s", slot->reason < sizeof text / sizeof *text ? text[slot->reason] : "unknown reason");
    return out;
}

bool lane_finish(struct lanes *l, uint32_t process, const char *reason, struct drd_error *e)
{
    struct lane *lane = &l->lane[process];
    const struct spool_process *slot = spool_slot(l->spool, process);
    char text[128];
    enum spool_state state = spool_state(l->spool, process); /* before the drain: what it says is then all there */
    if (!lane_drain(l, process, true, e))
        return false;
    const bool is_unfinished = state == SPOOL_RUNNING && lane->phase == LANE_ACTIVE, killed = is_unfinished && !reason;
    const uint64_t draft = is_unfinished ? __atomic_load_n(&slot->draft, __ATOMIC_ACQUIRE) : 0;
    if (draft && !drain_draft(l, lane, draft, !killed, e))
        return false;
    if (state == SPOOL_INCOMPLETE && !(reason && slot->reason == SPOOL_REASON_STOPPED))
        cut_off(lane, reason_text(slot, text, sizeof text));
    else if (reason)
        cut_off(lane, reason);
    else if (lane->phase == LANE_ACTIVE)
        lane->row.complete = true;
    if (killed && !l->spool->run->simulated && process && lane->row.status == -1) {
        lane->row.status = ends_status_find(l, process);
        lane->is_unwaited = lane->row.status != -1;
    }
    if (killed && slot->killed & SPOOL_KILL_SENT && (lane->row.status == -1 || lane->row.status == SIGKILL)) {
        lane->row.status = SIGKILL;
        lane->is_unwaited = false;
    }
    if (killed && l->spool->run->simulated && lane->row.status == -1 && slot->status > 0)
        lane->row.status = slot->status;
    lane->phase = LANE_DONE;
    lane->changed = true;
    if (lane->pidfd >= 0)
        close(lane->pidfd);
    lane->pidfd = -1;
    return true;
}

/* ---- commits ---- */

bool lanes_put_rows(struct lanes *l, struct drd_error *e)
{
    for (uint32_t i = 0; i < l->count; i++) {
        struct lane *lane = &l->lane[i];
        if (!lane->changed || !lane->row.node)
            continue;
        if (!store_process_put(l->store, &lane->row, e))
            return false;
        struct spool_process *slot = spool_slot(l->spool, i);
        slot->written[lane->puts % 2].events = lane->row.events;
        slot->written[lane->puts++ % 2].offset = lane->offset;
        lane->changed = false;
    }
    return true;
}

void lanes_committed(struct lanes *l, bool makes_room)
{
    for (uint32_t i = 0; i < l->count; i++) {
        const struct lane *lane = &l->lane[i];
        const bool is_over = lane->phase == LANE_DONE;
        uint64_t end = lane->offset / SPOOL_SEGMENT;
        if (is_over) /* also the last one, of which it may have used but a few bytes */
            end = (spool_head(l->spool, i) + spool_slot(l->spool, i)->draft) / SPOOL_SEGMENT + 1;
        spool_discard(l->spool, i, end, is_over || makes_room || !i ? 0 : SPOOL_POOL);
    }
}

bool lanes_close(struct lanes *l, struct drd_error *e)
{
    struct store_process **row = calloc(l->count + 1, sizeof *row);
    size_t count = 0;
    if (!row)
        return error_set(e, DRD_EXIT_CANNOT, "out of memory");

    /* The order of adoption depends on the machine. In a simulation, the order of numbers follows from the seed. */
    bool is_named = true;
    naming_restart(&l->naming);
    for (uint32_t i = 0; i < l->count && is_named; i++)
        if (l->lane[i].row.node) {
            row[count++] = &l->lane[i].row;
            l->lane[i].changed = true;
            is_named = !i || lane_name(l, i);
        }
    is_named = is_named && naming_apply(&l->naming, row, count);
    if (is_named)
        naming_close(row, count);
    free(row);
    return is_named ? lanes_put_rows(l, e) : error_set(e, DRD_EXIT_CANNOT, "out of memory");
}

uint64_t lanes_backlog(const struct lanes *l)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < l->count; i++)
        if (l->lane[i].phase == LANE_ACTIVE)
            sum += spool_head(l->spool, i) - l->lane[i].offset;
    return sum;
}
