/* What the simulator's power failures and damage did to files. No system call shows that, so a run stores it as a fact.
 */
#ifndef DRD_STORE_DISK_EFFECTS_H
#define DRD_STORE_DISK_EFFECTS_H

#include <stddef.h>
#include <stdint.h>

#define DISK_EFFECTS_FACT "disk_effects"
/* A reverted range begins and ends with a changed byte, and has fewer than this many unchanged bytes in a row. So a
 * value of this length that overlaps the range has certainly changed. */
#define DISK_EFFECTS_GAP 8

enum disk_effect_kind {
    DISK_POWER_FAILED, /* It has no path. Its effects follow, if it had any. */
    DISK_NAME_UNDONE,  /* The latest creation, removal or rename at the path was undone. */
    DISK_REVERTED,     /* The bytes from `from` to `to` got their synced content back. */
    DISK_RESIZED,      /* The power failure left `from` bytes. */
    DISK_FLIPPED,      /* Damage: a bit of the byte at `from`. */
    DISK_TRUNCATED,    /* Damage: it left `from` bytes. */
    DISK_EFFECT_KINDS,
};

struct disk_effect {
    enum disk_effect_kind kind;
    uint64_t time; /* ns, on the clock of events */
    uint64_t from, to;
    char *node, *path;
};

struct disk_effects {
    struct disk_effect *item; /* in order of time */
    size_t count;
};

void disk_effects_add(struct disk_effects *all, struct disk_effect effect); /* copies the texts */
void disk_effects_fini(struct disk_effects *all);

char *disk_effects_text(const struct disk_effects *all); /* the fact's value, to be freed */
/* Adds the effects of such a text. Skips lines that it does not understand. */
void disk_effects_parse(struct disk_effects *all, const char *text);
struct store;
void disk_effects_load(struct disk_effects *all, struct store *s); /* the same for a run's fact */

#endif
