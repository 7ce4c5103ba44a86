/* What a replay of the first elections and commits shows of each shape. Private to this folder. */
#ifndef DRD_GUESS_NATIVE_SURVEY_H
#define DRD_GUESS_NATIVE_SURVEY_H

#include "guess/native_shape.h"
#include "meaning/samples.h"
#include "probe/table.h"
#include "values/read_words.h"

#define TERM_MOST (1 << 22) /* A higher number is a time, an address, or memory that was not initialized. */

/* A list of entries, with its expressions. */
struct watched_list {
    const struct layout_field *field;
    const struct leaf *leaf;
    struct expr *term, *index, *member[ENTRY_MEMBERS];
};

/* The ends of a list at one moment. Each number may be MISSING. */
struct view {
    int64_t length, first_term, last_term, first_index, last_index;
    int64_t first_key; /* of a map */
    uint64_t front;    /* a digest of the first entries */
};

/* The members of one entry, as one node had them. */
struct sighting {
    const struct row *row;
    int64_t position, term;
    uint64_t member[ENTRY_MEMBERS]; /* digests; 0: unreadable */
};

/* One way to read a list. The length of an array is `count` - `base` + `shift`, and the replay tries each field. */
struct extent {
    const struct watched_list *list;
    const struct layout_field *count, *base; /* may be NULL */
    int64_t shift;
    long fits, misses;
    bool has_overflowed; /* It went beyond the array, as the index of a ring does. */
    struct sighting *sighting;
    size_t sightings;
};

struct extent_state {
    uint32_t view;
    uint64_t beyond; /* a digest of the first unused element */
    bool has_shrunk;
};

/* The values of an object, each time that one of them had changed. */
struct row {
    struct object *object;
    uint64_t event;              /* before which the change may have been made */
    size_t order;                /* among the rows of its run: a send comes before its receive */
    int64_t *value;              /* of each field */
    uint32_t *view;              /* of each extent */
    const struct sample *sample; /* that was last made of it; may be NULL */
};

struct entrance_use {
    size_t calls;
    size_t rows, order; /* the object's rows, and its other entrances, before the first call */
    bool has_stepped, was_nested;
};

/* A struct at one address of one process, or that process's global variables. */
struct object {
    size_t run;
    uint32_t process;
    uint64_t address;
    struct type *type;     /* while the process is replayed */
    uint64_t term_address; /* 0: not known */
    bool is_destroyed;
    bool is_read_again; /* A second replay of its process has made another object of it. */
    struct row **row;
    size_t rows;
    size_t from, until;                  /* the rows in which it is a node */
    uint8_t idle_changes[LAYOUT_FIELDS]; /* of each field, since the last new term, entry or commit */
    struct extent_state *state;
    struct entrance_use *use;
    size_t uses;

    /* For native_steps.c. */
    size_t depth, outermost; /* of the entrances that are running */
    bool is_late;            /* It began after the first election. */
};

struct watched {
    struct shape *shape;
    struct expr *field[LAYOUT_FIELDS];
    struct expr *guard[LAYOUT_FIELDS]; /* may be NULL */
    struct watched_list *list;
    size_t lists;
    struct extent *extent;
    size_t extents;
    struct view *view; /* The first is that of a list that cannot be read. */
    size_t views;
    struct object **object;
    size_t objects;
    struct map texts; /* as in struct samples */
    bool needs_steps; /* One thread ran a cluster of this shape, and sent nothing. */

    /* For native_steps.c. */
    bool is_stepped, is_made_up;
    int64_t highest_term;
    size_t steps;
};

static inline int64_t row_value(const struct watched *w, const struct row *row, const struct layout_field *f)
{
    return f ? row->value[f - w->shape->layout.field] : MISSING;
}

static inline const struct view *row_view(const struct watched *w, const struct row *row, const struct extent *x)
{
    return &w->view[x ? row->view[x - w->extent] : 0];
}

/* native_survey.c. Adds the objects of one run to each of the `count` shapes. */
bool native_survey(struct watched *w, size_t count, const struct probe_request *r, size_t run, const bool *wanted,
                   struct drd_error *e);

/* native_rows.c */
void watched_init(struct watched *w, struct shape *s);
void watched_fini(struct watched *w);
struct object *object_add(struct watched *w, struct object o);
/* Returns the object's new row; NULL if nothing has changed. `words` gets the memory whose change is worth a new row.
 */
struct row *row_read(struct watched *w, struct object *o, const struct hit *h, struct read_words *words);

/* native_extents.c */
void extents_init(struct watched *w);
void extents_fini(struct watched *w);
/* Fills the row's views of one list, and tests its extents. */
void extents_see(struct watched *w, const struct watched_list *list, struct row *row, struct reader *r, struct value v);
/* The extent of a list that fits best; NULL if none does. */
const struct extent *extent_choose(const struct watched *w, const struct layout_field *list);

/* native_steps.c. The first gets each call and each return of an entrance. */
void step_see(struct watched *w, struct object *o, size_t entrance, const struct hit *h);
bool entrance_is_step(const struct watched *w, size_t entrance);
bool steps_show_one_cluster(const struct watched *w);

/* native_lives.c */
/* Finds the term, and the rows in which each object is a node. False: there are none. */
bool lives_find(struct watched *w);
/* The places at which nodes are born and end, to be freed. */
char *lives_places_write(const struct watched *w);

/* native_content.c. The expression for the command of the entry `e`, to be freed; NULL if no member fits. */
char *content_choose(const struct extent *x, const struct learning *l);

#endif
