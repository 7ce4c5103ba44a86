/* A message in a self-describing encoding, as people read it: `Add command="c"`. */
#ifndef DRD_FORMATS_FIELDS_H
#define DRD_FORMATS_FIELDS_H

#include <stdbool.h>
#include <stddef.h>

/* Reads msgpack, JSON, gob and pickle, also after a length. Returns false unless all bytes belong to whole messages.
 * Strings get `quote` around them. The text has no control character, hides secrets, and ends with "..." if it was cut.
 */
bool fields_text(const void *data, size_t length, char quote, char *out, size_t size);
/* How many of the first bytes are text: well-formed UTF-8, with no control character but white space and escape. */
size_t plain_prefix_length(const void *data, size_t length);

#endif
