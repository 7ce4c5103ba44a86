/* The settings that Maven's Surefire plugin passes to the JVM that it starts. */
#ifndef DRD_RUNNER_SUREFIRE_H
#define DRD_RUNNER_SUREFIRE_H

#include <stdio.h>

#include "runner/words.h"

/* Reads a file that java.util.Properties has written. Each entry becomes a word, "key=value". */
void surefire_properties_read(struct words *properties, FILE *in);
const char *surefire_property(const struct words *properties, const char *key); /* "" if there is none */
/* Adds the values of KEY.0, KEY.1 and so on. Some lists lack the dot. */
void surefire_property_list(struct words *values, const struct words *properties, const char *key);

/* Whether the value of -Dtest, such as "Log*Test#append+sync*,!SlowTest", selects this method. Surefire has already
 * selected the classes, so a regular expression is taken to select all their methods. */
bool surefire_selects(const char *patterns, const char *class, const char *method);

#endif
