/* DRD_SLOW switches faster paths off, so that a test can compare both: a list of these names, or "all".
 *
 *   waits     a thread asks the simulator for each sleep (trace/lease.h), and is stepped while it polls the clock
 *   emulate   an instruction under a hold's breakpoint is single-stepped, also in a replay (shim/emulate.h)
 *   search    a program's text is searched byte by byte for rdtsc and cpuid (shim/arch/x86_64/opcode.c)
 *   pages     the simulator touches all pages of a file, written or not
 *   exec      each run of a search starts drd again
 *   memo      each run of a search finds out again what is the same for all of them (util/memo.h)
 *   familiar  a search replays each run of a failure that it has seen before (explore/search.c)
 *   guess     a search learns its probe file from the whole of its first run (guess/series.h), and any other run
 *             from itself (guess/build_guess.h)
 *   trials    each run of a Go test in a search has its own process (explore/go_batch.h)
 *   hooks     each hit of a probe stops the replay for ptrace (tracer/hooks.h)
 *   resident  drd evaluates the probes at each hit, and not the replayed process (probe/resident.h)
 *   origins   each question about a replay probes the run again, to find where its facts were read (probe/origins.h)
 *   reads     probes that drd evaluates keep no copies of memory, bind no fields (values/value.h), and read all of
 *             a log at each change (probe/sample.c); hooks queue no hits (tracer/queue.h)
 *   answer    drd explain and drd report use or store no cached answer (cache/cached_answer.h), nor drd why a graph
 *   tracers   each question of a command replays from the start (tracer/keep.h)
 *   waypoints each replay that compares state machines stops at every apply (states/waypoints.c)
 *   layout    the model reads a run twice if its probed nodes share a process (raft/read.c)
 *   model     drd log and drd show look for a broken rule in a pass before the conclusion's (views/step_view.c)
 *   names     each Go function's name is matched in full against a probe's place (values/resolve_go.c)
 *   records   each record of a stream is copied before it is decoded (store/stream.c)
 *   stretches the machine of drd why reads all memory again after each system call (graph/effects.c)
 *   lines     a program's table of lines is built again for each run */
#ifndef DRD_TRACE_SLOW_H
#define DRD_TRACE_SLOW_H

#include <stdbool.h>

#define SLOW_VARIABLE "DRD_SLOW"

static inline bool slow_word_is(const char *word, const char *name)
{
    for (; *name && *word == *name; name++)
        word++;
    return !*name && (!*word || *word == ',');
}

/* `list` is the variable's value, or NULL. */
static inline bool slow_is_chosen(const char *list, const char *name)
{
    for (const char *at = list; at && *at; at++)
        if ((at == list || at[-1] == ',') && (slow_word_is(at, name) || slow_word_is(at, "all")))
            return true;
    return false;
}

/* The shim's own switches. It gets them from drd, since the environment of its process is part of the run. */
enum slow_path { SLOW_EMULATE = 1, SLOW_SEARCH = 2 };

static inline unsigned slow_paths(const char *list)
{
    return (slow_is_chosen(list, "emulate") ? SLOW_EMULATE : 0) | (slow_is_chosen(list, "search") ? SLOW_SEARCH : 0);
}

#endif
