/* Fuzz target: Go's table of functions. The corpus has a small one of each version; the places that it is asked for are theirs, and
 * those that the input itself names. */
#include <string.h>

#include "program/pclntab.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static volatile uint64_t seen; /* kept, so that no read is optimised away */

static void ask(const struct pclntab *t, uint64_t pc)
{
    struct pclntab_function f;
    uint8_t record[PCLNTAB_CALL] = { 0 };
    unsigned line = 0;
    uint64_t caller;
    if (!pclntab_find(t, pc, &f))
        return;
    const char *file = pclntab_line(t, &f, pc, &line);
    memcpy(record, t->bytes, t->size < sizeof record ? t->size : sizeof record);
    seen += strlen(pclntab_name(t, &f)) + (file ? strlen(file) : 0) + line + (uint32_t)pclntab_frame(t, &f, pc);
    seen += pclntab_call(t, &f, pc, 1) + strlen(pclntab_called(t, &f, record, &caller)) + pclntab_is_first(t, &f);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct pclntab t;
    if (!pclntab_open(&t, data, size))
        return 0;
    struct pclntab_function f;
    seen += pclntab_lookup(&t, "main.main", &f) ? pclntab_body(&t, &f) : 0;
    if (size < 4096) /* Every function of a larger table may have lines as long as the table. */
        seen += pclntab_addresses(&t, "main.go", 21, NULL, 0);
    for (uint64_t offset = 0; offset < 128; offset += 8)
        ask(&t, 0x401000 + offset);
    for (size_t i = 0; i + 8 <= size && i < 4096; i += 8) {
        uint64_t pc;
        memcpy(&pc, data + i, sizeof pc);
        ask(&t, pc);
        ask(&t, t.text + (uint32_t)pc);
    }
    return 0;
}
