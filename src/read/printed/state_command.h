/* How the printed commands of two nodes are compared. A language's default text for a value may differ between two
 * processes that hold equal values, and such a difference must not count as a violation. */
#ifndef DRD_PRINTED_STATE_COMMAND_H
#define DRD_PRINTED_STATE_COMMAND_H

#include "protocol/protocol.h"

#define STATE_COMMAND_UNKNOWN "\x1a" /* in a text from a hook: it cannot be compared */

/* Whether the text has Python's default for an object, "<module.Class object at 0x7f...>", which shows no content. */
bool state_command_has_address(const char *text);
/* Sets the type, the text and the digest of the entry. The digest ignores the order of the members in "{a, b}", and is
 * 0 if the text has an address or is unknown. */
void state_command_describe(struct raft_entry *entry, const char *text, size_t length);

#endif
