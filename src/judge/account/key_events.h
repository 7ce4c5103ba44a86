/* The few incidents that matter before a failure, for any program. */
#ifndef DRD_ACCOUNT_KEY_EVENTS_H
#define DRD_ACCOUNT_KEY_EVENTS_H

#include <stdio.h>

#include "reasons/incident_words.h"
#include "util/json.h"

#define KEY_EVENTS_MOST 10

/* One row: the same incident on one or more nodes, or the failure itself. */
struct key_event {
    const struct incident *incident[INCIDENT_GROUP]; /* the earliest first; none for the failure */
    size_t incidents;
    uint64_t time; /* ns since the start of the run */
    bool is_failure;
    char event[96];
    char text[INCIDENT_WORDS];
};

struct key_events {
    struct key_event row[KEY_EVENTS_MOST]; /* by time */
    size_t rows;
    size_t left_out; /* rows that would have been shown if there had been room */
};

struct key_events_input {
    const struct incidents *failed;
    const struct incidents *passed; /* of a passing run of the same command; NULL: there is none */
    const struct store_process *process;
    size_t processes;
    struct flow_at message;      /* the line that FAILED quotes, which needs no row; process 0: none */
    const struct key_event *end; /* the last row, with `time` on the run's clock; NULL: the command did not fail */
};

/* There are no rows if nothing but the failure happened. The rows point into in->failed. */
void key_events_choose(struct key_events *out, const struct key_events_input *in);
void key_events_json(const struct key_events *k, struct json_writer *j); /* an array */

#endif
