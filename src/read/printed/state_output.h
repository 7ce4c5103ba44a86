/* Finds the state lines in what processes write to their outputs and files, and in what they read back from those. */
#ifndef DRD_PRINTED_STATE_OUTPUT_H
#define DRD_PRINTED_STATE_OUTPUT_H

#include "flow/flow.h"
#include "store/store.h"

#define STATE_LINE_MOST (16u << 20) /* bytes */

struct output_line {
    struct flow_at at; /* the call that ended it */
    uint64_t output;   /* tells the outputs and files of a process apart */
    const char *text;
    size_t length;
    const char *next; /* the line that follows it in the same call */
    size_t next_length;
    bool is_read;     /* The process read the line, and did not write it. */
    bool is_cut;      /* It exceeds STATE_LINE_MOST, or the next state line began before its newline. */
    bool is_buffered; /* It left a buffer with other lines, and the process may have sent something meanwhile. */
};

enum output_call { OUTPUT_SENDS, OUTPUT_RECEIVES, OUTPUT_WAITS };

struct output_listener {
    void *context;
    void (*line)(void *context, const struct output_line *line);
    /* The process wrote to a socket or a pipe, so another node may have learned of its state. May be NULL. */
    void (*sent)(void *context, uint32_t process);
    /* A thread used a socket or a pipe, waited for one or for a time, or ended its process. May be NULL. */
    void (*called)(void *context, const struct flow_at *at, enum output_call call);
};

/* Whether the event writes the marker. */
bool state_output_is_in(const struct trace_event *event);
/* Reads the whole run in causal order. False: it is damaged. */
bool state_output_read(struct store *s, const struct output_listener *listener);

#endif
