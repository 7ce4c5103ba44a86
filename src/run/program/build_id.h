/* The build id of an ELF file, and the file of symbols that it names. */
#ifndef DRD_PROGRAM_BUILD_ID_H
#define DRD_PROGRAM_BUILD_ID_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/error.h"
#include "util/map.h"

#define BUILD_ID_MAX 64

struct build_id {
    uint8_t byte[BUILD_ID_MAX];
    size_t length;  /* 0: the file has none */
    uint64_t stamp; /* of a recorded file that has none (trace/handed.h); else 0 */
};

/* Tells apart the builds that stood at one path in one run. */
static inline uint64_t build_id_key(const struct build_id *id)
{
    return map_key(id->byte, id->length) + id->stamp;
}

/* The GNU build-id of an ELF file. A file without one gives length 0 and true. */
bool build_id_read(const char *path, struct build_id *out, struct drd_error *e);
/* Lower case hex, as `file` and gdb print it. */
void build_id_text(const struct build_id *id, char *out, size_t size);
#define BUILD_ID_DEBUG "/usr/lib/debug"
/* Where debuggers look for symbols: $DRD_DEBUG_DIR, else that. */
const char *build_id_debug_directory(void);
/* The file with the symbols of this build, in a directory of the layout that debuggers know. False: the name is too
 * long. */
bool build_id_debug_path(const char *directory, const struct build_id *id, char *out, size_t size);
/* The one there; false if there is none. */
bool build_id_debug_file(const struct build_id *id, char *out, size_t size);
/* The same, or else the file that gdb would find beside the program at `path`. `copy` has that program's contents.
 * Without a build-id, the file must have the checksum that the program's .gnu_debuglink has. */
bool build_id_debug_file_of(const char *path, const char *copy, const struct build_id *id, char *out, size_t size);

#endif
