/* What a page draws of a run: the rows of `drd log`, and each node's state and log after each row.
 *
 * One pass makes it. Rows that are far from every pin are dropped on the way, so the memory is bounded. A row keeps its
 * *serial*, which is its place among all rows, from 1. Texts are as the nodes gave them. */
#ifndef DRD_PAGE_SCENE_H
#define DRD_PAGE_SCENE_H

#include "incident/incident.h"
#include "page/pins.h"
#include "views/log_story.h"
#include "views/step_fields.h"

#define SCENE_LANES 24
#define SCENE_TEST (-1) /* the lane of the test, the clients and DRD itself */
#define SCENE_DRAWN 10000
#define SCENE_OPERATIONS 400
#define SCENE_INDEXES 400    /* of the logs */
#define SCENE_CHANGES 100000 /* of their cells */
#define SCENE_NO_ENTRY (-1)
#define SCENE_ENTRY_TEXT 96

/* What people filter by. */
enum scene_group {
    SCENE_ELECTIONS,
    SCENE_ENTRIES,
    SCENE_HEARTBEATS,
    SCENE_CLIENTS,
    SCENE_OUTPUT,
    SCENE_FAULTS,
    SCENE_CODE, /* the own row of a pin */
    SCENE_GROUPS
};

struct scene_lane {
    const char *name;
    const char *host; /* the name of its process */
    int node;         /* of the model; -1: a server in which DRD reads no Raft */

    /* For the pass. */
    struct step_state state;
    uint64_t state_order;                                 /* of the last fact behind that state */
    uint64_t log_base, log_last, log_commit, log_applied; /* as the cells have them */
    bool sends_bytes;                                     /* DRD read its latest message from a socket. */
    uint32_t log_incarnation;
    bool log_leads;   /* A leader's messages show its entries. */
    bool log_pending; /* It has received entries of these indexes, and has not answered yet. */
};

/* A message, as one of its two rows has it. */
struct scene_message {
    int peer;          /* a lane */
    uint64_t own;      /* the serial of that row */
    uint64_t other;    /* the serial of the other row; 0: not seen */
    uint64_t order;    /* of its sending, if DRD can recognize its receipt; otherwise 0 */
    uint64_t took;     /* ns, of a receipt */
    uint64_t sequence; /* of the system call that sent it; 0: only a mark or a probe showed it */
    bool is_sent;
    struct step_message content;  /* Its type is RAFT_NONE in a client's row. */
    struct step_entries *entries; /* owned; may be NULL */
    char peer_name[RAFT_NODE_NAME];
};

/* A client's operation on the timeline. */
struct scene_bar {
    char client[RAFT_NODE_NAME];
    uint64_t from, to; /* ns */
    bool is_read, is_done;
};

struct scene_row {
    uint64_t serial;
    struct step_at at;
    uint64_t last_sequence; /* of its last event */
    char *text;
    int lane;
    enum scene_group group;
    enum pin_role role;
    bool is_pinned, is_step, is_landmark;
    struct scene_message *message;
    size_t messages;
    struct scene_bar *bar; /* may be NULL */
};

/* A node's state from one row on. That row may have been dropped. */
struct scene_state {
    uint64_t serial, time;
    int lane;
    struct step_state state;
};

struct scene_cell {
    int entry; /* in scene_log.entry */
    bool is_committed, is_applied, is_inferred;
};

/* A node's log at one index, from the step with this order on. */
struct scene_change {
    uint64_t order, index;
    int lane;
    struct scene_cell cell;
};

struct scene_entry {
    struct raft_entry entry;     /* without `members` */
    char text[SCENE_ENTRY_TEXT]; /* Different entries of one term have different texts, if DRD knows their content. */
    bool has_members;            /* The text lists them. */
};

struct scene_log {
    uint64_t first, last; /* the indexes that it follows */
    uint64_t divergent;   /* the index of the violation; 0: none */
    struct scene_change *change;
    size_t changes;
    struct scene_entry *entry;
    size_t entries;

    /* For the pass. */
    struct scene_cell (*cell)[SCENE_INDEXES]; /* by lane */
    struct map numbers;                       /* 1 + the number of an entry */
};

/* A client's request and its result, at the node that served it. */
struct scene_operation {
    struct client_operation request, result;
    uint64_t from, to; /* ns */
    uint64_t index;    /* that the result names; 0: none */
    uint64_t entry;    /* the digest of its log entry, until that entry was seen; 0: unknown */
    uint64_t step;     /* the order of the step that answered it, or else received it */
    int lane;
    unsigned side; /* 1 or 2: the first or second operation of the conflict; otherwise 0 */
    bool is_answered, is_done;
};

struct scene_clients {
    struct scene_operation *item; /* by their requests */
    size_t count;
    uint64_t seen;
    uint64_t time; /* of the last request or result */
};

struct scene {
    const struct verdict *verdict;
    const struct run_view *run;
    struct pins *pins;
    const struct incidents *incidents; /* may be NULL */
    struct step_names names;
    struct scene_lane lane[SCENE_LANES];
    size_t lanes;
    size_t nodes_left_out;
    uint32_t *lanes_of; /* as run_view.process: a bit for each lane that runs in the process */

    struct scene_row *row;
    size_t rows, row_capacity;
    uint64_t seen, bars_seen;
    struct scene_state *state;
    size_t states, state_capacity;
    struct scene_log log;
    struct scene_clients clients;

    /* For the pass. */
    bool has_history;                       /* from clients or a checker */
    struct map pinned_events, pinned_steps; /* sets */
    struct map carried; /* struct step_entries, by the order of their message, until its step is finished */
    struct map flying;  /* struct scene_message, by the order of its sending */
};

/* `incidents` may be NULL. `limit` is a number of rows. False: the run is damaged. */
bool scene_init(struct scene *s, const struct run_view *run, struct pins *pins, const struct incidents *incidents,
                size_t limit, struct drd_error *e);
void scene_fini(struct scene *s);
const struct scene_row *scene_step_row(const struct scene *s, uint64_t order); /* NULL: it was dropped */

/* scene_select.c. Drops rows until at most `limit` are left, or only pinned rows. */
void scene_select(struct scene *s, size_t limit);
void scene_row_fini(struct scene *s, struct scene_row *row);

/* scene_lanes.c */
void scene_lanes_init(struct scene *s);
bool scene_has_raft(const struct scene *s);
const struct raft_finding *scene_finding(const struct scene *s); /* of the drawn cluster; may be NULL */
int scene_node_lane(const struct scene *s, int node);
uint32_t scene_process_lanes(const struct scene *s, uint32_t process);
int scene_process_lane(const struct scene *s, uint32_t process); /* SCENE_TEST unless it has exactly one */

/* scene_pins.c: finds the row of each pin. */
void scene_pins_begin(struct scene *s);
void scene_pins_see_fact(struct scene *s, const struct raft_observation *seen, const struct step_at *owner);
const char *scene_pins_text(void *scene, const struct trace_event *event);
/* Returns the operation of a pin that got this row, or NULL. */
const struct operation *scene_pins_see_row(struct scene *s, struct scene_row *row, const struct log_item *item);

/* scene_log.c and scene_clients.c. `step` is the order of the fact's step. */
void scene_log_init(struct scene *s);
void scene_log_see(struct scene *s, const struct raft_observation *seen, int lane, uint64_t step);
void scene_clients_see(struct scene *s, const struct raft_observation *seen, int lane, uint64_t step);
/* The two operations that contradict each other, or NULL. */
const struct client_conflict *scene_conflict(const struct scene *s);
/* The text of a value with this digest, if an operation or its log entry has it; otherwise NULL. */
const char *scene_value_text(const struct scene *s, uint64_t value);
void scene_name_values(const struct scene *s, struct client_conflict *conflict);      /* fills in those texts */
char *scene_operation_words(const struct scene *s, const struct scene_operation *op); /* to be freed */

#endif
