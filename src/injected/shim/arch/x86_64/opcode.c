/* All text of a program is searched for rdtsc and cpuid at each of its starts. */
#include "shim/shim.h"

__attribute__((visibility("hidden"))) uint8_t *opcode_search_sse2(uint8_t *from, const uint8_t *to, uint8_t second,
                                                                  uint8_t mask);

uint8_t *opcode_search(uint8_t *from, const uint8_t *to, uint8_t second, uint8_t mask)
{
    if (!(shim_slow & SLOW_SEARCH))
        return opcode_search_sse2(from, to, second, mask);

    for (uint8_t *p = from; p < to; p++)
        if (p[0] == 0x0f && (p[1] & mask) == second)
            return p;
    return NULL;
}
