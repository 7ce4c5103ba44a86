/* A node's log as its previous samples showed it. Probes and printed lines give it what they see now, and it reports
 * the difference as facts. */
#ifndef DRD_SOURCES_SAMPLE_LOG_H
#define DRD_SOURCES_SAMPLE_LOG_H

#include "protocol/protocol.h"

struct known_entry {
    uint64_t index, term, digest;
};

/* All zeros is an empty log. The owner frees `entry`. */
struct sample_log {
    struct known_entry *entry; /* ascending, perhaps with gaps */
    size_t entries, room;
    uint64_t snapshot;
};

struct fact_sink {
    raft_fact_fn fn;
    void *context;
};

size_t sample_log_place(const struct sample_log *log, uint64_t index);  /* how many entries precede the index */
uint64_t sample_log_term(const struct sample_log *log, uint64_t index); /* 0: the entry is not known */
/* NULL: the entry is not known. */
const struct known_entry *sample_log_entry(const struct sample_log *log, uint64_t index);

void sample_log_truncate(struct sample_log *log, uint64_t last, struct fact_sink to);
void sample_log_snapshot(struct sample_log *log, uint64_t index, uint64_t term, struct fact_sink to);
/* A new entry ends the log. An entry of type '?' is compared by its term alone. */
void sample_log_append(struct sample_log *log, const struct raft_entry *e, struct fact_sink to);

#endif
