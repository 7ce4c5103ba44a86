/* Tests that run one after the other in one process, and whose nodes print their state under the same ids. The nodes
 * of each test are a *generation*, and their facts name it as their group.
 *
 * A generation begins where at least two nodes lose their state and print a line like their very first, and no node
 * goes on from its previous line. If one does, the others have only restarted, and the rules judge what they lost.
 * Where a runner has printed the beginning of a test, no loss is needed. */
#ifndef DRD_PRINTED_GENERATIONS_H
#define DRD_PRINTED_GENERATIONS_H

#include "printed/state_line.h"
#include "util/map.h"

/* All zeros is ready for the first line. */
struct generations {
    struct map processes;
    uint64_t lines; /* so far, of all processes */
};

/* Call this before a line, if the process is in a known test. Any numbers other than 0 will do. */
void generations_see_test(struct generations *all, uint32_t process, uint32_t test);
void generations_see(struct generations *all, uint32_t process, const struct state_line *line);
/* After the last line: the generation of the line with this number, which counts from 0. Generations count from 1.
 * Returns 0 if the process has only one. */
uint32_t generations_find(const struct generations *all, uint32_t process, uint64_t line);
void generations_fini(struct generations *all);

#endif
