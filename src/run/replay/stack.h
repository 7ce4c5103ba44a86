/* What the files of src/run/replay share about one stack that is being read. */
#ifndef DRD_REPLAY_STACK_H
#define DRD_REPLAY_STACK_H

#include "replay/frames.h"
#include "program/go.h"
#include "program/owner.h"
#include "replay/manifest.h"
#include "replay/replay.h"
#include "trace/spool.h"

#define STACK_NOTE 256

/* A program or library that the process had mapped, of the recorded build. */
struct stack_object {
    char *path; /* as it was recorded */
    char *file; /* what the replay has mapped for it */
    uint64_t base;
    struct build_id id;
};

struct stack_frame {
    struct replay_frame frame;
    enum code_owner owner;
    bool carries; /* It only passes a call on, to the system or to the program. */
    const struct stack_object *object; /* where it would have a line if there were symbols; NULL for kept ones and Python */
};

struct stack {
    struct store *store;
    const struct store_process *process; /* all of them */
    size_t count;
    const char *root;                    /* the directory that its files are below; NULL: "/" */
    uint32_t number;                     /* the process whose stack it is */
    uint64_t sequence;
    struct replay *replay;               /* that is under way, or NULL */
    struct manifest started;             /* what that replay has started; empty without one */
    struct stack_object *object;
    size_t objects;
    struct stack_frame frame[FRAMES_MAX];
    size_t frames;
    char note[STACK_NOTE];
    stack_visitor *visit; /* may be NULL */
    void *context;
    uint64_t java_fields, java_types; /* the symbols of replay/hotspot.h; 0: the process is no JVM */
    bool live;       /* its files are those that are mapped now, not the recorded ones */
    bool improvable; /* kept without lines, and meanwhile the symbols are there */
};

/* The stopped process: what the shim said of it, and its memory. */
struct stack_process {
    const struct replay_file *file;
    int memory; /* /proc/PID/mem */
};
bool stack_read(const struct stack_process *p, uint64_t address, void *to, size_t size);

/* objects.c: what the loader had mapped; with `images` what was mapped later, up to the event. */
bool stack_objects(struct stack *s, bool images);
/* The same of what a process has mapped now. */
bool stack_objects_live(struct stack *s, uint32_t pid);
void stack_objects_fini(struct stack *s);

/* unwind.c: fill in `frame`, from the registers and the memory. */
void stack_unwind(struct stack *s, const struct stack_process *p);

/* The same file: many stacks of one process. Its files are opened once, and names are looked up only on request. */
#define STACK_TRACE_DEPTH 48
struct stack_trace {
    uint64_t pc[STACK_TRACE_DEPTH]; /* innermost first; an address inside each call instruction */
    size_t depth;
};
struct unwinder;
struct unwinder *unwinder_create(const struct stack_object *object, size_t objects, const char *root); /* may be NULL */
void unwinder_destroy(struct unwinder *w);                      /* accepts NULL */
const struct go_program *unwinder_go(const struct unwinder *w); /* NULL: it is no Go program */
void unwinder_trace(struct unwinder *w, int memory, const uint64_t registers[REPLAY_REGISTERS], struct stack_trace *out);
/* For those who read DWARF themselves. `see` is libdw's callback for each frame of the thread. */
struct Dwfl;
struct Dwfl_Frame;
struct Dwfl *unwinder_dwfl(const struct unwinder *w);
void unwinder_walk(struct unwinder *w, int memory, const uint64_t registers[REPLAY_REGISTERS],
                   int (*see)(struct Dwfl_Frame *frame, void *context), void *context);
/* These return all frames, those of libraries included. The frames are valid until the next call. */
size_t unwinder_name(struct unwinder *w, const struct stack_trace *trace, const struct stack_frame **frames);
size_t unwinder_python(struct unwinder *w, int memory, uint64_t thread_pointer, const struct stack_frame **frames);

/* python.c: the same for a CPython, from the addresses of its symbols; 0: not there. Leaves no frames where it cannot. */
struct stack_python {
    uint64_t runtime, version, code_type, unicode_type, bytes_type;
    const char *object;
};
void stack_python(struct stack *s, const struct stack_process *p, const struct stack_python *python);
/* The line of a place in the code, from the bytes of co_linetable; `first` if they do not say. */
unsigned python_line(const uint8_t *table, size_t length, unsigned first, uint64_t unit);

/* java.c: adds the Java frames of a JVM, as far as it can read them. */
void stack_java(struct stack *s, const struct stack_process *p);

/* package.c: a note of what brings the lines that are missing. */
void stack_note_packages(struct stack *s);

/* kept.c: table `frame` of the run. */
bool kept_read(struct stack *s);
void kept_write(struct stack *s);
bool kept_can_improve(const struct stack *s, bool (*has_source)(struct store *s, const char *name)); /* improve.h */

#endif
