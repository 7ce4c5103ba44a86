/* Replays the processes of a run one after the other under the tracer, and calls back at the sites that a client
 * sets. */
#ifndef DRD_PROBE_SESSION_H
#define DRD_PROBE_SESSION_H

#include "tracer/visit.h"
#include "values/expr.h"
#include "values/resolve.h"

struct probe_run {
    struct store *store;
    const struct store_process *process;
    size_t processes;
    bool is_implicit;                                /* as in replay_options */
    void (*progress)(uint64_t done, uint64_t total); /* in events; may be NULL */
    const char *sought;                              /* as in probe_request */
};

struct session;
struct call;

/* A value that outlives its hit. */
struct kept_value {
    struct type *type;
    uint8_t *bytes; /* NULL: it was not readable */
};
void kept_value_set(struct kept_value *k, struct reader *r, struct value v);

struct hit {
    struct session *session;
    const struct store_process *process;
    uint64_t event; /* the next one, or the last one at the end of the process */
    uint32_t thread;
    uint64_t task; /* the goroutine, or else the thread */
    struct reader *reader;
    struct program *program;
    struct site *site;
    bool is_after;             /* The function has returned, and its results can be read. */
    const struct call *call;   /* the arguments, after the return */
    struct machine machine;    /* machine.stop is NULL in a dry run */
    struct tracer_visit visit; /* if the client counts visits */
    /* A return address gets its point at the first call, and other paths may have led there before. So up to the next
     * event, its visits have the number 0, and count from that call. */
    struct relative_visit since_call;
};

/* An expr_scope's function, with a struct hit as its context. */
bool hit_find(void *hit, struct reader *r, const char *name, struct value *out);

enum session_next { SESSION_GO_ON, SESSION_LEAVE, SESSION_FAIL };

enum session_offer {
    OFFER_DECLINED, /* The process has not moved. */
    OFFER_DONE,
    OFFER_SPOILED, /* The process must be started again, unless the error is set. */
};

struct session_client {
    void *context;
    /* Adds sites. A program that gets none is not started again. */
    bool (*begin)(void *context, struct session *s, struct program *p, const struct store_process *process,
                  struct drd_error *e);
    enum session_next (*hit)(void *context, void *cookie, struct hit *hit, struct drd_error *e);
    void (*end)(void *context); /* after each begin, while the program is still open */
    /* Optional. Is offered each process first, and may have the resident engine do all of the above. */
    enum session_offer (*offer)(void *context, struct tracer *t, const struct store_process *process,
                                struct drd_error *e);
    bool counts_visits;
    bool avoids_hooks;    /* It has sites on adjacent lines, or removes sites. Only breakpoints suit that. */
    const char *question; /* Not NULL: the replay of each process has an allowance (replay/allowance.h). */
};

/* `wanted` is by index into the processes. Fails with DRD_EXIT_CANNOT if a process with sites does not replay. */
bool session_run(const struct probe_run *run, const bool *wanted, const struct session_client *client,
                 struct drd_error *e);
/* The same for one of the run's processes. */
bool session_run_one(const struct probe_run *run, const struct store_process *process,
                     const struct session_client *client, struct drd_error *e);
/* The same for the resident engine, whose process has begun, and calls it at each hit. The run has only that process.
 * NULL: the client has no sites. */
struct session *session_enter(const struct probe_run *run, const struct session_client *client, struct tracer *t);
enum session_next session_step(struct session *s, const struct tracer_stop *stop);
/* The site must last until `end`. With `is_after`, the hit comes when the function returns. */
void session_add(struct session *s, struct site *site, bool is_after, void *cookie);
void session_add_all(struct session *s, const struct sites *sites, bool is_after, void *cookie);
typedef bool (*session_filter)(void *context, const struct site *site, const void *cookie);
/* Removes the sites that `is_removed` accepts, from the next stop on. */
void session_remove(struct session *s, session_filter is_removed, void *context);
/* Call this before session_add. A site in a library that dlopen(3) loads is then set after the loading, so that it can
 * be a hook. It is lost if the program unloads that library. */
void session_await_libraries(struct session *s);
/* A hint that the client wants no hits with this cookie before the event. The process then runs at full speed. */
void session_mute_until(struct session *s, void *cookie, uint64_t event);
/* Sees each stop before its hits, with the first of its sites or with none. `is_plain`: the stop has only points at the
 * given addresses, or is a return that no call awaits. Returns true if its hits are to be skipped, as a queued stop's
 * must. */
typedef bool (*session_skips)(void *context, struct hit *h, bool is_plain);
/* From now on `skips` decides, and plain stops may be queued (tracer/queue.h). `addresses` is keyed by the addresses of
 * sites with this cookie. */
void session_skip_begin(struct session *s, void *cookie, const struct map *addresses, session_skips skips);
void session_skip_end(struct session *s);
/* Awaits the return of a call whose entry was skipped. Its arguments are unknown. False: the thread's stack has no such
 * call at `base`, outside the function of the hit. */
bool session_await_return(struct hit *h, uint32_t thread, struct site *site, void *cookie, uint64_t base);
/* For `begin`: the client gets no hits before this event. */
void session_from(struct session *s, uint64_t event);
/* Leaves the process at this event. */
void session_until(struct session *s, uint64_t event);

#endif
