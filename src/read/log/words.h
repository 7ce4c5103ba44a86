/* What the words of a log message suggest, and the template that they form. */
#ifndef DRD_LOG_WORDS_H
#define DRD_LOG_WORDS_H

#include <stdbool.h>
#include <stdint.h>

/* Hashes of the words that have no digits and are no paths. */
struct log_template {
    uint64_t shape;   /* of all of them */
    uint64_t opening; /* equal for templates that differ only in a later word, such as a key's name */
};

/* These are hints, and no facts. */
struct log_words {
    bool is_damage;  /* it reports damaged or lost data */
    bool is_symptom; /* it only reports a timeout, a broken connection or a missing leader */
    bool names_leader;
    bool is_stop;   /* the server begins to shut down */
    bool is_signal; /* because of a stop signal */
};

struct log_template log_template_read(const char *message);
/* Whether the line has the words of the message's template in their order, perhaps among others. */
bool log_has_words(const char *line, const char *message);
struct log_words log_words_read(const char *message);
/* Whether a message has words that people use when something is wrong. Fingerprints depend on these three. */
bool log_sounds_wrong(const char *text);
bool log_is_tally(const char *text);       /* "2 tests, 1 failure": how many failed, not why */
bool log_begins_go_dump(const char *line); /* "SIGABRT: abort" */

#endif
