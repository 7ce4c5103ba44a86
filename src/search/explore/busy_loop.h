/* A goroutine that polls without ever sleeping makes a simulation crawl: the simulator needs about a millisecond to
 * find each of its waits. A sleep at the top of its loop is a lawful schedule too, and costs almost nothing. */
#ifndef DRD_EXPLORE_BUSY_LOOP_H
#define DRD_EXPLORE_BUSY_LOOP_H

#include <stdio.h>

#include "store/store.h"
#include "trace/schedule.h"

/* Writes the step of a plan that lets the busiest loop of this run sleep, with its newline. Returns false if no loop of
 * the project's Go code was seen to wait. */
bool busy_loop_step(struct store *run, char *out, size_t size);
/* Writes one line that names the loop in which a stopped run was. Returns false if it was in none. */
bool busy_loop_words(struct store *run, char *out, size_t size);
/* Sets `place` to the line of such a step, if the steps that a try has added have one. */
void busy_loop_note(const char *steps, char place[SCHEDULE_PLACE]);
/* Prints a line for a search's summary, unless `place` is empty. */
void busy_loop_print(const char *place, FILE *out);

#endif
