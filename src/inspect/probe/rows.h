/* Print statements after the fact: 'raft.go:812 r.currentTerm, args.Term if args.Term < r.currentTerm'. */
#ifndef DRD_PROBE_ROWS_H
#define DRD_PROBE_ROWS_H

#include "probe/session.h"

struct print_probe {
    char *place;
    bool is_after;
    struct print_column {
        char *text;
        struct expr *expr;
    } *column;
    size_t columns;
    struct expr *condition; /* may be NULL */
};

bool print_probe_parse(struct print_probe *p, const char *text, struct drd_error *e);
void print_probe_fini(struct print_probe *p);
/* An expression must be right at one site at least, since inlined copies differ in their variables. */
bool print_probe_check(struct program *program, const struct print_probe *p, const struct expr *x,
                       const struct sites *sites, struct drd_error *e);

enum cell_kind { CELL_NUMBER, CELL_BOOL, CELL_STRING, CELL_COMPOUND, CELL_PROBLEM };

struct cell {
    enum cell_kind kind;
    char *text;  /* for people: printable ASCII */
    char *bytes; /* of a string */
    size_t length;
};

struct row {
    uint64_t event;
    uint32_t thread;
    size_t probe;
    struct cell *cell;
    struct replay_frame *frame; /* the function that was hit, and then its callers */
    size_t frames;
};

/* The rows of one process, in its order. */
struct rows {
    struct row *row;
    size_t count;
    bool is_cut;         /* at the limit */
    bool misses_inlined; /* A function with an `after` probe also has inlined copies, which never return. */
};

struct rows_request {
    const struct print_probe *probe;
    size_t probes;
    const uint64_t *first, *end; /* by index of the process: the range of events. An empty one leaves it out. */
    size_t limit;                /* rows per process; 0: none */
    size_t callers;
};

/* Fills out[i] for process i. */
bool rows_read(const struct probe_run *run, const struct rows_request *request, struct rows *out, struct drd_error *e);
void rows_fini(struct rows *rows, const struct print_probe *probes);

#endif
