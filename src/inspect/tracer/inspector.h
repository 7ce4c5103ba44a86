/* A replay of one process in the program's terms: points, tasks, stacks, and Go's functions with their arguments.
 *
 *     struct inspector *in = inspector_open(store, processes, count, &(struct tracer_options){.process = number}, e);
 *     inspector_break(in, inspector_go_function(in, "time.Sleep"));
 *     while (inspector_next_hit(in, TRACER_NO_EVENT))
 *         ... inspector_task(in), inspector_argument(in, 0), inspector_frames(in, false, &frames) ...
 *
 * A task is a goroutine, named by its id, or a thread of a program in another language, named by its number plus 1.
 * Only one inspector can be open at a time (see tracer.h). */
#ifndef DRD_TRACER_INSPECTOR_H
#define DRD_TRACER_INSPECTOR_H

#include "tracer/goroutines.h"
#include "tracer/tracer_stack.h"
#include "util/map.h"

#define INSPECTOR_ARGUMENTS 9 /* Go's integer registers */

enum { REGISTER_AX = 0, REGISTER_BP = 6, REGISTER_G = 14 };

struct inspector {
    struct store *store;
    uint32_t number; /* of the process */
    uint64_t begin;  /* of the run */
    struct tracer *tracer;
    const struct tracer_stop *stop; /* the latest one */
    bool has_failed;                /* The latest move failed, and `error` says why. */
    struct drd_error error;
    bool is_altered; /* The process was changed since it last went back, so it may diverge. */

    struct go_program *go; /* NULL: another language */
    struct go_runtime runtime;
    bool has_runtime;
    bool has_registers;        /* Go passes arguments in registers since 1.17. */
    struct map entries;        /* of Go's functions, by name; filled at its first use */
    struct unwinder *unwinder; /* made at its first use */

    struct tracer_point *point;
    size_t *tag;
    size_t points, point_room, tag_room;
    bool has_new_points;

    uint64_t *time; /* of each event, in ns since the run began; filled by inspector_read_times */
    size_t events;
};

/* Like tracer_open. The options must not allow hooks. */
struct inspector *inspector_open(const struct run *run, const struct tracer_options *options, struct drd_error *e);
void inspector_close(struct inspector *in); /* accepts NULL */
/* Whether tasks and stacks can be read at events too, and not only at hits. */
bool inspector_knows_tasks(struct inspector *in);

/* ---- Points. They take effect at the next move. ---- */

/* These return the index of the point. For address 0 they add nothing, and return SIZE_MAX. */
size_t inspector_point(struct inspector *in, struct tracer_point point, size_t tag);
size_t inspector_break(struct inspector *in, uint64_t address); /* only one for each address */
/* Removes the points that were added after the first `count`. */
void inspector_keep_points(struct inspector *in, size_t count);
/* Tells now whether the tracer accepts the points. Otherwise the next move would fail. */
bool inspector_arm(struct inspector *in);

size_t inspector_hit_tag(const struct inspector *in, size_t hit); /* `hit` is below stop->hits. */
bool inspector_has_hit(const struct inspector *in, size_t point);
bool inspector_is_at_breakpoint(const struct inspector *in);

/* ---- moves ---- */

bool inspector_is_lost(const struct inspector *in); /* The latest move failed, or the replay diverged. */
/* These two ignore the points. */
bool inspector_goto(struct inspector *in, uint64_t event);
bool inspector_return(struct inspector *in, size_t bookmark); /* of tracer_bookmark */
/* Runs to the next hit before the event `until`. False: there is none. */
bool inspector_next_hit(struct inspector *in, uint64_t until);
/* Runs until this task is about to execute an address. It removes all points. */
bool inspector_run_to(struct inspector *in, uint64_t task, uint64_t address, uint64_t until);
/* Executes one instruction of the running thread. */
bool inspector_step(struct inspector *in);

/* ---- the stopped process ---- */

uint64_t inspector_register(const struct inspector *in, unsigned number);
uint64_t inspector_pc(const struct inspector *in);
uint64_t inspector_word(const struct inspector *in, uint64_t address); /* 0 if it cannot be read */
uint64_t inspector_task(const struct inspector *in);                   /* the running one; 0: Go's scheduler runs */
void inspector_write(struct inspector *in, uint64_t address, const void *from, size_t size);

/* ---- Stacks. Frames are valid until the next call that returns some. ---- */

/* The running task's stack. With `is_after` it begins at the instruction that has just run, as a watchpoint needs. */
void inspector_trace(struct inspector *in, bool is_after, struct stack_trace *out);
void inspector_thread_trace(struct inspector *in, const struct tracer_registers *registers, struct stack_trace *out);
size_t inspector_name(struct inspector *in, const struct stack_trace *trace, const struct stack_frame **frames);
size_t inspector_frames(struct inspector *in, bool is_after, const struct stack_frame **frames); /* both at once */
/* The frames at one address: the function, and before it those that are inlined there. */
size_t inspector_frames_at(struct inspector *in, uint64_t address, const struct stack_frame **frames);
/* Rust's test harness calls each test through a closure, which has the test's name and first line. */
bool inspector_is_harness(const struct replay_frame *f, const struct replay_frame *callee);

/* ---- the stream ---- */

void inspector_read_times(struct inspector *in); /* The next two need it. */
uint64_t inspector_now(const struct inspector *in);
uint64_t inspector_event_at(const struct inspector *in, uint64_t time); /* the first from then on, or else the last */

/* ---- inspector_go.c. An address is 0 if the program has no such function, or is not Go's. ---- */

uint64_t inspector_go_entry(struct inspector *in, const char *name);
uint64_t inspector_go_body(const struct inspector *in, uint64_t entry); /* see pclntab_body; accepts 0 */
uint64_t inspector_go_function(struct inspector *in, const char *name); /* its body: where to break for a call */
const char *inspector_go_name(const struct inspector *in, uint64_t pc); /* "" outside Go's code */

/* These work at the entry of a function and at its body. */
uint64_t inspector_argument(const struct inspector *in, unsigned i);
uint64_t inspector_return_address(const struct inspector *in);
/* These work just after the return of a function with so many words of arguments. */
uint64_t inspector_result(const struct inspector *in, unsigned arguments, unsigned i);
void inspector_result_set(struct inspector *in, unsigned arguments, unsigned i, uint64_t word);
/* Continues at `pc` with this stack pointer. The words go to the registers, or else to the stack at `words_at`. */
void inspector_jump(struct inspector *in, uint64_t pc, uint64_t stack, uint64_t words_at, const uint64_t *word,
                    size_t words);

#endif
