/* How a line of source spells its operands. It relies on what C, C++, Go and Rust have in common. */
#ifndef DRD_GRAPH_NAMER_TEXT_H
#define DRD_GRAPH_NAMER_TEXT_H

#include "graph/namer_parts.h"

struct spelling {
    const char *start, *end; /* in the line; NULL if it has none */
};

/* Copies a line of code without the content of its literals. The others take such a copy. */
void spelling_prepare(const char *text, char out[LINE_SIZE]);
bool spelling_copy(struct spelling s, char out[NAME_SIZE]); /* false if it does not fit */

/* The operand that ends as the path does, if one agrees with more of the path than all others. */
struct spelling spelling_of_path(const char *line, const char *path, bool *is_exact);
struct spelling spelling_of_call(const char *line, const char *function); /* if there is only one */
bool spelling_has_word(const char *line, const char *word);               /* The key of a literal does not count. */
unsigned spelling_count(const char *line, const char *operand);
bool spelling_is_assigned(const char *line, const char *operand);
/* A target of the line's only assignment, from 0, and what is assigned. Returns the number of targets. */
unsigned spelling_of_assignment(const char *line, unsigned number, struct spelling *target, struct spelling *source);
/* What the line compares `side` with, if it does so once. With NULL, the left side of its only comparison. */
struct spelling spelling_of_opposite(const char *line, const char *side);
bool spelling_is_operand(struct spelling s); /* It has no operator outside of brackets. */

const char *path_last_name(const char *path);
/* "step" of "raft.(*node).step", of "Raft<T>::step<M>" and of "step.isra.0". */
const char *function_own_name(const char *function, char out[NAME_SIZE]);

#endif
