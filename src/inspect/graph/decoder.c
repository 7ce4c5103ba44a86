#include "graph/decoder.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "graph/image.h"
#include "graph/link.h"
#include "util/alloc.h"

struct decoder {
    struct machine_link machine;
};

struct decoder *decoder_open(struct drd_error *e)
{
    struct decoder *d = xcalloc(1, sizeof *d);
    if (machine_open(&d->machine, e))
        return d;
    decoder_close(d);
    return NULL;
}

void decoder_close(struct decoder *d)
{
    if (d)
        machine_close(&d->machine);
    free(d);
}

struct insn *decoder_read(struct decoder *d, uint64_t pc, const void *bytes, size_t size, size_t *count)
{
    struct wire *w = d->machine.wire;
    *count = 0;
    w->address = pc;
    w->size = size = MIN(size, sizeof w->code);
    memcpy(w->code, bytes, size);
    if (!machine_order(&d->machine, WIRE_DECODE, NULL))
        return NULL;

    const size_t found = __atomic_load_n(&w->result.insns, __ATOMIC_RELAXED);
    struct insn *insn = found <= size ? xmemdup(w->insn, found * sizeof *insn) : NULL;
    for (size_t i = 0; insn && i < found; pc += insn[i++].length) {
        if (insn[i].pc != pc || !insn_is_valid(&insn[i])) {
            free(insn);
            return NULL;
        }
    }
    *count = insn ? found : 0;
    return insn;
}
