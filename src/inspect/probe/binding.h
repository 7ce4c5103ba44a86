/* A probe file that is bound to the program of one process. bind.c makes it, lives.c finds its nodes, and nodes.c
 * executes its places. */
#ifndef DRD_PROBE_BINDING_H
#define DRD_PROBE_BINDING_H

#include "probe/nodes.h"

#define STOPS_WITHOUT_PROGRESS 50000 /* after which DRD leaves a process in Rust */
#define NUMBER_NAMES 32

enum place_kind { PLACE_CODE, PLACE_UNLOCK, PLACE_NEW, PLACE_REUSE, PLACE_CHANGE, PLACE_SEND };

struct bound_place {
    enum place_kind kind;
    const struct probe_block *block;
    struct sites sites;
    const char *caller;   /* of a method that is called through an interface: it is known only at the hit */
    struct sites callers; /* the same outside Go */
    bool is_inlined;      /* The function has no body of its own. */
    struct sends *sends;  /* of PLACE_SEND */
};

struct binding {
    const struct probe_file *file;
    const char *package;
    struct type *node_type;   /* in Go: a pointer */
    struct type *native_type; /* outside Go: the struct. A generic one has other instances too */
    bool is_named_type;       /* `native_type` is the one that the file names, not merely that of the first place */
    struct type *owned_type;  /* in Go: the struct of its first `owns`, if that is a pointer */
    bool nodes_move;          /* as values do in Rust */
    enum probe_mode mode;
    unsigned disabled; /* of enum probe_check */
    bool has_births;
    uint32_t cluster; /* of the next lives */
    struct bound_place *place;
    struct bound_place reuse;
    struct map owners;    /* an address to its life */
    struct map places;    /* a life to its place in the list; an address or a store to that of its first living owner */
    struct map copies;    /* the address of a copy to the life that owned the original */
    struct map campaigns; /* the terms in which a node has stood, by cluster */
    struct map lets;      /* task and name to struct kept_value */
    struct map requests;  /* an address to its struct open_request */
    struct map handed;    /* a life and an index to the struct raft_entry of its latest `hands` */
    struct tests *tests;
    struct borrows *borrows;         /* for `after change`; else NULL */
    struct call_samples *calls;      /* if no place samples; else NULL */
    struct senders *senders;         /* for `delivers` in Go; else NULL */
    struct test_writes *test_writes; /* in a process with a finding; else NULL */
    struct delivery *delivery;       /* those that wait for a sample, or for the end of a select */
    size_t deliveries;
    struct read_words *entry_words; /* for entry_memo.c; may be NULL */
    struct number_name {
        const struct type *type; /* NULL: the place is free */
        uint64_t number;
        char name[RAFT_NODE_NAME];
    } number_name[NUMBER_NAMES]; /* what action_name has made of ids and roles */
    struct life *abandoned;      /* groups and tests that are no longer checked; an empty group stands for all */
    size_t abandonments;
    uint64_t stops, progress; /* see stop_count */
};

/* bind.c. Fills n->now, whose `file` stays NULL if no file is for the program. False: the file does not fit. */
bool binding_make(struct nodes *n, struct program *program, struct drd_error *e);
void binding_free(struct binding *b);
/* Whether a struct from DWARF is an instance of the file's node type. */
bool binding_is_node_type(const struct binding *b, const struct type *t);

/* scope.c: where the names of statements come from. The context is a struct action. */
bool action_scope_find(void *action, struct reader *r, const void *symbol, struct value *out);
void action_let_set(struct action *a, const struct probe_name *name, struct value v); /* for a `let` under a place */

/* nodes.c */
void action_init(struct action *a, struct nodes *n, struct hit *h);
bool place_execute(struct action *a, const struct bound_place *p);
bool statements_execute(struct action *a, const struct probe_block *block); /* for the life at hand */
bool action_failed(const struct action *a, unsigned line, const char *what, struct drd_error *e);
/* Sets an error about this line of the file, and returns false. */
__attribute__((format(printf, 4, 5))) bool misfit_set(struct drd_error *e, const struct probe_file *file, unsigned line,
                                                      const char *format, ...);

/* batches.c: gives the life at hand its `batch` and `group_name`. `origin` owned the storage that it has a copy of, and
 * may be NULL. */
void batch_assign(struct action *a, struct life *origin);

/* lives.c. Those that return a truth value return false if a value cannot be read. */
bool life_begin(struct action *a, uint64_t address, struct type *type, bool is_set_up);
bool life_identify(struct action *a);
void life_fini(struct life *l);
struct life *life_owning(const struct binding *b, uint64_t address); /* NULL if it is gone */
/* If the hit has no node, and the one that was gone at this address runs again, begins its next life. */
bool life_return(struct action *a, uint64_t address);
/* Sets a->life from the place's first variable, which is the node, something that it owns, or an open request. */
bool life_find(struct action *a, const struct bound_place *p);

#endif
