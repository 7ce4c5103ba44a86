/* The text that a hook gives for a part of a command (docs/dev/watch.md).
 *
 * A *mark* in it stands for a value that has no certain text. An empty mark is a value that the hook could not read.
 * Otherwise it has the text of a value, such as a date, that an encoding may turn into a string or a number. So only
 * another mark with a text can differ from it. */
#ifndef DRD_PRINTED_WATCH_VALUE_H
#define DRD_PRINTED_WATCH_VALUE_H

#include <stdbool.h>

#define WATCH_MARK "\1"
#define WATCH_MARK_END "\2"

/* With `is_loose`, all marks count as empty. */
bool watch_values_may_be_equal(const char *a, const char *b, bool is_loose);
/* The text without its marks, and with "?" for each empty one; to be freed. */
char *watch_value_plain(const char *text, bool is_loose);

#endif
