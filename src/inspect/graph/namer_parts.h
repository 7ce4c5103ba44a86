/* What the files of the namer share. docs/dev/why.md explains how a value gets its name. */
#ifndef DRD_GRAPH_NAMER_PARTS_H
#define DRD_GRAPH_NAMER_PARTS_H

#include "code/constants.h"
#include "graph/namer.h"

#define NAME_SIZE sizeof((struct named_value *)0)->name
#define VALUE_SIZE sizeof((struct named_value *)0)->text
#define PATH_SIZE 128
#define LINE_SIZE 256
#define COPIES_MOST 96    /* of one value that are looked at */
#define SEARCH_MOST 20000 /* operations that one search reads */

struct namer {
    const struct graph *g;
    struct program *program;
    struct map scopes;     /* by pc */
    struct map functions;  /* the first scope in each, by its entry */
    struct map signatures; /* of Go's functions: struct sites, by entry */
    struct map locations;  /* struct slot, by operation */
    struct scope *globals;
    unsigned depth; /* of pointers that are being typed */
};

/* ---- namer_uses.c ---- */

/* A value, as one operation read it. */
struct use {
    uint32_t op, label;
    uint8_t reg;  /* INSN_NO_REGISTER: it was in memory, or is the result of `op` itself */
    uint8_t size; /* the bytes of `value` that are known; may be 0 */
    uint64_t value;
};

struct use use_of_result(const struct graph *g, uint32_t op);
struct use use_of_input(const struct graph *g, uint32_t op, unsigned input);
/* The operation that has exactly this value as its result, or 0. */
uint32_t use_maker(const struct graph *g, const struct use *u);
/* Moves to the value of which this one is a copy. */
bool use_back(const struct graph *g, struct use *u);
/* The OP_CALL or OP_ENTER that left the value in its register, or 0. */
uint32_t use_boundary(const struct graph *g, const struct use *u);
uint32_t op_previous(const struct graph *g, uint32_t op); /* in its frame, down to the OP_ENTER; then 0 */
unsigned op_access_size(const struct graph *g, uint32_t op);

/* ---- namer_slots.c ---- */

/* The part of a variable that holds one number. */
struct slot {
    char path[PATH_SIZE]; /* "r.log[].term"; it begins with a selector if the variable is not known */
    struct type *type;    /* NULL: there is no such slot */
    const char *holder;   /* the struct that has its last field; may be NULL */
    uint64_t offset;      /* of the number in that struct */
    const char *function; /* that declares the variable; NULL for a global */
    struct use use;       /* at which the variable was seen */
    size_t own_length;    /* of the path, up to the first pointer that it follows */
    bool is_length;       /* of the sequence `type`. Otherwise the slot of a sequence is its pointer. */
    bool is_target;       /* The path names a pointer to it. */
    bool is_payload;      /* of a variant that may not be the active one */
    bool is_alias;        /* The compiler made this pointer, and the source names its target. */
};

bool slot_enter(struct slot *s, uint64_t offset); /* narrows an object to the number that begins there */
uint64_t slot_size(const struct slot *s);
const char *slot_holder_name(const struct slot *s); /* for comparisons; may be NULL */
bool slot_of_access(struct namer *n, uint32_t op, struct slot *out);
struct type *use_type(struct namer *n, struct use u); /* from any copy; may be NULL */

/* ---- namer_variables.c ---- */

#define SLOTS_MOST 8

/* The variables that have the value at that use, the innermost first. */
size_t variables_of_use(struct namer *n, const struct use *u, struct slot out[SLOTS_MOST]);
size_t variables_of_result(struct namer *n, uint32_t op, struct slot out[SLOTS_MOST]);
/* The variable at this offset from a register, before the operation. Without a register, the offset is an address. */
bool variable_in_memory(struct namer *n, uint32_t op, unsigned reg, int64_t offset, struct slot *out);
bool argument_find(struct namer *n, const struct use *u, struct slot *out); /* by Go's ABI */
bool variable_has_home(struct namer *n, uint32_t op, const char *name);
/* Which result a function leaves in the register, from 1; 0 if that is not known. */
unsigned result_find(struct namer *n, uint64_t function, unsigned reg, struct slot *out);
void namer_variables_fini(struct namer *n);

/* ---- namer_words.c ---- */

bool value_is_address(uint64_t value);
bool value_words(struct namer *n, const struct slot *s, uint64_t value, char out[VALUE_SIZE]);

/* namer_strings.c: the quoted text, at the operation `now`, of the string of which `load` read a word. */
bool string_words(struct namer *n, uint32_t load, uint32_t now, char out[VALUE_SIZE]);

#endif
