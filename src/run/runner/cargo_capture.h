/* Rust's test harness keeps what a test prints with println!, and shows it only if the test fails. */
#ifndef DRD_RUNNER_CARGO_CAPTURE_H
#define DRD_RUNNER_CARGO_CAPTURE_H

#include <stdbool.h>

#define CARGO_NO_CAPTURE "--nocapture"

/* Whether the program has that harness and the text of a state line, and is not told to show its output. `fd` is the
 * program's file, or -1. `environment` may be NULL. */
bool cargo_captures_state(int fd, char *const *command, char *const *environment);

#endif
