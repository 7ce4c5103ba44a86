/* A run that a seed invents: a sloppy Raft cluster under a test script, with well-formed streams, facts and endings.
 * Nodes may be absent, dead or silent at any point, and may break any rule. The run cannot be replayed. */
#ifndef DRD_TESTS_RANDOM_RUN_H
#define DRD_TESTS_RANDOM_RUN_H

#include <stdint.h>

void random_run_write(const char *path, uint64_t seed);

#endif
