/* The fields of the watched nodes: the user's, or those of the hooks' candidates that meaning/learn.h confirms. */
#ifndef DRD_PRINTED_WATCH_GUESS_H
#define DRD_PRINTED_WATCH_GUESS_H

#include <jansson.h>

#include "printed/state_line.h"

struct watch_guess;

/* With `is_given`, the fields are from the user's file, and need no confirmation. */
struct watch_guess *watch_guess_create(bool is_given);
void watch_guess_destroy(struct watch_guess *g); /* accepts NULL */
/* `line` is a hook's line about a node. */
void watch_guess_see(struct watch_guess *g, uint32_t process, json_t *line);
/* Makes the choice. No line may follow. False: no object behaved like a node. */
bool watch_guess_finish(struct watch_guess *g);

/* Returns the line with only the chosen fields, as a node would print it; or NULL if its object is no node. If no field
 * holds the id, `name` stands in. */
json_t *watch_guess_apply(const struct watch_guess *g, uint32_t process, const json_t *line, const char *name);
bool watch_guess_has_idle_log(const struct watch_guess *g); /* The guessed list is not the log. */
bool watch_guess_reads_log(const struct watch_guess *g);    /* It has seen an entry, and kept the log. */
bool watch_guess_reads_commands(const struct watch_guess *g);
/* Prints one line for each part of the entries that may hide a difference. */
void watch_guess_print_omissions(const struct watch_guess *g, const char *prefix, FILE *out);
/* The choice as a probe file; to be freed. */
char *watch_guess_file(const struct watch_guess *g);
/* The name of the nodes' class in such a file. */
void watch_file_class(const char *file, char *out, size_t size);

/* The key of a line's object in the whole run. */
uint64_t watch_object_key(uint32_t process, const json_t *line);

#endif
