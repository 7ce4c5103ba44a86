/* Moves the place of a failure out of loggers, assertion helpers and signal handlers, to the line that they report on.
 * The fingerprint keeps the place at which the failure was raised. */
#ifndef DRD_ACCOUNT_HELPERS_H
#define DRD_ACCOUNT_HELPERS_H

#include "account/account.h"

/* Whether the message names a line in a helper, and only a replay can tell what that reports on. A logger may have
 * printed its own stack from a signal handler. */
bool helpers_need_stack(const struct failure_item *item);
/* Notes frames that only report the failure, innermost first. */
void helpers_skip(struct account *a, const struct replay_frame *frame, size_t frames);
/* Removes the frames of a handler for a crash from the stack at this event. Returns how many frames are left. */
size_t helpers_skip_handler(struct account *a, struct store *s, uint32_t process, uint64_t event,
                            struct replay_frame *frame, size_t frames);
/* The language's runtime raised the failure, so the bug is in the innermost frame, whatever that is called. */
bool helpers_is_accident(const struct account *a);
/* Makes a stack the account's, without the helpers at its top. */
void helpers_take(struct account *a, const struct replay_frame *frame, size_t frames);
/* Tries the printed stack if the account has no other. It may change `a->item` to a copy with the new place. */
void helpers_conclude(struct account *a);
/* "skipped as helpers: Panicf (logger.go:6) -> output (logger.go:9)" */
void helpers_text(const struct account *a, char *out, size_t size);

#endif
