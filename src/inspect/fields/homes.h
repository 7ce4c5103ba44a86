/* Where a process keeps the structs that a user asks about. */
#ifndef DRD_FIELDS_HOMES_H
#define DRD_FIELDS_HOMES_H

#include "code/code.h"
#include "fields/field_path.h"
#include "probe/rows.h"

#define HOMES_MOST 9 /* that one place or type may stand for */
#define HOME_DEPTH 3 /* structs that a user may leave out before a field */

/* A struct at one address. Rust moves structs, so one object may have several homes in turn. */
struct home {
    struct type *type;
    uint64_t address;
    uint64_t first, last; /* The struct was seen there just before these events. */
    uint64_t from, until; /* It was not there before the one event, or after the other. */
    size_t object;        /* from 0, in the order of their appearance */
    int node;             /* -1: not known */
    bool is_global;
};

struct homes {
    struct home *home;
    size_t count;
    struct field_path path;     /* from each home to the field */
    char name[FIELD_PATH_TEXT]; /* of their variable; "" if only their type is known */
    const char
        *location; /* If the home is a lone field, this is the path by which the program reached it. Else NULL. */
};

/* A limit on replays. It counts events and not time, so a run always gets the same answers. */
struct field_budget {
    uint64_t events;  /* that are left */
    bool has_refused; /* An answer is missing or incomplete. */
};

#define BUDGET_PER_REPLAY 10000 /* Starting a replay takes as long as this many events: about 40 ms. */
#define BUDGET_PER_SEARCH 40000 /* the same for a replay that first has to place probes */
#define BUDGET_PER_STOP 25      /* the same for a stop at a watchpoint */

/* False: too few events are left. A NULL budget has no limit. */
bool field_budget_spend(struct field_budget *b, uint64_t events);

/* One process up to an event. The types in all results are those of `code`. */
struct field_scope {
    struct probe_run run;
    uint32_t process;
    struct code *code;
    uint64_t until;
    struct field_budget *budget; /* may be NULL */
};

/* Pays for a replay with probes, which may run to the end of the process. */
bool field_budget_spend_search(const struct field_scope *s);

/* The probe has one expression, which is a path. Each address of its variable is an object. */
bool homes_at_place(struct homes *out, const struct field_scope *scope, const struct print_probe *p,
                    struct drd_error *e);
/* Finds a global variable with this field, or else the struct with it that the most functions take as their first
 * argument. A type with more than `most` objects does not count. False without an error: there is none. */
bool homes_with_field(struct homes *out, const struct field_scope *scope, const struct field_path *path, size_t most,
                      struct drd_error *e);
/* A node whose home is a global number consists of the variables of that source file. Makes the home a struct of them.
 */
void home_globals_gather(struct home *home, const struct field_scope *scope);
/* Sets the path, which may begin with any name for the struct itself. False: the type has no such field. */
bool homes_path_set(struct homes *h, struct type *type, const struct field_path *path);
char *homes_field_name(const struct homes *h); /* the variable or type with the path; to be freed */
char *homes_field_path(const struct homes *h); /* all names that lead to the field, without a type; to be freed */
void homes_fini(struct homes *h);

#endif
