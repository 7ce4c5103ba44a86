/* Which of the lines that a Go test printed is its failure. Recorded runs, native runs and reports share this choice.
 */
#ifndef DRD_FAILURE_GO_CHOICE_H
#define DRD_FAILURE_GO_CHOICE_H

#include "failure/go_role.h"
#include "log/line.h"

#define WEIGHT_GO_FAILURE 88

/* "kv_test.go:26: n1 has 3 entries" */
struct go_line {
    const char *file;
    unsigned line;
    const char *text; /* the first line of the message */
    enum go_role role;
};

struct go_rating {
    int weight;  /* as in failure/grammar.h; 0: it is no failure */
    int telling; /* among equal weights: how much its words sound like a failure */
};

/* Adds what the fixed formats of Go and its libraries say to what the source says. */
enum go_role go_line_role(const struct go_line *l);
/* `best` is the test's best line so far, or NULL. If the text is a line of a log, `log` gets its parts. */
struct go_rating go_line_rate(const struct go_line *l, const struct go_line *best, struct log_line *log);
bool go_rating_replaces(struct go_rating best, struct go_rating later);

#endif
