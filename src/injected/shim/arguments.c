/* What a call takes and gives, as trace/calls.def says. The program's pointers and lengths may be wrong, and the kernel does not
 * look at all of them: what is read or written here goes through shim_copy, which survives an unmapped page. */
#include "shim/shim.h"

#include <fcntl.h>
#include <linux/aio_abi.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/uio.h>

#define PATH_LONGEST 4096

struct piece {
    uint8_t *data;
    size_t length;
};

/* A walk over the memory ranges that make up one argument's data. */
struct pieces {
    const struct call *call;
    int index;
    long result;
    size_t left;            /* bytes that still count */
    unsigned step, item, vector;
    long message;           /* of recvmmsg */
    bool bad;               /* a pointer of the program's leads nowhere */
    uint8_t scratch[24];
};

static bool fetch(void *to, const void *from, size_t n)
{
    return shim_copy(to, from, n) == 0;
}

/* As much of it as there is: a buffer may end before the struct that the table knows, and memory with it. */
static size_t fetch_some(void *to, const void *from, size_t n)
{
    size_t done = 0;
    if (fetch(to, from, n))
        return n;
    while (done < n) {
        size_t page = 4096 - ((uintptr_t)from + done) % 4096, part = page < n - done ? page : n - done;
        if (!fetch((uint8_t *)to + done, (const uint8_t *)from + done, part))
            return done;
        done += part;
    }
    return done;
}

/* Into the memory of the program, if it is there. */
static void place(void *to, const void *data, size_t n)
{
    shim_copy(to, data, n);
}

static bool piece_set(struct piece *piece, const void *data, size_t length)
{
    piece->data = (uint8_t *)(uintptr_t)data;
    piece->length = length;
    return true;
}

#define VECTORS_MOST 1024 /* UIO_MAXIOV: the kernel refuses more iovecs, and looks at no more messages */

/* The next non-empty iovec of an array of `count` at `array`, cut to what is left. */
static bool iov_next(struct pieces *it, long array, size_t count, struct piece *piece)
{
    struct iovec v;
    if (count > VECTORS_MOST)
        return it->bad = true, false;
    while (it->left && it->vector < count && !it->bad) {
        if (!fetch(&v, (const struct iovec *)array + it->vector++, sizeof v)) {
            it->bad = true;
        } else if (v.iov_len) {
            size_t n = v.iov_len < it->left ? v.iov_len : it->left;
            it->left -= n;
            return piece_set(piece, v.iov_base, n);
        }
    }
    return false;
}

static bool msg_in_next(struct pieces *it, const struct msghdr *from, struct piece *piece)
{
    struct msghdr m;
    if (!fetch(&m, from, sizeof m))
        return it->bad = true, false;
    return iov_next(it, (long)m.msg_iov, m.msg_iovlen, piece);
}

#define NAME_LONGEST 128 /* struct sockaddr_storage */
static uint8_t zeros[4096] LARGE;

/* Header, name, control, data. The kernel tells the whole length of a name that had too little room: what is missing are zeros. */
static bool msg_out_next(struct pieces *it, const struct msghdr *from, struct piece *piece)
{
    struct msghdr m;
    if (!fetch(&m, from, sizeof m))
        return it->bad = true, false;
    uint32_t name = !m.msg_name ? 0 : m.msg_namelen < NAME_LONGEST ? m.msg_namelen : NAME_LONGEST;
    uint32_t room = it->call->nr == SYS_recvmsg && it->call->capacity < name ? it->call->capacity : name;
    switch (it->step++) {
    case 0: {
        uint32_t head[3] = {name, (uint32_t)m.msg_controllen, (uint32_t)m.msg_flags};
        memcpy(it->scratch, head, sizeof head);
        return piece_set(piece, it->scratch, sizeof head);
    }
    case 1:
        return piece_set(piece, m.msg_name, room);
    case 2:
        return piece_set(piece, zeros, name - room);
    case 3:
        return piece_set(piece, m.msg_control, m.msg_controllen);
    default:
        return iov_next(it, (long)m.msg_iov, m.msg_iovlen, piece);
    }
}

/* What sendmmsg took of each message. */
static bool mmsg_sent_next(struct pieces *it, struct mmsghdr *all, struct piece *piece)
{
    if (it->message >= it->result)
        return false;
    return piece_set(piece, &all[it->message++].msg_len, sizeof all->msg_len);
}

/* For each message received: its length, then as one of recvmsg. What its buffers had no room for (MSG_TRUNC) are zeros: the length tells
 * where the next one begins. */
static bool mmsg_out_next(struct pieces *it, struct mmsghdr *all, struct piece *piece)
{
    for (; it->message < it->result; it->message++, it->step = it->vector = 0) {
        struct mmsghdr *m = &all[it->message];
        if (it->step == 0) {
            it->left = m->msg_len;
            it->step = 1;
            return piece_set(piece, &m->msg_len, sizeof m->msg_len);
        }
        it->step--;
        bool more = msg_out_next(it, &m->msg_hdr, piece);
        it->step++;
        if (more)
            return true;
        if (it->left && !it->bad) {
            size_t part = it->left < sizeof zeros ? it->left : sizeof zeros;
            it->left -= part;
            return piece_set(piece, zeros, part);
        }
    }
    return false;
}

/* For each message sent: its length, then its data. */
static bool mmsg_in_next(struct pieces *it, struct piece *piece)
{
    const struct mmsghdr *all = (const struct mmsghdr *)it->call->arg[it->index];
    unsigned count = (unsigned)it->call->arg[it->index + 1];
    for (; it->item < count && it->item < VECTORS_MOST; it->item++, it->vector = 0, it->step = 0) {
        struct mmsghdr m;
        if (!fetch(&m, all + it->item, sizeof m))
            return it->bad = true, false;
        if (it->step == 0) {
            uint32_t total = 0;
            struct iovec v;
            for (size_t i = 0; it->left && i < m.msg_hdr.msg_iovlen && i < VECTORS_MOST && fetch(&v, m.msg_hdr.msg_iov + i, sizeof v); i++)
                total += (uint32_t)v.iov_len;
            it->step = 1;
            memcpy(it->scratch, &total, 4);
            return piece_set(piece, it->scratch, 4);
        }
        if (iov_next(it, (long)m.msg_hdr.msg_iov, m.msg_hdr.msg_iovlen, piece))
            return true;
    }
    return false;
}

HOT uint8_t *put_aio_head(uint8_t *p, const struct iocb *cb, uint32_t length)
{
    uint32_t durable = cb->aio_rw_flags & (RWF_DSYNC | RWF_SYNC) ? AIO_DURABLE : 0;
    uint32_t head[AIO_HEAD / 4] = {cb->aio_fildes, cb->aio_lio_opcode | durable, 0, 0, length};
    memcpy(head + 2, &cb->aio_offset, 8);
    memcpy(p, head, sizeof head);
    return p + sizeof head;
}

/* For each block handed to the disk: u32 fd, u32 opcode, u64 offset, u32 length, data. */
static bool aio_submit_next(struct pieces *it, struct piece *piece)
{
    struct iocb *const *all = (struct iocb *const *)it->call->arg[it->index], *one, cb;
    for (; it->item < (unsigned long)it->call->arg[1]; it->item++, it->vector = 0, it->step = 0) {
        if (!fetch(&one, all + it->item, sizeof one) || !fetch(&cb, one, sizeof cb))
            return it->bad = true, false;
        bool vector = cb.aio_lio_opcode == IOCB_CMD_PWRITEV;
        bool writes = it->left && (vector || cb.aio_lio_opcode == IOCB_CMD_PWRITE); /* of a call that failed nothing was taken */
        if (it->step == 0) {
            struct iovec v;
            uint32_t total = writes && !vector ? (uint32_t)cb.aio_nbytes : 0;
            for (size_t i = 0; vector && i < cb.aio_nbytes && i < VECTORS_MOST && fetch(&v, (struct iovec *)cb.aio_buf + i, sizeof v); i++)
                total += (uint32_t)v.iov_len;
            put_aio_head(it->scratch, &cb, total);
            it->step = 1;
            return piece_set(piece, it->scratch, AIO_HEAD);
        }
        if (vector && iov_next(it, (long)cb.aio_buf, cb.aio_nbytes, piece))
            return true;
        if (writes && !vector && it->step == 1) {
            it->step = 2;
            return piece_set(piece, (void *)cb.aio_buf, cb.aio_nbytes);
        }
    }
    return false;
}

/* The events, then what each finished read brought. */
static bool aio_events_next(struct pieces *it, struct piece *piece)
{
    const struct io_event *all = (const struct io_event *)it->call->arg[it->index];
    struct io_event event;
    struct iocb cb;
    if (it->step == 0) {
        it->step = 1;
        return piece_set(piece, all, (size_t)it->result * sizeof *all);
    }
    for (; it->item < (unsigned long)it->result; it->item++, it->vector = 0) {
        if (!fetch(&event, all + it->item, sizeof event) || event.res <= 0 || !fetch(&cb, (void *)event.obj, sizeof cb))
            continue;
        if (cb.aio_lio_opcode == IOCB_CMD_PREAD) {
            it->item++;
            return piece_set(piece, (void *)cb.aio_buf, (size_t)event.res);
        }
        if (cb.aio_lio_opcode != IOCB_CMD_PREADV)
            continue;
        if (!it->vector)
            it->left = (size_t)event.res;
        if (iov_next(it, (long)cb.aio_buf, cb.aio_nbytes, piece))
            return true;
    }
    return false;
}

static void pieces_output(struct pieces *it, const struct call *call, int index, long result)
{
    *it = (struct pieces){.call = call, .index = index, .result = result, .left = result > 0 ? (size_t)result : 0};
}

/* How many elements a call whose result counts them has put into its buffer. The result may be larger: MSG_TRUNC tells the true length of a
 * datagram, and a size of 0 asks for the length alone (recv(2), getxattr(2)). */
static size_t returned(const struct call *call, int index, long result)
{
    size_t count = result > 0 ? (size_t)result : 0;
    if (call->nr == SYS_sched_getaffinity || index == 5)
        return count;
    size_t room = (size_t)call->arg[index + 1];
    return count < room ? count : room;
}

/* The kernel writes whole words, and counts one bit less than the program says: copy_nodes_to_user in its mm/mempolicy.c. */
static size_t nodemask_length(size_t bits)
{
    return bits ? (bits - 1 + 63) / 64 * 8 : 0;
}

#define DESCRIPTORS_MOST (1 << 20) /* select(2) looks at no more than the process can have */

/* The kernel takes an int, and refuses a negative one. */
static size_t fdset_length(int descriptors)
{
    int count = descriptors < 0 ? 0 : descriptors < DESCRIPTORS_MOST ? descriptors : DESCRIPTORS_MOST;
    return ((size_t)count + 63) / 64 * 8;
}

/* Bytes of an output that is one range of memory. */
static size_t output_length(const struct pieces *it)
{
    const struct call *call = it->call;
    uint16_t code = call->info->argument[it->index];
    long result = it->result;
    switch (KIND_OF(code)) {
    case KIND_OUT: return KIND_PARAMETER(code);
    case KIND_OUT_RET: return returned(call, it->index, result) * KIND_PARAMETER(code);
    case KIND_OUT_LEN: return (size_t)call->arg[KIND_PARAMETER(code)];
    case KIND_LEN_PTR: return 4;
    case KIND_ADDR_OUT: {
        uint32_t length = 0;
        fetch(&length, (void *)call->arg[it->index + 1], sizeof length);
        return length < call->capacity ? length : call->capacity;
    }
    default: break;
    }
    switch (KIND_PARAMETER(code)) {
    case SPECIAL_OFFSET: case SPECIAL_SENDFILE: return 8;
    case SPECIAL_FCNTL: case SPECIAL_IOCTL: case SPECIAL_PRCTL: case SPECIAL_KEYCTL: case SPECIAL_WRITTEN:
        return written_size(call, it->index, result);
    case SPECIAL_POLLFD: return result ? (uint32_t)call->arg[1] * sizeof(struct pollfd) : 0; /* the kernel takes an unsigned int */
    case SPECIAL_FDSET: return fdset_length((int)call->arg[0]);
    case SPECIAL_TIMEVAL: return 16;
    case SPECIAL_GROUPS: return call->arg[0] ? (size_t)result * 4 : 0;
    case SPECIAL_NODEMASK: return nodemask_length((size_t)call->arg[2]);
    case SPECIAL_MAPPING: return memory_mapping_length(call, result);
    case SPECIAL_MSGRCV: return sizeof(long) + (size_t)result;
    }
    return 0;
}

/* vmsplice(2) fills memory from the end of a pipe that is for reading. A replay finds in the record whether it did. */
static bool pipe_brings(const struct call *call)
{
    return shim_world == WORLD_TRACE || (RAW(SYS_fcntl, call->arg[0], F_GETFL) & O_ACCMODE) == O_RDONLY;
}

static HOT bool output_next(struct pieces *it, struct piece *piece)
{
    long p = it->call->arg[it->index];
    uint16_t code = it->call->info->argument[it->index];
    if (KIND_OF(code) == KIND_IOV_OUT)
        return iov_next(it, p, (size_t)it->call->arg[KIND_PARAMETER(code)], piece);
    if (code == (KIND_SPECIAL | SPECIAL_VMSPLICE))
        return pipe_brings(it->call) && iov_next(it, p, (size_t)it->call->arg[2], piece);
    if (code == (KIND_SPECIAL | SPECIAL_MSG_OUT))
        return msg_out_next(it, (const struct msghdr *)p, piece);
    if (code == (KIND_SPECIAL | SPECIAL_AIO_EVENTS))
        return aio_events_next(it, piece);
    if (code == (KIND_SPECIAL | SPECIAL_MMSG_IN))
        return mmsg_sent_next(it, (struct mmsghdr *)p, piece);
    if (code == (KIND_SPECIAL | SPECIAL_MMSG_OUT))
        return mmsg_out_next(it, (struct mmsghdr *)p, piece);
    if (it->step++) {
        void *behind = NULL;
        size_t length = it->step == 2 && KIND_OF(code) == KIND_SPECIAL ? written_behind(it->call, it->result, &behind) : 0;
        return length && piece_set(piece, behind, length);
    }
    if (code == (KIND_SPECIAL | SPECIAL_MAPPING))
        p = it->result;
    return piece_set(piece, (void *)p, output_length(it));
}

/* Most lengths are of type size_t. Those of addresses, options and names are an int, and a wrong one is refused. */
static size_t given_length(const struct call *call, int index)
{
    long given = call->arg[index];
    switch (call->nr) {
    case SYS_bind: case SYS_connect: case SYS_setsockopt: case SYS_sethostname: case SYS_setdomainname:
        return (int)given < 0 ? 0 : (size_t)(int)given;
    case SYS_sendto:
        return index != 5 ? (size_t)given : (int)given < 0 ? 0 : (size_t)(int)given;
    default:
        return (size_t)given;
    }
}

static HOT bool input_next(struct pieces *it, struct piece *piece)
{
    const struct call *call = it->call;
    long p = call->arg[it->index];
    uint16_t code = call->info->argument[it->index];
    size_t length = 0;
    switch (KIND_OF(code)) {
    case KIND_IOV_IN: return iov_next(it, p, (size_t)call->arg[KIND_PARAMETER(code)], piece);
    case KIND_IN: length = KIND_PARAMETER(code); break;
    case KIND_IN_LEN: length = given_length(call, KIND_PARAMETER(code)); break;
    case KIND_SPECIAL:
        switch (KIND_PARAMETER(code)) {
        case SPECIAL_MSG_IN: return msg_in_next(it, (const struct msghdr *)p, piece);
        case SPECIAL_MMSG_IN: return mmsg_in_next(it, piece);
        case SPECIAL_AIO_SUBMIT: return aio_submit_next(it, piece);
        case SPECIAL_TIMEVAL: length = 16; break;
        }
        break;
    default: break;
    }
    if (it->step++)
        return false;
    return piece_set(piece, (void *)p, length < it->left ? length : it->left);
}

/* Some calls fill what another argument leads to, see written_behind. */
static bool argument_is_null(const struct call *call, int index)
{
    const uint16_t code = call->info->argument[index];
    return !call->arg[index] && code != (KIND_SPECIAL | SPECIAL_MAPPING) && code != (KIND_SPECIAL | SPECIAL_KEYCTL);
}

/* Is the input an integer, whatever the program means by it? */
static bool input_is_int(uint16_t code)
{
    switch (KIND_OF(code)) {
    case KIND_INT: case KIND_FD: case KIND_LONG: return true;
    case KIND_SPECIAL: return KIND_PARAMETER(code) == SPECIAL_FCNTL || KIND_PARAMETER(code) == SPECIAL_IOCTL ||
                                   KIND_PARAMETER(code) == SPECIAL_KEYCTL;
    default: return false;
    }
}

/* Requests whose third argument is a number; with the others it is a pointer, or whatever the register held. fcntl(2). */
static bool fcntl_takes_int(long request)
{
    switch (request) {
    case F_DUPFD: case F_DUPFD_CLOEXEC: case F_SETFD: case F_SETFL: case F_SETOWN: case F_SETSIG: case F_SETLEASE:
    case F_NOTIFY: case F_SETPIPE_SZ: case F_ADD_SEALS:
        return true;
    }
    return false;
}

/* The mode of an open that creates nothing is not read: open(2). */
static bool mode_is_ignored(const struct call *call, int i)
{
    int flags = call->nr == SYS_open ? 1 : call->nr == SYS_openat ? 2 : -1;
    return flags > 0 && flags == i - 1 && !(call->arg[flags] & (O_CREAT | __O_TMPFILE));
}

static HOT int64_t input_int(const struct call *call, int i)
{
    uint16_t code = call->info->argument[i];
    if (KIND_OF(code) == KIND_LONG || code == (KIND_SPECIAL | SPECIAL_KEYCTL))
        return call->arg[i];
    if (code == (KIND_SPECIAL | SPECIAL_IOCTL) || mode_is_ignored(call, i) ||
        (code == (KIND_SPECIAL | SPECIAL_FCNTL) && !fcntl_takes_int(call->arg[1])))
        return 0;
    return (int32_t)call->arg[i];
}

static size_t input_length(const struct call *call, int i, size_t limit, bool *bad)
{
    struct pieces it;
    struct piece piece;
    size_t total = 0;
    it = (struct pieces){.call = call, .index = i, .left = limit};
    while (input_next(&it, &piece))
        total += piece.length;
    *bad = it.bad;
    return total;
}

size_t inputs_bytes(const struct call *call)
{
    size_t total = 0;
    for (int i = 0; i < 6; i++) {
        uint16_t code = call->info->argument[i];
        bool bad;
        if (kind_has_input(code) && !input_is_int(code) && KIND_OF(code) != KIND_PATH && call->arg[i])
            total += input_length(call, i, SIZE_MAX, &bad);
    }
    return total;
}

HOT void inputs_each(const struct call *call, void (*take)(void *, const void *, size_t), void *context)
{
    for (int i = 0; i < 6; i++) {
        uint16_t code = call->info->argument[i];
        struct pieces it = {.call = call, .index = i, .left = SIZE_MAX};
        struct piece piece;
        if (!kind_has_input(code) || input_is_int(code) || KIND_OF(code) == KIND_PATH || !call->arg[i])
            continue;
        while (input_next(&it, &piece))
            take(context, piece.data, piece.length);
    }
}

HOT size_t inputs_size(const struct call *call, size_t limit)
{
    size_t total = 16 + 6 * PACK_MAX;
    const struct call_shape *shape = call_shape(call->info);
    if (!shape->path && !shape->data)
        return total;
    for (int i = 0; i < 6; i++) {
        uint16_t code = call->info->argument[i];
        bool bad;
        if (!kind_has_input(code))
            continue;
        if (KIND_OF(code) == KIND_PATH)
            total += PATH_LONGEST;
        else if (!input_is_int(code) && call->arg[i])
            total += input_length(call, i, limit, &bad);
    }
    return total;
}

#define INPUT_LARGE 65536

/* A record and its replay must agree on this, so it is asked here alone. */
bool inputs_size_is_large(size_t size)
{
    return size > INPUT_LARGE;
}

bool inputs_are_large(const struct call *call)
{
    return inputs_size_is_large(inputs_size(call, SIZE_MAX));
}

/* At most how many bytes of each argument's data the kernel took. Results that count messages or blocks, or name something, do
 * not tell; but of a call that failed nothing was taken, and its length may be any number. */
size_t inputs_taken(const struct call *call, long result)
{
    if (result < 0)
        return 0;
    switch (call->nr) {
    case SYS_write: case SYS_pwrite64: case SYS_writev: case SYS_pwritev: case SYS_pwritev2: case SYS_sendto: case SYS_sendmsg:
        return (size_t)result;
    default:
        return SIZE_MAX;
    }
}

static uint8_t *input_write_path(uint8_t *p, long address)
{
    long n = address ? shim_string((const char *)address, PATH_LONGEST) : -1;
    if (n < 0)
        return *p = 0xc0, p + 1;
    p = pack_str_header(p, (uint32_t)n);
    memcpy(p, (void *)address, (size_t)n);
    return p + n;
}

static uint8_t *input_write_data(const struct call *call, int i, uint8_t *p, size_t limit)
{
    bool bad;
    size_t total = input_length(call, i, limit, &bad);
    uint8_t *start = p;
    struct pieces it = {.call = call, .index = i, .left = limit};
    struct piece piece;
    p = pack_bin_header(p, (uint32_t)total);
    while (!bad && input_next(&it, &piece)) {
        bad = !fetch(p, piece.data, piece.length);
        p += piece.length;
    }
    if (bad)
        return *start = 0xc0, start + 1;
    return p;
}

/* `limit`: bytes of data that count, SIZE_MAX all; `data` false: nil in the place of data, it stands in TRACE_ENTER. */
HOT uint8_t *inputs_write(const struct call *call, uint8_t *p, size_t limit, bool data)
{
    for (int i = 0; i < 6; i++) {
        uint16_t code = call->info->argument[i];
        if (!kind_has_input(code))
            continue;
        if (input_is_int(code))
            p = pack_int(p, input_int(call, i));
        else if (KIND_OF(code) == KIND_PATH)
            p = input_write_path(p, call->arg[i]);
        else if (!data || !call->arg[i])
            *p++ = 0xc0;
        else
            p = input_write_data(call, i, p, limit);
    }
    return p;
}

/* Is the input as long as the program wants, and so what goes out, and no struct that says what the call is to do? */
static bool code_sends(uint16_t code)
{
    switch (KIND_OF(code)) {
    case KIND_IN_LEN: case KIND_IOV_IN: return true;
    case KIND_SPECIAL:
        return KIND_PARAMETER(code) == SPECIAL_MSG_IN || KIND_PARAMETER(code) == SPECIAL_MMSG_IN ||
               KIND_PARAMETER(code) == SPECIAL_AIO_SUBMIT;
    default: return false;
    }
}

/* What a row of the table comes to, found out once. */
HOT const struct call_shape *call_shape(const struct call_info *info)
{
    static struct call_shape shapes[CALL_MAX];
    struct call_shape *s = &shapes[info - call_table];
    if (s->known)
        return s;
    for (int i = 0; i < 6; i++) {
        uint16_t code = info->argument[i];
        bool input = kind_has_input(code);
        s->inputs = (uint8_t)(s->inputs + input);
        s->outputs = (uint8_t)(s->outputs + (kind_has_output(code) != 0));
        s->path |= input && KIND_OF(code) == KIND_PATH;
        s->sends |= input && code_sends(code);
        s->data |= input && !input_is_int(code) && KIND_OF(code) != KIND_PATH;
    }
    s->known = true;
    return s;
}

HOT size_t outputs_size(const struct call *call, long result)
{
    size_t total = 16;
    for (int i = 0; i < 6; i++) {
        if (!kind_has_output(call->info->argument[i]))
            continue;
        total += PACK_MAX;
        if (call->info->argument[i] == (KIND_SPECIAL | SPECIAL_SENDFILE))
            total += sendfile_output_size(call, result);
        struct pieces it;
        struct piece piece;
        pieces_output(&it, call, i, result);
        while (!argument_is_null(call, i) && output_next(&it, &piece))
            total += piece.length;
    }
    return total;
}

static bool piece_overlaps(struct piece piece, const void *at, size_t length)
{
    return at && (uintptr_t)at < (uintptr_t)piece.data + piece.length && (uintptr_t)piece.data < (uintptr_t)at + length;
}

static bool vectors_overlap(struct piece memory, long array, size_t count)
{
    struct pieces it = {.left = SIZE_MAX};
    struct piece piece;
    while (iov_next(&it, array, count, &piece))
        if (piece_overlaps(memory, piece.data, piece.length))
            return true;
    return false;
}

/* `stride` is the size of an element, which begins with a struct msghdr. */
static bool messages_overlap(struct piece memory, const uint8_t *array, size_t count, size_t stride)
{
    struct msghdr m;
    for (size_t i = 0; i < count && i < VECTORS_MOST && fetch(&m, array + i * stride, sizeof m); i++) {
        if (piece_overlaps(memory, array + i * stride, stride) || piece_overlaps(memory, m.msg_name, NAME_LONGEST))
            return true;
        if (piece_overlaps(memory, m.msg_control, m.msg_controllen) || vectors_overlap(memory, (long)m.msg_iov, m.msg_iovlen))
            return true;
    }
    return false;
}

static bool output_may_cover(const struct call *call, int index, struct piece memory)
{
    const uint16_t code = call->info->argument[index];
    const void *at = (void *)call->arg[index];
    const size_t count = (size_t)call->arg[2];
    if (KIND_OF(code) == KIND_IOV_OUT)
        return vectors_overlap(memory, call->arg[index], (size_t)call->arg[KIND_PARAMETER(code)]);

    switch (KIND_OF(code) == KIND_SPECIAL ? KIND_PARAMETER(code) : 0) {
    case SPECIAL_MAPPING: return false;
    case SPECIAL_VMSPLICE: return vectors_overlap(memory, call->arg[index], count);
    case SPECIAL_MSG_OUT: return messages_overlap(memory, at, 1, sizeof(struct msghdr));
    case SPECIAL_MMSG_IN:
    case SPECIAL_MMSG_OUT: return messages_overlap(memory, at, count, sizeof(struct mmsghdr));
    case SPECIAL_AIO_EVENTS: return piece_overlaps(memory, at, count * sizeof(struct io_event));
    case SPECIAL_MSGRCV: return piece_overlaps(memory, at, sizeof(long) + count);
    default: break;
    }
    struct pieces it;
    pieces_output(&it, call, index, INT32_MAX);
    return piece_overlaps(memory, at, output_length(&it));
}

bool outputs_may_cover(const struct call *call, uintptr_t from, size_t bytes)
{
    struct call known = *call; /* In a replay, a thread waits for its turn before the gate has looked its call up. */
    known.info = call_info(call->nr);
    for (int i = 0; known.info && i < 6; i++)
        if (kind_has_output(known.info->argument[i]) && output_may_cover(&known, i, (struct piece){(uint8_t *)from, bytes}))
            return true;
    return false;
}

static uint8_t *output_write(const struct call *call, int i, long result, uint8_t *p)
{
    struct pieces it;
    struct piece piece;
    size_t total = 0, done = 0;
    pieces_output(&it, call, i, result);
    while (output_next(&it, &piece))
        total += piece.length;
    uint8_t *data = pack_bin_header(p, (uint32_t)total);
    pieces_output(&it, call, i, result);
    while (output_next(&it, &piece)) {
        size_t there = fetch_some(data + done, piece.data, piece.length);
        done += there;
        if (there < piece.length)
            break;
    }
    if (done == total)
        return data + done;
    uint8_t *shorter = pack_bin_header(p, (uint32_t)done); /* its header may be shorter, too */
    memmove(shorter, data, done);
    return shorter + done;
}

HOT uint8_t *outputs_write(const struct call *call, long result, uint8_t *p)
{
    for (int i = 0; i < 6; i++) {
        if (!kind_has_output(call->info->argument[i]))
            continue;
        if (call->info->argument[i] == (KIND_SPECIAL | SPECIAL_SENDFILE))
            p = sendfile_output_write(call, result, p);
        else if (argument_is_null(call, i))
            *p++ = 0xc0;
        else
            p = output_write(call, i, result, p);
    }
    return p;
}

/* recvmsg: the header tells how much of each part there is. */
static void msg_apply(struct msghdr *to, const uint8_t *data, size_t length)
{
    uint32_t head[3];
    struct msghdr m;
    if (length < sizeof head || !fetch(&m, to, sizeof m))
        return;
    memcpy(head, data, sizeof head);
    data += sizeof head, length -= sizeof head;
    if ((size_t)head[0] + head[1] > length)
        return;
    if (m.msg_name) {
        place(m.msg_name, data, head[0] < m.msg_namelen ? head[0] : m.msg_namelen);
        m.msg_namelen = head[0];
    }
    data += head[0], length -= head[0];
    if (m.msg_control)
        place(m.msg_control, data, head[1]);
    m.msg_controllen = head[1];
    m.msg_flags = (int)head[2];
    place(to, &m, sizeof m);
    data += head[1], length -= head[1];
    struct iovec v;
    for (size_t i = 0; length && i < m.msg_iovlen && fetch(&v, m.msg_iov + i, sizeof v); i++) {
        size_t n = v.iov_len < length ? v.iov_len : length;
        place(v.iov_base, data, n);
        data += n, length -= n;
    }
}

static void mmsg_apply(struct mmsghdr *all, long count, const uint8_t *data, size_t length)
{
    for (long i = 0; i < count && length >= 16; i++) {
        uint32_t size[3]; /* of data, name, control */
        memcpy(size, data, sizeof size);
        size_t whole = 12ul + size[0] + size[1] + size[2];
        place(&all[i].msg_len, &size[0], sizeof all[i].msg_len);
        if (whole > length - 4)
            return;
        msg_apply(&all[i].msg_hdr, data + 4, whole);
        data += 4 + whole, length -= 4 + whole;
    }
}

/* The program's poll() array keeps fd and events; only revents is the kernel's. */
static void poll_apply(struct pollfd *fds, size_t count, const uint8_t *data, size_t length)
{
    for (size_t i = 0; i < count; i++) {
        short revents = (i + 1) * sizeof *fds <= length ? ((const struct pollfd *)(const void *)data)[i].revents : 0;
        place(&fds[i].revents, &revents, sizeof revents);
    }
}

static void output_apply(const struct call *call, int i, long result, const uint8_t *data, size_t length)
{
    uint16_t code = call->info->argument[i];
    long p = call->arg[i];
    if (code == (KIND_SPECIAL | SPECIAL_MSG_OUT)) {
        msg_apply((struct msghdr *)p, data, length);
    } else if (code == (KIND_SPECIAL | SPECIAL_MMSG_OUT)) {
        mmsg_apply((struct mmsghdr *)p, result, data, length);
    } else if (code == (KIND_SPECIAL | SPECIAL_POLLFD)) {
        poll_apply((struct pollfd *)p, (uint32_t)call->arg[1], data, length);
    } else if (KIND_OF(code) == KIND_ADDR_OUT) {
        place((void *)p, data, length); /* its length pointer follows with a value of its own */
    } else if (code == (KIND_SPECIAL | SPECIAL_AIO_EVENTS)) {
        struct pieces it;
        struct piece piece;
        pieces_output(&it, call, i, result);
        size_t events = (size_t)result * sizeof(struct io_event);
        if (events > length)
            return;
        place((void *)p, data, events);
        if (departure_watches())
            addresses_completed((struct io_event *)p, result);
        it.step = 1; /* the events are there */
        data += events;
        length -= events;
        while (output_next(&it, &piece) && piece.length <= length) {
            place(piece.data, data, piece.length);
            data += piece.length, length -= piece.length;
        }
    } else {
        struct pieces it;
        struct piece piece;
        pieces_output(&it, call, i, result);
        while (output_next(&it, &piece) && length) {
            size_t n = piece.length < length ? piece.length : length;
            place(piece.data, data, n);
            data += n, length -= n;
        }
    }
}

/* `count`: of outputs in the record. One of before may lack the last ones, which nobody took down then. */
void outputs_apply(const struct call *call, long result, uint8_t **p, uint32_t count)
{
    for (int i = 0; i < 6 && count; i++) {
        if (!kind_has_output(call->info->argument[i]))
            continue;
        count--;
        size_t length;
        const uint8_t *data = trace_blob(p, &length);
        if (data && !argument_is_null(call, i))
            output_apply(call, i, result, data, length);
    }
}

/* Up to 48 bytes around `offset` of one piece, which begins at `before` of the argument's data; printable ones as they are. */
static void excerpt(char *text, size_t size, const uint8_t *data, size_t length, size_t offset, size_t before)
{
    char *end = text + size, *at = text_append(text, end, "at ");
    at = text_append_int(at, end, (int64_t)(before + offset));
    at = text_append(at, end, ": \"");
    size_t from = offset > 16 ? offset - 16 : 0;
    for (size_t i = from; i < length && i < from + 48; i++) {
        char one[5] = {(char)data[i], 0};
        if (data[i] < 32 || data[i] > 126 || data[i] == '"' || data[i] == '\\') {
            one[0] = '\\', one[1] = 'x', one[2] = "0123456789abcdef"[data[i] >> 4];
            one[3] = "0123456789abcdef"[data[i] & 15], one[4] = 0;
        }
        at = text_append(at, end, one);
    }
    text_append(at, end, "\"");
}

/* Of a large input that the kernel refused nothing was recorded but how many pieces it had. */
static bool is_refused(const struct call *call, int i, size_t recorded)
{
    bool bad;
    return inputs_are_large(call) && input_length(call, i, 0, &bad) == recorded;
}

static void compare_data(const struct call *call, int i, const uint8_t *data, size_t length)
{
    struct pieces it = {.call = call, .index = i, .left = is_refused(call, i, length) ? 0 : SIZE_MAX};
    struct piece piece;
    size_t offset = 0, offered = 0;
    char expected[400], got[400];
    while (input_next(&it, &piece)) {
        size_t n = piece.length < length - offset ? piece.length : length - offset;
        offered += piece.length;
        if (n && memcmp(piece.data, data + offset, n) &&
            !(departure_watches() && addresses_same(call, data + offset, piece.data, n))) {
            size_t k = 0;
            while (piece.data[k] == data[offset + k])
                k++;
            excerpt(expected, sizeof expected, data + offset, n, k, offset);
            excerpt(got, sizeof got, piece.data, n, k, offset);
            stream.file->offset = offset + k;
            trace_differs((int)call->nr, (unsigned)i, "the data differs", expected, got);
            return; /* the call is judged as a whole */
        }
        offset += n;
    }
    if (offered < length || (offered > length && !inputs_are_large(call))) {
        text_append(text_append_int(expected, expected + sizeof expected, (int64_t)length), expected + sizeof expected, " bytes");
        text_append(text_append_int(got, got + sizeof got, (int64_t)offered), got + sizeof got, " bytes");
        trace_diverged((int)call->nr, (unsigned)i, "the length of the data differs", expected, got);
    }
}

/* keyctl(2) has more arguments than most of its operations take: the others are whatever the registers held. */
static bool is_taken(const struct call *call, int i)
{
    static const char count[] = "213132312243431213044124444443423"; /* by operation: linux/keyctl.h, keyctl(2) */
    uint32_t operation = (uint32_t)call->arg[0];
    return call->nr != SYS_keyctl || operation >= sizeof count - 1 || i <= count[operation] - '0';
}

static void compare_int(const struct call *call, int i, int64_t recorded)
{
    char expected[32], got[32];
    if (recorded == input_int(call, i) || !is_taken(call, i))
        return;
    text_append_int(expected, expected + sizeof expected, recorded);
    text_append_int(got, got + sizeof got, input_int(call, i));
    trace_diverged((int)call->nr, (unsigned)i, "the argument differs", expected, got);
}

static void compare_path(const struct call *call, int i, const uint8_t *data, size_t length)
{
    char expected[512], got[512];
    const char *given = (const char *)call->arg[i];
    long n = shim_string(given, PATH_LONGEST);
    if (n == (long)length && !memcmp(given, data, length))
        return;
    if (n < 0)
        given = "(not readable)";
    text_copy(got, sizeof got, given);
    text_copy(expected, length + 1 < sizeof expected ? length + 1 : sizeof expected, (const char *)data);
    trace_diverged((int)call->nr, (unsigned)i, "the path differs", expected, got);
}

void inputs_compare(const struct call *call, uint8_t **p)
{
    for (int i = 0; i < 6; i++) {
        uint16_t code = call->info->argument[i];
        size_t length;
        const uint8_t *data;
        if (!kind_has_input(code))
            continue;
        if (input_is_int(code)) {
            compare_int(call, i, trace_int(p));
        } else if ((data = trace_blob(p, &length))) {
            if (KIND_OF(code) == KIND_PATH)
                compare_path(call, i, data, length);
            else
                compare_data(call, i, data, length);
        }
    }
}
