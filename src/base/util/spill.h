/* An array that may become longer than memory should: small ones are memory, longer ones lie in a file without a name, of
 * which only those pages are resident that were looked at since the last spill_drop; the end that grows is memory. It never moves. */
#ifndef DRD_UTIL_SPILL_H
#define DRD_UTIL_SPILL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct spill {
    void *base;         /* NULL: empty */
    size_t capacity;    /* bytes that may be used; zero until written */
    size_t filed;       /* of these, from the beginning, lie in the file; what is behind them is memory */
    void *addresses;    /* that were reserved for it, from `base` on `reserved` */
    size_t reserved;
    int fd;             /* -1: none */
    bool stays;         /* there is no room in a file */
    size_t passed;      /* bytes passed since the last drop, see spill_pass */
};

#define SPILL_INIT {.fd = -1}

/* Room for so many bytes. */
void spill_reserve(struct spill *s, size_t bytes);
/* The pages that were looked at may go from memory; their content stays. */
void spill_drop(const struct spill *s);
/* So many bytes more were passed in some order: now and then what is resident is dropped. */
void spill_pass(struct spill *s, size_t bytes);
void spill_fini(struct spill *s);

#endif
