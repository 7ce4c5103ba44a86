/* The files that a process had mapped, as its stream says: those that the loader mapped before the program began, and
 * each that came later, which is mapped in pieces. */
#ifndef DRD_REPLAY_MAPPED_H
#define DRD_REPLAY_MAPPED_H

#include "replay/manifest.h"
#include "store/store.h"
#include "trace/reader.h"

/* `base`: 0 of a piece that is not the head of its file, and of a program that lies where its file says. */
typedef void (*mapped_fn)(void *context, const char *path, uint64_t base, const struct build_id *id);

/* The first event of a process; of a forked one it says nothing: the parent's does. */
void mapped_at_start(const struct trace_event *start, mapped_fn fn, void *context);
/* Any event behind it. */
void mapped_later(const struct trace_event *event, mapped_fn fn, void *context);
/* Both, for all events of a process. */
void mapped_of_process(struct store *s, const struct store_process *p, mapped_fn at_start, mapped_fn later,
                       void *context);

#endif
