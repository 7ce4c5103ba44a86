/* The bytes that sendfile(2) puts on a connection are in no buffer of the program, but they are part of a message. The
 * record holds them after the offset (SPECIAL_SENDFILE). A replay does not need them. */
#include "shim/shim.h"

#include <sys/stat.h>

#define SENT_MOST (16 << 20) /* No adapter decodes a longer message. */

/* The simulator may let other threads run after it has filled a buffer. They use the next buffers, and the ticket shows
 * whether one of them came round to this one. */
#define BUFFERS 4
static struct mail_sent buffers[BUFFERS] LARGE;
static uint64_t tickets;
static const struct mail_sent *latest; /* of the call that has just returned; NULL: not known */

long sendfile_simulate(const struct call *call)
{
    const uint64_t ticket = ++tickets;
    struct mail_sent *buffer = &buffers[ticket % BUFFERS];
    const long arg[6] = {call->arg[0], call->arg[1], call->arg[2], call->arg[3], (long)buffer, (long)ticket};
    const long result = simulated_call_with(call, arg);
    latest = buffer->ticket == ticket ? buffer : NULL;
    return result;
}

static size_t sent_length(const struct call *call, long result)
{
    if (result <= 0 || result > SENT_MOST)
        return 0;
    if (simulated)
        return latest ? (size_t)result : 0;

    struct stat out;
    bool is_socket = RAW(SYS_fstat, call->arg[0], &out) == 0 && S_ISSOCK(out.st_mode);
    return is_socket ? (size_t)result : 0;
}

static bool sent_read(const struct call *call, int64_t end, uint8_t *to, size_t length)
{
    if (simulated) {
        memcpy(to, latest->data, length);
        return true;
    }
    if (end < 0)
        end = RAW(SYS_lseek, call->arg[1], 0, SEEK_CUR);
    return end >= (int64_t)length && RAW(SYS_pread64, call->arg[1], to, length, end - length) == (long)length;
}

size_t sendfile_output_size(const struct call *call, long result)
{
    return sizeof(int64_t) + sent_length(call, result);
}

uint8_t *sendfile_output_write(const struct call *call, long result, uint8_t *p)
{
    int64_t end = -1;
    if (call->arg[2])
        shim_copy(&end, (const void *)call->arg[2], sizeof end);

    size_t length = sent_length(call, result);
    uint8_t *data = pack_bin_header(p, (uint32_t)(sizeof end + length));
    if (length && !sent_read(call, end, data + sizeof end, length)) {
        length = 0;
        data = pack_bin_header(p, sizeof end);
    }
    memcpy(data, &end, sizeof end);
    return data + sizeof end + length;
}
