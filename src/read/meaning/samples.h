/* The samples that a language gives, and what the files that learn from them share. */
#ifndef DRD_MEANING_SAMPLES_H
#define DRD_MEANING_SAMPLES_H

#include "meaning/learn.h"
#include "util/map.h"

#define VALUES_MOST (4u << 20) /* Later samples are dropped. */
#define TALLY_MOST 32

/* The columns after those of the fields. */
enum {
    LENGTH,
    FIRST_TERM,
    LAST_TERM,
    FIRST_INDEX,
    LAST_INDEX = FIRST_INDEX + LAYOUT_INDEXES,
    LOG_COLUMNS = LAST_INDEX + LAYOUT_INDEXES
};

struct sample {
    const int64_t *value;
    const struct sample *previous; /* of the same life */
    const struct sample *first;
    struct sample *next; /* of any life */
    uint64_t cluster;    /* stands for the run, the process and the test */
    uint64_t process;    /* the same, unless the samples are merged */
};

struct samples {
    struct layout *layout;
    size_t columns, values, runs;
    struct sample *first, **end;
    bool is_merged;          /* The samples of all processes are in the order of time, and a run is one cluster. */
    bool is_at_writes;       /* Otherwise a follower may be sampled before its leader. */
    bool is_numbered;        /* The language has found the log and its first index. LENGTH is its last index. */
    struct map texts;        /* A string is kept as its hash. */
    const struct map *lists; /* So is each value of FIELD_IDS: an array of int64_t that ends with MISSING. */
};

#define EACH_SAMPLE(s, x) for (const struct sample *x = (s)->first; x; x = x->next)
#define EACH_FIELD(s, f) for (const struct layout_field *f = (s)->layout->field; f < fields_end(s); f++)

static inline const struct layout_field *fields_end(const struct samples *s)
{
    return s->layout->field + s->layout->fields;
}

static inline int64_t of(const struct samples *s, const struct sample *x, const struct layout_field *f)
{
    return f ? x->value[f - s->layout->field] : MISSING;
}

static inline int64_t of_log(const struct samples *s, const struct sample *x, int column)
{
    return x->value[s->layout->fields + (size_t)column];
}

/* How much a value has grown since the previous sample. The program's numbers may be anything, so this wraps. */
static inline int64_t rise(const struct sample *x, size_t column)
{
    return x->previous ? (int64_t)((uint64_t)x->value[column] - (uint64_t)x->previous->value[column]) : 0;
}

static inline int64_t rise_of(const struct samples *s, const struct sample *x, const struct layout_field *f)
{
    return f ? rise(x, (size_t)(f - s->layout->field)) : 0;
}

static inline int64_t rise_of_log(const struct samples *s, const struct sample *x, int column)
{
    return rise(x, s->layout->fields + (size_t)column);
}

const struct sample *sample_add(struct samples *s, const int64_t *value, const struct sample *previous,
                                uint64_t cluster, uint64_t process);

void samples_texts_copy(struct samples *s, const struct map *texts);

/* As a probe file writes it; "" if it cannot. */
void learned_value_write(const struct samples *s, int64_t value, char out[LEARNED_VALUE]);

struct tally {
    int64_t value[TALLY_MOST];
    long points[TALLY_MOST];
    size_t count;
};

void tally_add(struct tally *t, int64_t value, long points);
/* The value with the most points; MISSING if none has any. */
int64_t tally_best(const struct tally *t);

struct learning {
    const struct samples *s;
    struct learned *out;
    const struct layout_field *term, *commit;
    const struct sample *origin; /* the first sample of the node that started with the least */
    int64_t leader, candidate;   /* values of the role */
    int index;                   /* which of the layout's fields holds the index of an entry */
};

/* learn.c. The result serves further questions, while the samples last. */
struct learning learn(const struct samples *s, struct learned *out);

/* behaviour.c. Whether the value is higher than any that the sample's cluster had; it is then kept. */
bool record_set(struct map *highest, const struct sample *x, int64_t value);
bool field_is_unnamed(const struct layout_field *f);
bool field_changes(const struct samples *s, const struct layout_field *f);
/* Takes their meanings from the fields whose values contradict their names. Needs merged samples. */
void behaviour_refute(const struct samples *s);
/* Gives the fields the meanings that no name has suggested. */
void behaviour_learn(const struct samples *s);
/* See vote_trial.h. */
bool field_counts_votes(const struct samples *s, const struct layout_field *vote, const struct layout_field *id);
/* Whether `id` is constant, and votes are the id of their term's first node. Needs merged samples. */
bool vote_names_candidates(const struct samples *s, const struct layout_field *vote, const struct layout_field *id);

/* learn_role.c. The first returns NULL if no field has names for its roles. */
const struct layout_field *named_role_find(const struct samples *s);
void role_learn(struct learning *l);

/* learn_members.c */
void members_learn(const struct learning *l);

/* learn_log.c */
bool has_nodes_in_one_process(const struct learning *l);
void log_learn(struct learning *l);
bool is_leading(const struct learning *l, const struct sample *x);
int64_t first_index_of(const struct learning *l, const struct sample *x);
int64_t last_index_of(const struct learning *l, const struct sample *x);

/* learn_commit.c */
bool entry_is_committed(const struct learning *l, const struct sample *x, uint64_t index);
/* Whether a leader's snapshot leaves a list that does not begin with a committed entry. */
bool is_dummy_dropped(const struct learning *l);
void commit_learn(const struct learning *l);

#endif
