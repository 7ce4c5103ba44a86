/* What the two halves of the pysyncobj adapter share: pysyncobj.c, the messages, and pysyncobj_files.c, the files. */
#ifndef DRD_PROTOCOL_ADAPTERS_PYSYNCOBJ_H
#define DRD_PROTOCOL_ADAPTERS_PYSYNCOBJ_H

#include "formats/inflated.h"
#include "formats/pickle.h"
#include "protocol/adapter.h"

/* --- pysyncobj_files.c --- */

/* From what is replicated, (b"\0" + pickled command, index, term): index, term and content. False: it is not that. */
bool pysyncobj_entry(struct raft_entry *entry, const struct pickle_value *tuple);
void pysyncobj_command(struct raft_entry *entry, const uint8_t *command, size_t length);
/* Of a dump: the state, the last applied entry, the one before it, the nodes. False: it is not that. */
bool pysyncobj_dump_last(const struct pickle_value *dump, uint64_t *index, uint64_t *term);

bool pysyncobj_file_mine(const struct flow_write *w);
void *pysyncobj_file_create(void *state, const char *path);
void pysyncobj_file_destroy(void *file);
/* What is written, and what is read back. */
void pysyncobj_file_write(void *state, struct walk *w, void *file, const struct flow_write *write);

#endif
