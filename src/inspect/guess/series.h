/* One guess for a series of runs of a command. Each run is checked in a forked process, so the series keeps its files
 * in a directory. Outside a series, the runs of a build share theirs (build_guess.h). */
#ifndef DRD_GUESS_SERIES_H
#define DRD_GUESS_SERIES_H

#include "probe/probe.h"

/* The directory is made inside `parent`. If a series has begun already, that one goes on. */
void guess_series_begin(const char *parent);
void guess_series_end(void);

struct series_guess {
    char *text;       /* the probe file, to be freed; NULL: there is none */
    size_t runs;      /* from which it was learned */
    bool is_borrowed; /* The request's run is not one of them, or only its first part is. */
    bool is_short;    /* It has just been learned from that part. */
    bool is_of_build; /* It was learned from another run of the same build, outside a series. */
};

/* On failure, `e` says why the run's Raft cannot be read. It stays empty if no program seems to have one.
 * The first guess of a series may be short if the run `has_passed`. A failed run would likely need a review. */
struct series_guess guess_series_get(const struct probe_request *r, bool has_passed, struct drd_error *e);
/* A borrowed file accuses the run's nodes, but the run may show what the others did not, such as a snapshot. So this
 * guesses again, with that run too. It does so once for each `accusation`, and otherwise returns no text. */
struct series_guess guess_series_review(const struct probe_request *r, unsigned accusation);

#endif
