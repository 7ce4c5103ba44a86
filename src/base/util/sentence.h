/* A sentence as data: constant words, and parts of a type between them. Its words are made last, by sentence_text and
 * sentence_print. Nobody reads those again: whoever wants to know of which nodes or events a sentence speaks asks for
 * its parts.
 *
 *     sentence_say(&s, "{} committed index {}", say_subject(node->name), say_index(7));
 */
#ifndef DRD_UTIL_SENTENCE_H
#define DRD_UTIL_SENTENCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define SENTENCE_PARTS 48
#define SENTENCE_NAMES 320 /* bytes for the names and texts of all its parts */
#define SENTENCE_MAX 1200  /* for the words of one; a longer one is cut */

enum sentence_kind {
    SENTENCE_WORDS,   /* constant words */
    SENTENCE_TEXT,    /* words of the run: a file, a key, a time */
    SENTENCE_SUBJECT, /* the node of which all of it is said, where it begins with it */
    SENTENCE_NODE,
    SENTENCE_EVENT, /* "n2@4711" */
    SENTENCE_ENTRY, /* what stands in a log, as people recognise it */
    SENTENCE_TERM,
    SENTENCE_INDEX,
    SENTENCE_NUMBER,
    SENTENCE_DIGEST, /* a number that is shown in hex */
    SENTENCE_KINDS
};
/* "node": in JSON. A subject is a node there. */
extern const char *const sentence_kind_names[SENTENCE_KINDS];

struct sentence_part {
    uint8_t kind;
    uint16_t at, length; /* of a name or text: in sentence.names */
    union {
        const char *words; /* of SENTENCE_WORDS, `length` bytes of them: a constant, not owned */
        uint64_t number;
    };
};

/* Zeroed, or begun: nothing is said. It can be copied as it is. */
struct sentence {
    uint16_t parts, used;
    struct sentence_part part[SENTENCE_PARTS];
    char names[SENTENCE_NAMES];
};

/* Nothing is said yet. Most of a kilobyte need not be zeroed for each event of a log. */
static inline void sentence_begin(struct sentence *s)
{
    s->parts = s->used = 0;
}

/* What stands for one "{}". */
struct said {
    enum sentence_kind kind;
    bool is_sentence;
    const char *text;
    uint64_t number;
    const struct sentence *sentence;
};

/* Behind what the sentence says already. Each "{}" of `form`, a constant, takes the next of `said`; what no longer fits
 * is left out. Use the macro. */
void sentence_add(struct sentence *s, const char *form, const struct said *said, size_t count);
#define SENTENCE_SAID(...)                                                                                             \
    (const struct said[]){{0}, ##__VA_ARGS__} + 1,                                                                     \
        sizeof((const struct said[]){{0}, ##__VA_ARGS__}) / sizeof(struct said) - 1
#define sentence_say(s, form, ...) sentence_add(s, form, SENTENCE_SAID(__VA_ARGS__))

static inline struct said say_text(const char *text)
{
    return (struct said){.kind = SENTENCE_TEXT, .text = text};
}

static inline struct said say_subject(const char *name)
{
    return (struct said){.kind = SENTENCE_SUBJECT, .text = name};
}

static inline struct said say_node(const char *name)
{
    return (struct said){.kind = SENTENCE_NODE, .text = name};
}

static inline struct said say_event(const char *name)
{
    return (struct said){.kind = SENTENCE_EVENT, .text = name};
}

static inline struct said say_entry(const char *words)
{
    return (struct said){.kind = SENTENCE_ENTRY, .text = words};
}

static inline struct said say_term(uint64_t term)
{
    return (struct said){.kind = SENTENCE_TERM, .number = term};
}

static inline struct said say_index(uint64_t index)
{
    return (struct said){.kind = SENTENCE_INDEX, .number = index};
}

static inline struct said say_number(uint64_t number)
{
    return (struct said){.kind = SENTENCE_NUMBER, .number = number};
}

static inline struct said say_digest(uint64_t digest)
{
    return (struct said){.kind = SENTENCE_DIGEST, .number = digest};
}

/* Another sentence, part by part. */
static inline struct said say_sentence(const struct sentence *sentence)
{
    return (struct said){.is_sentence = true, .sentence = sentence};
}

/* "n1", "n1 and n2", "n1, n2 and n3": nodes. */
void sentence_list(struct sentence *s, const char *const *name, size_t names);

static inline bool sentence_is_empty(const struct sentence *s)
{
    return s->parts == 0;
}

/* Does it name this node, as a part of its own? Events and entries do not count. */
bool sentence_names(const struct sentence *s, const char *node);

/* A copy in which `map` has replaced each name and text. `map` may return `words`, `out` or a string that lives on. */
typedef const char *sentence_mapping(const void *context, enum sentence_kind kind, const char *words, char *out,
                                     size_t size);
struct sentence sentence_map(const struct sentence *s, sentence_mapping *map, const void *context);

/* The words of one part; `number` is for those that are numbers. Not terminated. */
const char *sentence_words(const struct sentence *s, size_t part, char number[24], size_t *length);

/* All words; returns `out`. Cut to fit. */
char *sentence_text(const struct sentence *s, char *out, size_t size);
/* Is this node its subject? */
bool sentence_is_of(const struct sentence *s, const char *node);
/* The same without that subject, for those who have said who it is: "s0 committed" becomes "committed".
 * "s0, leader of term 2, committed" stays whole, since the rest is no sentence. */
char *sentence_predicate(const struct sentence *s, const char *node, char *out, size_t size);

#endif
