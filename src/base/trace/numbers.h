/* Numbers of system calls as they stand in a run: those of x86-64, on whatever machine it is read. Who makes a call of
 * its own includes <sys/syscall.h>, and never both. */
#ifndef DRD_TRACE_NUMBERS_H
#define DRD_TRACE_NUMBERS_H

#define NUMBER(name, number) SYS_##name = number,
enum trace_number {
#include "trace/numbers.def"
};
#undef NUMBER

#define TRACE_O_TMPFILE 020200000 /* O_TMPFILE of open(2), which other processors number otherwise */

#endif
