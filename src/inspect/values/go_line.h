/* Where a line of Go begins. The compiler also gives a line's number to moves that prepare its operands, and to a write
 * barrier. Those may lie on a rare path, or in an earlier statement. */
#ifndef DRD_VALUES_GO_LINE_H
#define DRD_VALUES_GO_LINE_H

#include "program/go.h"

/* `address` is of the line. Returns it if its basic block does work of that line, and else the line's start in the
 * first block that does. The calls that are inlined into a line are its work too. Accepts NULL for `go`. */
uint64_t go_line_start(const struct go_program *go, uint64_t address);

#endif
