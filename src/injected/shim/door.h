/* What the gate asks of the loader that it is linked to (src/injected/loader). */
#ifndef DRD_SHIM_DOOR_H
#define DRD_SHIM_DOOR_H

#include "shim/shim.h"

#pragma GCC visibility push(hidden)

/* Memory calls for real, at addresses of the loader's choice. */
long loader_place(const struct call *call);

/* A new thread, or the child of a vfork, needs a stack for the gate before it runs; `copy`: with the state of the
 * calling thread. It begins there, and makes it its own. NULL: no more. */
void *loader_thread_new(bool copy);
uintptr_t loader_thread_stack(void *slot);
void loader_thread_begin(void *slot);
void loader_thread_end(void *slot); /* NULL: the calling one's. Others may have it as soon as the baton is free */
struct thread *loader_thread_of(uint32_t tid);                   /* as the program knows it; NULL: none */
struct thread *loader_thread_after(const struct thread *thread); /* NULL: the first, or no more */
bool loader_anybody_locks(const uint32_t *mutex);                /* thread.locks */
void loader_forked(void);                                        /* in the child: the other threads are not there */

/* Companions, which share the memory of the others and are processes of their own, may be killed alone. */
extern volatile uint32_t companions;                         /* that began and have not ended */
uint32_t *companion_begins(void *slot, uint32_t *clear_tid); /* a word for the kernel, which clears it then */
bool companion_had(uint32_t ticket);                         /* the turn is that of one that is gone */
void companion_awaits(struct call *call);                    /* before a wait */
void companions_bury(void);                                  /* behind a live call */

/* ptrace of a companion; in a replay, what is not in the stream. */
long loader_trace_threads(const struct call *call);

/* Signals: `frame` enters the program's handler, rt_sigreturn leaves it, and a call is made anew behind one. */
bool loader_handler_enter(const struct kernel_sigaction *action, int signo, const siginfo_t *info, ucontext_t *frame,
                          uint64_t mask); /* false: its stack has no room */
void loader_no_stack(void) __attribute__((noreturn));
void loader_handler_leave(ucontext_t *frame);
void loader_call_again(struct call *call) __attribute__((noreturn));
stack_t *loader_signal_stack(void);
#ifdef __x86_64__
bool loader_has_signal_frame(uintptr_t from, size_t bytes); /* of any thread, in that memory */
#else
#define loader_has_signal_frame(from, bytes) ((void)(from), (void)(bytes), false) /* Only anchors ask. */
#endif

/* native.c: a process that another one traces goes on without the gate. What may do that does not return. */
bool loader_can_go_native(void);
void tracee_before(struct call *call); /* tracee_asks or tracee_is_wanted */
void tracee_behind(ucontext_t *frame); /* where the program goes on: tracee_is_wanted */
void tracee_stops(struct call *call);  /* a call is over that may have stopped it */
void tracee_faults(int signo, const siginfo_t *info, ucontext_t *frame);

/* Call sites that were rewritten. A trap that one of them made on purpose: true if there is no call to make, but a
 * signal to deliver. */
bool loader_trap_begin(ucontext_t *frame, bool *on_purpose);
void loader_trap_end(ucontext_t *frame, const struct call *call, bool on_purpose);
bool loader_has(uintptr_t pc);  /* code of the loader's own */
bool loader_owns(uintptr_t at); /* any memory of the loader or of the recording */
/* An address in the stack that the kernel has made. The program has another. */
extern uintptr_t loader_first_stack;
extern uintptr_t loader_strings, loader_strings_end; /* the program's arguments and environment */

/* linking.c: what ld.so does is a part of START. Live, and again: */
bool loader_has_linker(void); /* glibc's ld.so */
bool loader_called_by_linker(const struct call *call);
void linking_begin(void);
bool linking_grow(size_t bytes);
bool linking_includes(const struct call *call);
void linking_end(void);
void linking_again(const uint8_t *records, const uint8_t *end);
void linking_is_over(void);
void linking_image(const void *base, const char *path);
uint32_t linking_shown(int fd); /* the process that has written down what this file shows; 0: it is this one's turn */
const char *linking_path(const void *base, const char *name); /* of the file that is mapped there; `name`: not known */

/* functions.c: numbers of calls that no kernel has. Its functions tell by them what a program does by name. */
#define FUNCTION_MARK 0x44524410                              /* kind, a, b, c, text, its length */
#define FUNCTION_DRAW 0x44524411                              /* the function's name, its value */
#define FUNCTION_TIMER 0x44524412                             /* callback, ms from now, ms repeated */
bool functions_answer(const struct call *call, long *result); /* to ld.so, which looks for them */

/* The program's file, which the kernel takes the loader for. */
const char *loader_program_path(void);
bool loader_ignored(uint64_t *set); /* false: the kernel has to be asked which signals are ignored */
int loader_program_file(void);      /* open while start_program runs */
const char *loader_spool(void);     /* directory of the spool; "": the environment tells it, or nobody */
extern uint64_t loader_program_inode;
/* Where `path` is /proc/PID/exe of a process that a loader has started: its program, which may stand in `file`. Else
 * `path`. */
#define EXE_PATH 4096
const char *loader_meant(long directory, const char *path, char file[EXE_PATH]);
bool loader_answers(const struct call *call, long *result);
extern bool loader_has_go; /* the program, or a library of it, is written in Go */

/* The vDSO's copy: a function that makes this call; returns its size. */
size_t loader_clock_write(uint8_t *at, uint32_t nr);

/* Processes of which nothing is kept, but whose children may be recorded: a run, and memory behind `limit`. */
void loader_unkept_run(void);
bool loader_unkept_grow(size_t bytes);

#pragma GCC visibility pop

#endif
