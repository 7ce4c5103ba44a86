/* Hooks: breakpoints that need no ptrace. Only the tracer's files include this; docs/dev/tracer.md explains it. */
#ifndef DRD_TRACER_HOOKS_H
#define DRD_TRACER_HOOKS_H

#include "tracer/tracee.h"
#include "trace/hooks.h"

#define JUMP_BYTES 5

/* An instruction of the program that leads to a stub now. */
struct hooked_site {
    uint64_t address;
    uint8_t length; /* of the jump or the trap */
    uint8_t original[JUMP_BYTES];
};

struct code_range {
    uint64_t from, to;
};

/* drd's own list of the lines in the mailbox. */
struct prefetch {
    uint64_t address[HOOK_LINES];
    uint64_t used_at[HOOK_LINES]; /* the stop that read it last */
    size_t count;
    size_t made; /* The first so many were copied at the current stop. */
    uint64_t stops;
};

struct hooks {
    struct hook_mailbox *mailbox;
    uint64_t program_stubs;
    size_t stubs;             /* A stub has its number in either area. */
    struct hooked_site *site; /* by address */
    size_t sites, site_room;
    struct code_range *code; /* of the files that were mapped at the beginning, or when a site needed them */
    size_t codes;
    uint64_t begin; /* the pc at which the tracer detached */

    struct hook_frame frame; /* of the latest hit */
    uint64_t event, pc;      /* of the latest hit */
    uint64_t hits;           /* so far, with the muted ones */
    uint64_t *added_at;      /* for each point: how many hits came before it was set */
    size_t points, point_room;

    uint64_t events;      /* the address of the shim's count, once it is known */
    size_t queued, taken; /* hits that precede the stop at which the process waits */
    bool has_ended;       /* That stop is the end, or the event `until`. */

    struct prefetch prefetch;

    int heap;       /* of the resident engine, or -1 */
    uint64_t until; /* the last event that the engine needs; 0: all */
};

/* ---- tracer_stubs.c. All return false if hooks cannot do that. ---- */

/* Maps the code of src/inspect/hook and the areas for stubs, and makes the stopped task continue there. */
bool stubs_install(struct tracer *t, const char *mailbox_path);
bool stubs_plant(struct tracer *t, uint64_t address, const struct tracer_point *all, size_t count);
/* Before the program runs: plants the sites that may be needed later, and could not be planted then. */
void stubs_plant_spares(struct tracer *t, const struct tracer_point *all, size_t count);
void stubs_hide(const struct hooks *h, uint64_t address, uint8_t *bytes, size_t size);
bool stubs_area_map(struct tracer *t, uint64_t from, uint64_t to); /* before the process continues */
bool stubs_are_built(void);                                        /* Some builds of drd lack the code. */

/* tracer_resident.c: where the process counts its events; 0 if that is not found. */
uint64_t hooks_events_address(const struct tracer *t);

/* ---- tracer_prefetch.c ---- */

/* False: the process has not copied that memory. It will do so at its next stops. */
bool prefetch_read(struct hooks *h, uint64_t address, void *to, size_t size);
void prefetch_request(struct hooks *h); /* before the process continues */

/* ---- tracer_hooks.c ---- */

bool hooks_suit(const struct tracer *t); /* the stream, before the process starts */
/* At TRACER_BEGIN. If hooks cannot be installed, the process stays under ptrace. */
bool hooks_begin(struct tracer *t, struct drd_error *e);
bool hooks_set_points(struct tracer *t, const struct tracer_point *points,
                      size_t count); /* False: hooks_leave is due. */
void hooks_mute(struct tracer *t, uint64_t address, bool is_muted);
enum hooks_outcome {
    HOOKS_STOPPED, /* t->stop says where. */
    HOOKS_CALLED,  /* only from hooks_await: the mailbox has a hit or a call */
    HOOKS_GAVE_UP, /* hooks_leave is due. */
    HOOKS_FAILED,
};
enum hooks_outcome hooks_await(struct tracer *t, uint64_t until, struct drd_error *e);
enum hooks_outcome hooks_continue(struct tracer *t, uint64_t until, struct drd_error *e);
/* Replays again under ptrace, up to the latest hit. */
bool hooks_leave(struct tracer *t, struct drd_error *e);
void hooks_destroy(struct hooks *h); /* accepts NULL */

#endif
