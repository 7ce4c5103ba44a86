/* The project's own lines that handled some bytes. A server mostly leaves its system calls to a library, which may make
 * them long before or after those lines ran. Each result is all zeros if DRD finds no such line. */
#ifndef DRD_WHY_OWN_LINES_H
#define DRD_WHY_OWN_LINES_H

#include "why/lines.h"

/* The system calls with which a process began to read a request, and began and ended its answer. */
struct answer_events {
    uint64_t asked, first, last;
};

/* The line that made an answer. If a library made all its bytes, it is the last line of the request's handler. `label`
 * gets a byte that the line made, or 0. */
struct call_level own_answer_line(struct why_graph *g, struct answer_events answer, uint32_t *label);
/* The line that read the input, or else the next one in its task. Functions that began before `since` only called the
 * library that read it. */
struct call_level own_reader_line(const struct why_graph *g, uint32_t input, uint64_t since);
/* The first line that had a byte that a call wrote, or else the last one in the task of that call. */
struct call_level own_writer_line(const struct why_graph *g, const struct byte_origin *written);
/* The last load of a map that is a field, between an event and an operation, in a line of the project; or 0. */
uint32_t own_map_load(const struct why_graph *g, uint64_t since, uint32_t until);

#endif
