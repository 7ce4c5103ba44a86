/* A program or library as it was recorded: the names of the functions in it. */
#ifndef DRD_REPLAY_OBJECT_H
#define DRD_REPLAY_OBJECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "replay/manifest.h"
#include "store/store.h"

struct object;

/* NULL if the recorded build is nowhere: the names of another build would be those of other functions. */
struct object *object_open(struct store *s, const char *path, const struct build_id *recorded);
/* A file that is known to be the recorded one, also without a build-id. */
struct object *object_open_file(const char *path, const struct build_id *id);
void object_close(struct object *o); /* accepts NULL */

/* Does it have something at this distance from where it was loaded? */
bool object_covers(const struct object *o, uint64_t offset);

/* Where it defines this function; 0 if it does not. */
uint64_t object_function(const struct object *o, const char *name);

/* Whether it defines or needs a symbol whose name starts so. */
bool object_has_symbol(const struct object *o, const char *start);

/* "on_tick", "on_tick+0x12", or "server+0x4711" where the file does not say what stands there. */
void object_name_at(const struct object *o, uint64_t offset, char *out, size_t size);

#endif
