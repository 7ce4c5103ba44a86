/* Raft facts from a replay, by probe files. The rest of DRD needs only this header. */
#ifndef DRD_PROBE_PROBE_H
#define DRD_PROBE_PROBE_H

#include "protocol/protocol.h"
#include "replay/frames.h"
#include "tracer/visit.h"

/* A fact of the run: the legend of its probe file, which says how the program's numbers differ from DRD's. */
#define PROBE_LEGEND_FACT "probes_legend"

struct probe_request {
    struct store *store;
    const struct store_process *process;
    size_t processes;
    const char *name, *text; /* the user's file; NULL: the shipped files */
    const bool *is_read;     /* by index of the process: adapters read its Raft messages. May be NULL. */
    void (*progress)(uint64_t done, uint64_t total);
    bool accepts_old_go; /* before 1.18, whose arguments probes cannot read */
    bool is_implicit;    /* The user did not ask for this replay: see replay_options. */
    const char *sought;  /* An entry with these bytes gets them as its text, instead of its start. May be NULL. */
    bool keeps_origins;  /* Questions may follow, so probe_apply also stores what they need: see probe/origins.h. */
    bool omits_messages; /* Raft's messages are left to the adapters, and the state is to be joined with them. */
};

struct probe_summary {
    size_t nodes, clusters, facts;
    bool was_resident;        /* The replayed process evaluated the probes itself. */
    bool has_failed_replay;   /* This is also set if probe_apply fails. */
    bool is_unfit;            /* So is this: the file has a syntax error, or is for a program that it does not fit. */
    struct drd_error warning; /* about a place of the user's file that belongs to no node */
};

enum probe_need {
    PROBE_NEEDS_LINK,      /* The program links the file's library. */
    PROBE_NEEDS_NODES,     /* It can also make nodes. */
    PROBE_NEEDS_C_LIBRARY, /* The file is a shipped one for C or C++. Such a file never counts as a mere link. */
    PROBE_NEEDS_APPLIES,   /* The file also reads applies. */
};

/* Whether the request's file, or else a shipped one, is for one of the run's programs. A file without a package may be
 * for any. `name`, which may be NULL, gets the file's package. This does not replay. */
bool probe_has_file(const struct probe_request *r, enum probe_need need, char name[RAFT_NODE_NAME]);
/* False if a program has a library in C or C++ with a shipped file, and lacks the debug information for that file. The
 * error says what to install or rebuild. This does not replay. */
bool probe_debug_information_check(const struct probe_request *r, struct drd_error *e);
bool probe_has_read_c_library(struct store *s);   /* The run's probed facts are from such a file. */
bool probe_has_sampled_at_calls(struct store *s); /* They are from any file without a place that samples. */
/* Whether the text is a probe file. */
bool probe_text_check(const char *name, const char *text, struct drd_error *e);
/* The type of the nodes in that file, for a message: "raft.Raft". */
void probe_text_node_type(const char *text, char *out, size_t size);
/* Replays, and replaces the run's probed facts. If anything cannot be read, nothing is stored: half of the facts would
 * accuse innocent nodes. */
bool probe_apply(const struct probe_request *r, struct probe_summary *summary, struct drd_error *e);
/* Whether the run's probed facts were read with another text than that of the request's file or of a shipped one, or by
 * another version of the language. */
bool probe_is_stale(const struct probe_request *r);
/* An id as facts have it, shortened if it is a UUID or a hash. `text` ends with a zero after `length` bytes. */
void probe_id_name(const char *text, size_t length, char out[RAFT_NODE_NAME]);

enum probe_note_kind {
    PROBE_NOTES_UNWATCHED, /* The probes gave up on a part of the run. A violation may hide there. */
    PROBE_NOTES_OTHER,     /* Release 0.2.0 stored all notes as such. */
};

/* What the probes left unchecked, one line each; to be freed. */
char *probe_notes(struct store *s, enum probe_note_kind kind);
/* Each test of the suite on which the probes gave up. A `unit` of 0 stands for all that the process ran. */
typedef void (*probe_give_up_fn)(void *context, uint32_t process, uint32_t unit, const char *reason);
void probe_give_ups_each(struct store *s, probe_give_up_fn each, void *context);

#endif
