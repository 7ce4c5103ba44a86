/* What the commands of src/inspect/debugger/gdb.py ask about the process that gdb is on. */
#ifndef DRD_GDB_GDB_ANSWERS_H
#define DRD_GDB_GDB_ANSWERS_H

#include <stdio.h>

#include "debugger/debugger.h"
#include "store/store.h"

struct gdb_answers;

/* The store and the processes are borrowed. `number` is the process that gdb is on. */
struct gdb_answers *gdb_answers_create(const struct run *run, uint32_t number);
void gdb_answers_destroy(struct gdb_answers *a); /* accepts NULL */

/* For debugger_options.answer; the context is a struct gdb_answers. */
void gdb_answers_give(void *context, struct debugger *d, const char *request, FILE *out);

#endif
