/* A guess while it is being made. Private to this folder. */
#ifndef DRD_GUESS_DRAFT_H
#define DRD_GUESS_DRAFT_H

#include <stdio.h>

#include "guess/guess.h"
#include "meaning/learn.h"
#include "probe/layout.h"
#include "probe/table.h"

#define SAMPLING_LOOPS 4

/* Where the state of a node is consistent. */
struct sampling {
    const struct layout_field *lock; /* when it is released; may be NULL */
    const struct layout_field *busy; /* No other place samples while this lock is held; may be NULL. */
    bool after_methods;
    char loop[SAMPLING_LOOPS][GO_NAME]; /* The goroutines in these methods sample when they use a channel. */
    size_t loops;
    bool is_born_early; /* The struct is found where it is allocated, before it is filled. */
};

/* What the program's functions add to the file. The texts may be NULL. */
struct guessed_calls {
    char *node_lines, *places;
    bool has_messages, has_grants, has_crashes;
};

/* The lines that read applies. The texts may be NULL. */
struct guessed_applies {
    char *node_lines, *places;
};

/* What rust.c knows besides the layout. */
struct rust_draft {
    bool is_rust;
    char leader[LEARNED_VALUE], candidate[LEARNED_VALUE]; /* "" unless the roles have such names */
    char owner[MEANINGS][LAYOUT_PATH];                    /* the locks and atomics that hold the state */
    size_t owners;
};

/* What native.c knows besides the layout. The texts may be NULL. */
struct native_draft {
    bool is_native;
    bool is_global;                /* `type` is the name of a variable. */
    char *list, *content;          /* expressions */
    char undescribed[LAYOUT_PATH]; /* as in struct entry_shape */
    const char *debug_option;
    bool is_map;
    int64_t key_shift; /* from an index to its key */
    char *places;
};

struct guess {
    struct layout layout; /* Its types are gone when the program is closed. */
    char type[GO_NAME], package[GO_NAME];
    char entry_term[GO_NAME], entry_index[LAYOUT_INDEXES][GO_NAME], entry_content[GO_NAME];
    char content_type[GO_NAME]; /* the name of the type of `entry_content` */
    bool is_allocated;

    struct sampling sampling;
    struct learned learned;
    struct guessed_calls calls;
    struct outlets *outlets; /* through which entries may leave the node; may be NULL */
    struct guessed_applies applies;
    struct rust_draft rust;
    struct native_draft native;
};

/* survey.c. Sets only `package` and `type`, without a replay. False if no Go struct looks like a node. */
bool guess_struct_name(struct guess *g, const struct probe_request *r);
/* Chooses the struct, its fields and the sampling. False if no node ran; `type` is then set as above. */
bool guess_survey(struct guess *g, const struct probe_request *run, size_t runs, struct drd_error *e);

/* guess.c. Copies a layout with what must outlast its program. */
void guess_layout_keep(struct guess *g, const struct layout *l);

/* Replays a run with a file, and fills the table, which begins without rows. The caller releases the table and `n`.
 * False: the replay failed. A file that does not fit sets only the error. */
bool guess_replay(struct probe_file *file, const struct probe_request *r, struct table *table, struct nodes *n,
                  struct drd_error *e);

/* rust.c. The first chooses the struct and its fields, without a replay. False if none looks like a node. */
bool guess_rust_find(struct guess *g, const struct probe_request *r);
char *guess_rust_draft_write(const struct guess *g);
/* Learns from the runs, and may replace *g by a guess of another struct that shows more. */
typedef bool (*guess_learn_fn)(struct guess *g, const void *runs, struct drd_error *e);
bool guess_rust_learn(struct guess **g, const struct probe_request *r, guess_learn_fn learn_from, const void *runs,
                      struct drd_error *e);
void guess_rust_places_write(const struct guess *g, FILE *out);

/* native.c. Both return false if nothing in C or C++ looks like a node. The first does not replay. If the second
 * returns true, it has set either the file, to be freed, or the error, which may name missing debug information. */
bool guess_native_name(const struct probe_request *r, char *out, size_t size);
bool guess_native(const struct probe_request *run, size_t runs, char **text, struct drd_error *e);
/* native_learn.c. False if the objects did not behave like the nodes of one cluster. */
struct watched;
bool guess_native_learn(struct guess *g, struct watched *w);

/* sample_table.c. The lines under `node` that fill a table with these samples. */
void samples_columns_write(const struct layout *l, FILE *out);
/* Adds the table of one run. */
void samples_add(struct samples *s, const struct table *t, const struct nodes *n);

/* places.c */
void guess_places_write(const struct guess *g, const struct sampling *s, FILE *out);
/* A file that only finds the nodes and samples them; to be freed. Each node has its address as its id. */
char *guess_draft_write(const struct guess *g, const struct sampling *s);

/* calls.c: fills g->calls. guess_calls_fini frees its texts. */
void guess_calls_find(struct guess *g, const struct probe_request *r);
void guess_calls_fini(struct guess *g);

/* applies.c: tries g->outlets in a replay, and fills g->applies. guess_applies_fini frees both. False: a signal
 * has interrupted the replay. */
bool guess_applies_learn(struct guess *g, const struct probe_request *run, size_t runs, bool is_short,
                         struct drd_error *e);
void guess_applies_fini(struct guess *g);

/* log_lines.c */
const char *guess_list(const struct guess *g); /* the expression; NULL if there is no list */
void guess_log_write(const struct guess *g, FILE *out);
void guess_notes_write(const struct guess *g, FILE *out);

/* file.c. `f` may be NULL. */
void guess_field_write(const char *word, const struct layout_field *f, FILE *out);
void guess_shift_write(int64_t shift, FILE *out); /* " + 1"; nothing for 0 */
char *guess_file_write(const struct guess *g);    /* to be freed */

#endif
