/* The value of a field at one moment, and the words of memory on which it depends. */
#ifndef DRD_FIELDS_SAMPLE_H
#define DRD_FIELDS_SAMPLE_H

#include "code/code.h"
#include "fields/field_path.h"

#define SAMPLE_WORDS 20
#define SAMPLE_ELEMENTS 6 /* Each takes a watchpoint. Of a larger collection, only the size and the keys are read. */
#define SAMPLE_TEXT 160

struct field_sample {
    bool exists;
    bool omits_elements, has_too_many_words;
    bool omits_bytes; /* The words do not cover all bytes of a text that can change in place. */
    bool is_one_word; /* No code can read the value without reading `own_word`. */
    char text[SAMPLE_TEXT];
    uint64_t digest; /* of all that was read, also of what the text leaves out */
    struct sample_entry {
        char key[SAMPLE_TEXT], element[SAMPLE_TEXT]; /* The element is "" if it was not read. */
    } *entry;                                        /* of a map, in the order of the keys; NULL if it has very many */
    size_t entries;
    struct tracer_point word[SAMPLE_WORDS]; /* The address of each depends only on the words before it. */
    size_t words;
    size_t own_word;  /* the first that holds the value, and does not only lead to it */
    size_t byte_word; /* From here on, the words hold the bytes of texts, and perhaps of their neighbours. */
};

struct sampler *sampler_create(struct code *code, struct tracer *t, struct store *s);
void sampler_destroy(struct sampler *s);
void field_sample_take(struct field_sample *out, struct sampler *s, struct value root, const struct field_path *path);
void field_sample_fini(struct field_sample *s);
/* "= 7", or for a map `+ "n1" "n2"`, `- "n3"` and `["n1"] = 4`. False: they are equal. */
bool field_samples_differ(const struct field_sample *old, const struct field_sample *now, char out[SAMPLE_TEXT]);

#endif
