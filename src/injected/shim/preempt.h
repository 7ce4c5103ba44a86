/* Threads that make no call: what the files that interrupt them share. docs/dev/preemption.md explains the method. */
#ifndef DRD_SHIM_PREEMPT_H
#define DRD_SHIM_PREEMPT_H

#include "shim/shim.h"
#include "trace/preemption.h"

#pragma GCC visibility push(hidden)

#define SAME_LOOP 64      /* bytes of code */
#define LOOK_AGAIN 50000  /* ns */
#define PAGE_BYTES 4096ul /* Only x86-64 has detours. */
#define PAGE_WORDS (PAGE_BYTES / sizeof(uint64_t))

static inline bool is_same_loop(uint64_t a, uint64_t b)
{
    return a - b + SAME_LOOP <= 2 * SAME_LOOP;
}

static inline uint64_t digest_add(uint64_t digest, uint64_t word)
{
    return (digest ^ digest >> 29 ^ word) * 0x9e3779b97f4a7c15u;
}

/* interrupt.c */
uint64_t processor_time(void);                       /* of this thread, in ns */
void interrupt_after(uint64_t ns);                   /* calls interrupt_rings; 0: not at all */
bool interrupt_is_possible(const ucontext_t *frame); /* The thread runs the program's own code. */
void interrupt_note(const ucontext_t *frame, uint64_t time, bool waits, uint32_t steps);
void interrupt_give_way(ucontext_t *frame); /* trace: the thread is at the place of the next record */

/* interrupt_timed.c */
uint64_t timed_signal_patience(void);
void timed_turn(ucontext_t *frame);
void timed_signal(ucontext_t *frame);
void timed_expect(uint8_t *fields);
void timed_look(ucontext_t *frame, uint8_t *fields);
void timed_breakpoint(ucontext_t *frame, uint8_t *fields);

/* arch/: detour.c, a jump from an instruction of the program to a stub that counts and examines the visits */
#define VISIT_REGISTERS 16
#define VISIT_STACK 4
#define VISIT_GOROUTINE 14
struct visit {
    uint64_t general[VISIT_REGISTERS]; /* as instructions number them */
};

/* Which visits the stub reports, apart from those that detour_wake and detour_count_to ask for. */
enum detour_filter {
    FILTER_ALL,
    FILTER_NONE,
    FILTER_SAMPLE, /* The key's hash has the same lowest byte. */
    FILTER_EQUAL,  /* The key's hash is the same. */
};

#ifdef __x86_64__
#define CAN_DETOUR true
extern struct detour *volatile detour; /* NULL: there is none */

bool detour_is_possible_at(uintptr_t pc, struct detour_code *code);
/* An instruction that the thread will probably reach from `frame`. 0: none was found. */
uintptr_t detour_find(const ucontext_t *frame, struct detour_code *code);
uintptr_t detour_find_elsewhere(const ucontext_t *frame, struct detour_code *code); /* perhaps outside its loop */
uintptr_t elsewhere_guess(const ucontext_t *frame);                                 /* elsewhere.c; 0: no luck */
bool detour_fits(uintptr_t site, const struct detour_code *code);                   /* That code is there now. */
/* Begins with FILTER_NONE. With `is_for_tracer` the program's code stays as it is. */
bool detour_set(uintptr_t site, const struct detour_code *code, bool is_for_tracer);
void detour_clear(void);
bool detour_has(uintptr_t pc); /* A thread at `pc` forbids detour_clear. */
bool detour_is_in_short_loop(void);
uint32_t detour_hash(uint64_t value);
void detour_filter(enum detour_filter filter, uint64_t key, uint32_t hash); /* not from a signal handler */
void detour_count_to(uint64_t visit);
bool detour_trapped(siginfo_t *info, ucontext_t *frame); /* false: the fault has another cause */
uint32_t frame_flags(const ucontext_t *frame);           /* the results of arithmetic */
void frame_set_flags(ucontext_t *frame, uint32_t flags);
bool frame_is_stepping(const ucontext_t *frame);
uint64_t vectors_digest(void); /* vectors.c: of the program's other registers; only during a visit */

/* touched.c */
void touched_begin(void);
void touched_note(ucontext_t *frame);                     /* before each instruction */
const struct changed_page *touched_list(uint32_t *pages); /* NULL: there were too many */
#else
#define CAN_DETOUR false
static struct detour *const volatile detour;
#define detour_is_possible_at(pc, code) ((void)(pc), (void)(code), false)
#define detour_find(frame, code) ((void)(frame), (void)(code), 0ul)
#define detour_find_elsewhere detour_find
#define detour_fits(site, code) ((void)(site), (void)(code), false)
#define detour_set(site, code, is_for_tracer) ((void)(site), (void)(code), (void)(is_for_tracer), false)
#define detour_clear() ((void)0)
#define detour_has(pc) ((void)(pc), false)
#define detour_is_in_short_loop() false
#define detour_hash(value) ((uint32_t)(value))
#define detour_filter(filter, key, hash) ((void)(key), (void)(hash))
#define detour_count_to(visit) ((void)(visit))
#define detour_trapped(info, frame) false
#define frame_flags(frame) 0u
#define frame_set_flags(frame, flags) ((void)(frame), (void)(flags))
#define frame_is_stepping(frame) false
#define vectors_digest() 0ul
#define touched_begin() ((void)0)
#define touched_note(frame) ((void)(frame))
#define touched_list(pages) (*(pages) = 0, NULL)
#endif

static inline uint64_t detour_visits(void)
{
    return detour->base - __atomic_load_n(&detour->left, __ATOMIC_RELAXED);
}

/* The stub reports the next visit. */
static inline void detour_wake(void)
{
    __atomic_store_n(&detour->is_quiet, 0, __ATOMIC_RELAXED);
}

/* anchor.c: the state of a thread at a visit */
struct whole_anchor {
    struct anchor anchor;
    const struct approach *approach;
    const struct changed_page *page;
    uint64_t next_visit;  /* that anchor_seek examines */
    uint64_t close_until; /* It examines each visit up to this one. */
    uint64_t round;       /* of a wait: anchor_round_digest at the visit before */
};

static inline uint32_t approach_digest(uint64_t digest)
{
    return (uint32_t)(digest >> 32);
}

static inline size_t anchor_approach_bytes(const struct anchor *a)
{
    return a->has_approach ? sizeof(struct approach) : 0;
}

uint64_t visit_digest(const struct visit *v); /* of all registers but the flags */
uint64_t anchor_digest(const struct anchor *a, const struct visit *v);
uint64_t anchor_key_value(uint64_t key, const struct visit *v);
void anchor_take(struct whole_anchor *w, const struct visit *v, uint64_t key); /* `w` has its words and pages. */
bool anchor_matches(const struct whole_anchor *w, const struct visit *v);
/* Of all registers and of the anchor's whole pages. A thread waits if two visits in a row have the same. */
uint64_t anchor_round_digest(const struct whole_anchor *w, const struct visit *v);
void anchor_seek_begin(struct whole_anchor *w, uint64_t first_visit); /* It takes over the detour's filter and count. */
bool anchor_seek(struct whole_anchor *w, const struct visit *v);      /* for each reported visit; true: it matches */
void anchor_check_words(struct anchor *a);                            /* drops those that are not mapped */
bool anchor_drop_unsure_words(struct anchor *a); /* those that may differ in a replay; false: there were none */

/* anchor_search.c: finds a visit whose state is unique since the thread's last record */
struct anchor_search {
    struct whole_anchor whole;
    uint64_t visit; /* the anchor's number */
    bool waits;     /* The thread changes nothing, so all its visits are alike. */
};
extern struct anchor_search anchor_found;
void anchor_search_begin(uint64_t unobserved_ns, bool is_wait_loop);
void anchor_search_try_touched(void); /* after anchor_search_begin: touched.c has seen one round of the loop */
/* Takes a snapshot if one is due, with or without a detour. The thread must be in the program or at a visit. It has
 * made no record for `quiet_ns`, and others have waited for `waited_ns`. Returns the processor time that it took. */
uint64_t anchor_search_look(uint64_t quiet_ns, uint64_t waited_ns);
void anchor_search_end(void);         /* after a record, or before others run */
bool anchor_search_should_wait(void); /* Without a detour, the snapshot will soon make a verification needless. */
void anchor_search_forked(void);
enum urgency { NOT_WANTED, WANTED, OVERDUE };
/* True: the thread can be stopped at this visit. */
bool anchor_search_visit(const struct visit *v, bool is_after_look, enum urgency urgency);
bool anchor_search_is_over(void);
bool anchor_search_is_verified(void);
uint64_t anchor_search_patience(void); /* ns without a visit after which the site is given up */

/* pages.c */
#define MAPPING_END_MOST (1ul << 30) /* Sanitizers reserve terabytes, and asking about all would take minutes. */
/* Goes by address, until `take` returns false. Of a larger mapping it lists only `end_bytes` at each end. True: it has
 * listed all. */
bool pages_each(size_t end_bytes, bool (*take)(const uint64_t *page));
/* A breakpoint makes a file's code writable, and a replay has other breakpoints. */
bool pages_each_but_code(bool (*take)(const uint64_t *page));
uint64_t page_digest(const uint64_t *word); /* 0 for a page of zeros */
/* A signal frame has gaps that the kernel does not write. And the kernel may already have answered another thread's
 * call, which a replay does only at that thread's record. Arguments and variables may be masked secrets. */
bool memory_may_differ(uintptr_t from, size_t bytes);

/* memory_digest.c */
bool memory_digest_is_affordable(uint64_t ns);
uint64_t memory_digest(void);

/* changes.c */
bool changes_begin(void);                                             /* takes the snapshot; false: there is no room */
bool changes_cover_all(void);                                         /* The snapshot has all writable memory. */
bool changes_list(const struct changed_page **page, uint32_t *pages); /* false: there may be more */
void changes_end(void);

/* progress.c: finds words of memory that change while the registers repeat. The calls come in this order. */
bool progress_begin(bool is_thorough); /* else it reads only the first 16 MiB */
bool progress_has_read_all(void);
void progress_find_pages(void);
void progress_sample(void);                               /* several times */
unsigned progress_choose(uint64_t address[ANCHOR_WORDS]); /* 0: nothing changes */
void progress_end(void);

/* preempt.c: live */
bool preempt_is_possible(void);
bool preempt_look(ucontext_t *frame);      /* false: interrupt_timed.c has to stop this thread */
bool preempt_visit(const struct visit *v); /* true: the stub traps, for preempt_stop */
void preempt_stop(ucontext_t *frame);
void preempt_drop_site(void); /* from a fault: it is too slow */

/* preempt.c: in the simulator */
void preempt_observe(void); /* at each probe */
/* The thread will stop at `site`, unless it leaves that code or makes a record. touched.c has seen one round of its
 * loop. With `site` 0 it stops at the site of preempt_count, or else anywhere. The stop calls stop_preempted. False: it
 * cannot be stopped exactly. */
bool preempt_ask(uintptr_t site, const struct detour_code *code);
bool preempt_is_asked(void);
/* The thread is at `site`, after so many earlier visits since its last record. A later preempt_ask needs no anchor. */
void preempt_count(uintptr_t site, const struct detour_code *code, uint64_t visits);

/* preempt_replay.c */
bool preempt_replay_expect(uint8_t *fields); /* false: interrupt_timed.c has to find the place */
bool preempt_replay_look(ucontext_t *frame); /* false: no exact point is being sought */
bool preempt_replay_visit(const struct visit *v);
void preempt_replay_stop(ucontext_t *frame);
void preempt_replay_passed(uint8_t *fields);     /* any TRACE_INTERRUPTED, whether its place was found or not */
char *preempt_replay_doubt(char *at, char *end); /* appends why an interruption may have caused a divergence */

#pragma GCC visibility pop

#endif
