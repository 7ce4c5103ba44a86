/* Learns secrets from the records, for store/mask.h: from each process's variables and command, and from the credential
 * files that it reads. The recorder opens none of these files itself. */
#ifndef DRD_RECORD_CREDENTIALS_H
#define DRD_RECORD_CREDENTIALS_H

#include "store/store.h"
#include "trace/reader.h"
#include "util/map.h"

/* All zeros but `store`: nothing was seen yet. */
struct credentials {
    struct store *store;
    struct descriptors *descriptors;
    struct map seen;          /* the variables that were looked at; most processes have the same */
    struct map named;         /* the kind of credential file at each path that a variable names */
    struct read_file *copied; /* the file of the latest call, if the kernel copied from it */
    bool is_redirected;       /* A credential file became a standard input. */
    uint64_t next_settling;   /* ns */
};

/* The events of one process come in order, and the processes in any order. */
void credentials_see(struct credentials *c, const struct trace_event *event);
/* Before a commit: masks the new secrets in what is stored, unless that would take too much of the recorder's time. */
bool credentials_settle(struct credentials *c, struct drd_error *e);
/* After the last record and the rows of all processes are stored. */
bool credentials_finish(struct credentials *c, struct drd_error *e);
void credentials_fini(struct credentials *c);

#endif
