/* The machine's copy of the replay's memory, with a label for each byte. */
#ifndef DRD_MACHINE_MEMORY_H
#define DRD_MACHINE_MEMORY_H

#include "machine/machine.h"

#define MEMORY_RECENT 1024

/* The pages that this stretch has read, and those that it has written. */
extern struct recent_page {
    uint64_t last; /* the address of its last byte; 0: none */
    uint8_t *byte;
    uint32_t *label;
} memory_recent[2][MEMORY_RECENT];

void memory_begin(void); /* of a stretch: takes over what the system has changed */
void memory_end(void);   /* lists the written pages for drd */
void memory_doubt(void); /* Any page may have changed. */
void memory_forget(void);
void memory_excuse(uint64_t address);    /* The copy of this page may differ from the replay's. */
bool memory_is_static(uint64_t address); /* It must just have been loaded. */
/* These do not fault. They return the number of bytes that can be read. */
size_t memory_peek(uint64_t address, void *to, size_t size);
size_t memory_code(uint64_t address, uint8_t *to, size_t size); /* text_changed is called if it changes */
uint32_t memory_label(uint64_t address);
void memory_set_label(uint64_t address, uint32_t label);
void memory_transfer(uint64_t address, struct cell *value, unsigned size, bool writes);

ALWAYS_INLINE void labelled_copy_inline(uint8_t *to, uint32_t *to_label, const uint8_t *from, const uint32_t *label,
                                        size_t size)
{
    memcpy(to, from, size);
    memcpy(to_label, label, size * sizeof *label);
}

/* A copy of a constant size needs no call. */
ALWAYS_INLINE void labelled_copy(uint8_t *to, uint32_t *to_label, const uint8_t *from, const uint32_t *label,
                                 size_t size)
{
    if (size == 8)
        labelled_copy_inline(to, to_label, from, label, 8);
    else if (size == 4)
        labelled_copy_inline(to, to_label, from, label, 4);
    else if (size == 1)
        labelled_copy_inline(to, to_label, from, label, 1);
    else if (size == 16)
        labelled_copy_inline(to, to_label, from, label, 16);
    else
        labelled_copy_inline(to, to_label, from, label, size);
}

ALWAYS_INLINE void memory_load(uint64_t address, struct cell *value, unsigned size)
{
    const struct recent_page *p = &memory_recent[false][address / WIRE_PAGE % MEMORY_RECENT];
    if (p->last == ((address + size - 1) | (WIRE_PAGE - 1)))
        labelled_copy(value->byte, value->label, p->byte + address % WIRE_PAGE, p->label + address % WIRE_PAGE, size);
    else
        memory_transfer(address, value, size, false);
}

ALWAYS_INLINE void memory_store(uint64_t address, struct cell *value, unsigned size)
{
    const struct recent_page *p = &memory_recent[true][address / WIRE_PAGE % MEMORY_RECENT];
    if (p->last == ((address + size - 1) | (WIRE_PAGE - 1)))
        labelled_copy(p->byte + address % WIRE_PAGE, p->label + address % WIRE_PAGE, value->byte, value->label, size);
    else
        memory_transfer(address, value, size, true);
}

#endif
