/* Takes the message with the state out of a logger's line.
 *
 * Many loggers put their message into a quoted string, and escape its quotes, backslashes and control characters:
 *
 *     {"level":30,"msg":"[n1] DRD state id=1 log=1:\"a\"","pid":7}
 *     level=INFO msg="DRD state id=1 log=1:a" pid=7
 *
 * A collector of logs may put such a line into another string. So each string that encloses the marker is decoded,
 * from the outside in. No logger is known by its name or its keys. */
#ifndef DRD_PRINTED_STATE_MESSAGE_H
#define DRD_PRINTED_STATE_MESSAGE_H

#include <stddef.h>

/* Returns what follows the marker in the message, without colors, to be freed. The line must have the marker.
 * NULL: a string begins before the marker, and its end is not certain. */
char *state_message_take(const char *line, size_t length);
/* Removes the sequences that set a terminal's colors, in place. */
void state_colors_remove(char *text);

#endif
