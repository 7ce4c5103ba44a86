/* The keys and values of a configuration file. JSON, YAML, TOML, HCL, INI and properties are alike enough to compare
 * two nodes. */
#ifndef DRD_INCIDENT_SETTING_PAIRS_H
#define DRD_INCIDENT_SETTING_PAIRS_H

#include <stddef.h>

struct setting_pair {
    const char *key, *value; /* in the text, without an ending zero */
    size_t key_length, value_length;
};

typedef void setting_pair_fn(void *context, const struct setting_pair *pair);

void setting_pairs_each(const char *text, setting_pair_fn *see, void *context);

#endif
