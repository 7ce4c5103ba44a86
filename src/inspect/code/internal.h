/* What the files of this folder share. */
#ifndef DRD_CODE_INTERNAL_H
#define DRD_CODE_INTERNAL_H

#include <gelf.h>
#include <limits.h>

#include "code/code.h"

struct image_function {
    struct code_function function;
    bool is_ready; /* Its flags are set. */
};

/* A program or a library. Its addresses are those of the process. */
struct code_image {
    const char *path; /* as recorded */
    uint64_t base, from, to;
    Elf *elf, *debug; /* `debug` may be NULL. */
    GElf_Phdr *segment;
    size_t segments;
    struct image_function *function; /* by address; without those of Go */
    size_t functions;
    struct image_slot *slot; /* relocations, by address */
    size_t slots;

    bool has_read_units;
    Dwarf *dwarf;
    struct unit_range *range; /* by address */
    size_t ranges;
    struct code_unit *unit;
    size_t units;
};

struct code {
    struct store *store;
    uint32_t process;
    struct tracer_object *file;
    int *fd;
    struct code_image *image;
    size_t files, fds, images;
    struct program *program;

    const char *also;
    const char *repository; /* the import path of a Go project without a module; may be NULL */
    const char **package;   /* of the probe files */
    size_t packages;

    struct map names; /* of functions, by address */
    struct map enums; /* struct type with the constants, by the name of a type of Go */
    /* These own their values. */
    struct map exports, texts, files_seen, places, sources, extra_functions;
};

const char *code_intern(struct code *c, const char *text, size_t length);

/* ---- images.c ---- */

bool images_find(struct code *c, const struct run *run, struct drd_error *e);
void images_close(struct code *c);
struct code_image *images_at(struct code *c, uint64_t address); /* may be NULL */
const char *images_import(struct code *c, uint64_t pc);         /* the symbol of a PLT entry, or NULL */

/* ---- followed.c ---- */

void followed_prepare(struct code *c);
bool followed_image(const struct code *c, const struct code_image *image);
/* Returns the interned path if the file is followed, else NULL. `path` must last, since its address is a key. */
const char *followed_file(struct code *c, const char *directory, const char *path);
bool followed_function(struct code *c, const struct code_line *declaration);

/* ---- lines.c ---- */

bool lines_any_followed(struct code *c, const struct code_function *f);
void lines_close(struct code_image *image);

#endif
