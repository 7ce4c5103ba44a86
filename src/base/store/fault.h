/* Faults, and the words for them: what a run file, a plan and the socket of `drd fault` hold (docs/faults.md). */
#ifndef DRD_STORE_FAULT_H
#define DRD_STORE_FAULT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/error.h"

enum fault_kind {
    FAULT_CUT,
    FAULT_CUT_ONE_WAY,
    FAULT_HEAL,
    FAULT_RESET,
    FAULT_KILL,
    FAULT_CRASH,
    FAULT_RESTART,
    FAULT_PAUSE,
    FAULT_RESUME,
    FAULT_SKEW,
    FAULT_JUMP,
    FAULT_DISK,
    FAULT_LOSE,
    FAULT_DUPLICATE,
    FAULT_DELAY,
    FAULT_LATE,
    FAULT_REFUSE, /* only recorded: a node tried to connect across a cut */
    FAULT_DAMAGE,
    FAULT_OPERATE, /* A service's operator begins an action. */
    FAULT_RENEW,   /* The node has left its cluster and has no data, so it starts next as a new member. */
    FAULT_KINDS,   /* no fault that is known */
};

/* The `value` of FAULT_OPERATE. */
enum fault_action { ACTION_RESTART, ACTION_LAG, ACTION_REPLACE, ACTION_UPGRADE, FAULT_ACTIONS };
extern const char *const fault_action_word[FAULT_ACTIONS];

/* What a disk does from then on. */
enum fault_disk { FAULT_DISK_WELL, FAULT_DISK_SLOW, FAULT_DISK_FAIL, FAULT_DISK_FULL, FAULT_DISK_LIE, FAULT_DISKS };

#define FAULT_NODES 64  /* that one names */
#define FAULT_NAME 64   /* of a node, with its NUL */
#define FAULT_NAMES 400 /* of all, with blanks between */
#define FAULT_FILE 300  /* of a path or a pattern, with its NUL */
#define FAULT_TEXT 500
#define FAULT_LAG_WRITES 12000 /* Usual thresholds for snapshots are 1,000 to 10,000 entries. */

/* It can be copied as it is. */
struct fault {
    enum fault_kind kind;
    enum fault_disk disk; /* DISK */
    bool truncates;       /* DAMAGE: it cuts a file short, and flips no bit. `value` chooses the file and the place. */
    int nodes;            /* in `names`: fault_next_name */
    int64_t value; /* SKEW, JUMP: ns; DISK slow: ns; DISK fail: errno; LOSE, DUPLICATE: percent; DELAY: ns, the least;
                      LATE: of 10,000 */
    int64_t most;  /* DELAY, LATE: ns; OPERATE lag: writes */
    char names[FAULT_NAMES];
    char file[FAULT_FILE]; /* DAMAGE: fault_damages_path; "": the seed chooses among all files */
    bool has_offset;       /* DAMAGE: else the seed chooses it */
    uint64_t offset;
    char how[48]; /* what follows the names, as a file or somebody had it: "slow 50ms"; "": fault_text makes it of the
                     value */
};

/* Reads a fault. False: the error is what is wrong with which word (129). */
bool fault_read(struct fault *f, const char *words, struct drd_error *e);
struct trace_event;
/* The same of a TRACE_FAULT record. `words`, unless it is NULL, receives them, in FAULT_TEXT bytes. */
bool fault_of_event(struct fault *f, const struct trace_event *event, char *words);
/* The words for files and for the socket of `drd fault`; returns `out`. */
char *fault_text(const struct fault *f, char *out, size_t size);
/* Of one or two nodes; NULL: none. */
struct fault fault_of(enum fault_kind kind, const char *a, const char *b);
bool fault_is_repair(const struct fault *f);

/* DAMAGE: the file; "" if the seed chooses it. A recorded fault has the base name, or the full path with `has_offset`.
 */
const char *fault_damaged_file(const struct fault *f);
/* Whether the fault's file fits this absolute path. It may have wildcards, and `*` also matches slashes. Without a
 * slash it is compared with the base name, and a relative path is compared with the end. */
bool fault_damages_path(const struct fault *f, const char *path);

/* The fault that this word is. FAULT_KINDS: none. */
enum fault_kind fault_kind_of(const char *word, size_t length);

/* Recorded faults name their nodes in one text, with blanks between. Takes the next name off `names`; false: there is
 * none. */
bool fault_next_name(const char **names, char *name, size_t size);
bool fault_has_name(const char *names, const char *name);

/* "+50ms", "-2s", "1500us", "20" (ms): ns. */
bool fault_duration(const char *text, int64_t *ns);

/* Number of an errno by its name: EIO, ENOSPC ...; a number stands for itself. 0: not known. */
int fault_errno(const char *name);

#endif
