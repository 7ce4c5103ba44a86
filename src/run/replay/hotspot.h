/* HotSpot describes its own structures for debuggers: src/hotspot/share/runtime/vmStructs.cpp. */
#ifndef DRD_REPLAY_HOTSPOT_H
#define DRD_REPLAY_HOTSPOT_H

#include <stddef.h>
#include <stdint.h>

#define HOTSPOT_FIELDS "gHotSpotVMStructs"
#define HOTSPOT_TYPES "gHotSpotVMTypes"
#define HOTSPOT_ABSENT UINT64_MAX

/* Several rows may have one slot, since releases rename and move fields. */
struct hotspot_row {
    size_t slot;
    const char *type;
    const char *field; /* NULL: the size of the type */
};

/* The memory of a stopped JVM, and the addresses of the two symbols there. `types` may be 0. */
struct hotspot {
    int memory;
    uint64_t fields, types;
};

/* Sets each slot to the offset of its field, to the address of a static field, to a size, or to HOTSPOT_ABSENT. */
void hotspot_layout_read(const struct hotspot *vm, const struct hotspot_row *row, size_t rows, uint64_t *slot);

/* A number of up to 8 bytes; 0 if it cannot be read. */
uint64_t hotspot_number(const struct hotspot *vm, uint64_t address, size_t size);
/* A C string, cut to fit; "" if it cannot be read. */
void hotspot_text(const struct hotspot *vm, uint64_t address, char *out, size_t size);

#endif
