/* The inputs of one run, in causal order. Only src/judge/diff/inputs*.c use this. */
#ifndef DRD_DIFF_INPUT_LIST_H
#define DRD_DIFF_INPUT_LIST_H

#include <string.h>

#include "diff/inputs.h"
#include "diff/noise.h"
#include "diff/secrets.h"

#define INPUT_BLOCK_LEAST 512 /* The blocks in which programs read files are multiples of this. */

enum input_type {
    INPUT_COMMAND,  /* text: the arguments, one per line */
    INPUT_VARIABLE, /* name: of the variable; text: NAME=VALUE */
    INPUT_FILE,     /* name: the path; text: the content, as far as it was read */
    INPUT_LOOKUP,   /* name: a path that was looked for; no text */
    INPUT_SEED,     /* text: the number that the program printed */
    INPUT_ANSWER,   /* text: what came on a connection between two sends */
    INPUT_TYPES
};

struct input {
    enum input_type type;
    const struct store_process *process;
    uint64_t sequence;
    uint64_t owner; /* hash of the node's or program's name; 0: the input belongs to the whole run */
    char *name, *text;
    size_t length;
    uint64_t tail, tail_length; /* digest and size of what did not fit into `text` */
    bool is_whole;              /* a file was read to its end */
    bool is_missing;            /* a lookup found nothing */
    bool is_created_later;      /* the run itself created the missing file afterwards */
    bool is_removed;            /* a lookup only served to remove the file, as in `rm -f` */
    bool is_generated;          /* the test wrote the file before it was read */
    bool is_of_server;          /* its process is a node, or listens on a socket */
    bool has_effect;            /* its process wrote, sent, started a program or exited afterwards */
};

enum input_randomness { RANDOM_DRAWN, RANDOM_BYTES, RANDOM_RUNTIME, RANDOM_SOURCES };

struct input_list {
    struct input *input;
    size_t count;
    bool is_cut;
    struct map owners; /* of all programs that started */
    struct {
        uint64_t digest;
        const struct store_process *process; /* that drew first; NULL: none did */
        uint64_t sequence;
    } random[RANDOM_SOURCES];
};

/* Adds what the run generated to `noise`, and its secrets to `secrets`. False: the run is damaged. */
bool input_list_read(struct input_list *list, const struct inputs_run *run, struct noise_run *noise,
                     struct secrets *secrets, struct drd_error *e);
void input_list_fini(struct input_list *list);

/* inputs_quote.c: fills `value` and `name` of a difference. One of the inputs may be NULL. */
void inputs_quote(const struct input *const input[2], const struct noise *noise, const struct secrets *secrets,
                  struct inputs_difference *out);

static inline bool input_is_text(const struct input *in)
{
    return strlen(in->text) == in->length;
}

static inline enum noise_level input_noise_level(const struct input *in)
{
    return in->type == INPUT_ANSWER ? NOISE_OUTPUT : NOISE_SETTING;
}

#endif
