/* A library computes the size of a container, so no label shows which call changed it. Its accesses to the few words
 * that drd watches get operations of their own. */
#include "machine/memory.h"
#include "util/map.h"

#define FILTER_SIZE 16384

static struct map watched;       /* by address / WATCH_SIZE */
static bool filter[FILTER_SIZE]; /* It saves most lookups. */
static uint8_t before[CELL_BYTES];

void watch_add(uint64_t address)
{
    map_put(&watched, address / WATCH_SIZE, &watched);
    filter[address / WATCH_SIZE % FILTER_SIZE] = true;
    machine.has_watches = true;
}

static bool is_watched(uint64_t address)
{
    return filter[address / WATCH_SIZE % FILTER_SIZE] && map_get(&watched, address / WATCH_SIZE);
}

static uint64_t word_end(uint64_t address)
{
    return (address / WATCH_SIZE + 1) * WATCH_SIZE;
}

bool watch_begin(const struct decoded *d)
{
    if (d->action == DO_ADDRESS || d->action == DO_NOTHING || d->action == DO_STRING || d->memory_size > sizeof before)
        return false;
    for (uint64_t at = machine.address; at - machine.address < d->memory_size; at = word_end(at)) {
        if (is_watched(at))
            return memory_peek(machine.address, before, d->memory_size) == d->memory_size;
    }
    return false;
}

void watch_end(const struct decoded *d)
{
    const uint64_t end = machine.address + d->memory_size;
    if (op_at(machine.thread.control)->kind != OP_CALL)
        return;
    for (uint64_t at = machine.address; at < end; at = word_end(at)) {
        if (!is_watched(at))
            continue;
        struct op *op = op_add(OP_TOUCH, 0, 0, 0, MIN(word_end(at), end) - at);
        op->address = at;
        memcpy(&op->other, before + (at - machine.address), op->size);
        memory_peek(at, &op->value, op->size);
    }
}
