/* Threads and processes wait for a word of the memory that they share: futex(2). */
#ifndef DRD_UTIL_WORD_H
#define DRD_UTIL_WORD_H

#include <stdint.h>
#include <time.h>

/* Until somebody wakes who waits there; at once if the word is no longer `value`. `longest` NULL: for ever. */
void word_wait(uint32_t *word, uint32_t value, const struct timespec *longest);
void word_wake(uint32_t *word); /* one of them */

#endif
