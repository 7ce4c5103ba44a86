/* Logs are often preallocated with megabytes of zeros. The spool gets only their number: see SPOOL_ZEROS. */
#include "shim/shim.h"

#define ZEROS_LEAST (64u << 10)

static bool are_zeros(const uint8_t *data, size_t size)
{
    static uint64_t block[512];
    for (size_t at = 0; at < size; at += sizeof block) {
        const size_t length = size - at < sizeof block ? size - at : sizeof block;
        uint64_t bits = 0;
        if (shim_copy(block, data + at, length)) /* The rest of a short block still has the zeros of the one before. */
            return false;
        for (size_t i = 0; i < sizeof block / sizeof *block; i++)
            bits |= block[i];
        if (bits)
            return false;
    }
    return true;
}

bool zeros_record(const struct call *call, long result)
{
    const bool is_write = call->nr == SYS_write || call->nr == SYS_pwrite64;
    if (!is_write || result < (long)ZEROS_LEAST || call->entered || stream.is_linking ||
        !are_zeros((const uint8_t *)call->arg[1], (size_t)result) || !stream_reserve(16 * PACK_MAX))
        return false;

    uint8_t *p = pack_int(pack_int(pack_array_header(stream.at, 3), SPOOL_ZEROS), result);
    p = pack_int(pack_array_header(p, 2u + call_shape(call->info)->inputs), call->nr);
    stream_publish(pack_int(inputs_write(call, p, 0, true), result));
    self.place = PLACE_AFTER_CALL;
    return true;
}
