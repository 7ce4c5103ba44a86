/* The names and types of the values in a graph. A value always comes from the graph. Debug information only names it,
 * and a value whose name is in doubt gets none. */
#ifndef DRD_GRAPH_NAMER_H
#define DRD_GRAPH_NAMER_H

#include "graph/graph.h"

#define NAMED_VALUES 6

struct named_value {
    uint32_t op;   /* at which a question about it starts */
    char name[64]; /* as the line has it: "r.term", "len(entries)", "lastIndex()"; "" if it is not known */
    char text[48]; /* "7", "-1", "true", "nil", "not nil", "StateLeader"; never an address */
    char was[48];  /* of a store that replaced a meaningful value; else "" */
    bool is_stored;
};

struct named_values {
    struct named_value value[NAMED_VALUES];
    size_t count;
};

struct namer;
struct namer *namer_create(const struct graph *g);
void namer_destroy(struct namer *n); /* accepts NULL */

/* Adds what a reader of `line` wants to know about an operation: the operands of a comparison, or of the comparison of
 * a branch; the target of a store; what a load, a computation or a return gave. It leaves out the line's constants,
 * the compiler's own work, and what `out` already has. `line` is a line of the operation, or of one of its callers. */
void namer_add(struct namer *n, uint32_t op, const struct code_line *line, struct named_values *out);
/* The field or variable that a load or a store accesses, as "r.raftLog.committed". False if it is not known. */
bool namer_location(struct namer *n, uint32_t op, char *out, size_t size);
/* The type of that field, and where it begins. May return NULL. */
struct type *namer_field(struct namer *n, uint32_t op, uint64_t *address);
/* Whether the operation's value is an address, by its type or else by its size. */
bool namer_is_pointer(struct namer *n, uint32_t op);
uint64_t namer_field_offset(struct namer *n, uint32_t op); /* in its struct; 0 if that is not known */
const char *namer_holder(struct namer *n, uint32_t op);    /* the name of that struct's type; may be NULL */
/* The same for `variable.member`, at an instruction that need not have run. */
const char *namer_holder_at(struct namer *n, uint64_t pc, const char *variable, const char *member);
bool namer_is_map_size(struct namer *n, uint32_t op);
/* If the operation loads a word of a string of Go, it is returned. For bytes of the text, the load of their pointer is.
 * Otherwise 0. */
uint32_t namer_string_of(struct namer *n, uint32_t op);
/* Whether the compiler added this branch: a stack check, a write barrier, a drop flag, the growth of a slice. */
bool namer_is_bookkeeping(struct namer *n, uint32_t branch);

#endif
