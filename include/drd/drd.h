/* Marks: facts that a node states about itself, for protocols that DRD does not know. docs/marks.md has a worked example,
 * and how to do the same from Python and Go.
 *
 * Nothing to link, C99 and C++11. Where DRD does not record the process, a mark costs two loads and two branches; where it
 * does, the fact becomes an event of the recording. Example, where a follower appends an entry:
 *
 *     drd_append_entry(entry.index, entry.term, entry.data, entry.length);
 *
 * State each fact where it becomes true: the term and vote before the messages that carry them, an entry once it is in the
 * log, an apply once the state has changed. An index starts at 1, 0 is "none"; a digest of 0 is "not told". */
#ifndef DRD_H
#define DRD_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum drd_mark_kind {
    DRD_MARK_TERM = 1,     /* a: current term */
    DRD_MARK_VOTE,         /* a: term, b: candidate voted for (its number) */
    DRD_MARK_ROLE,         /* a: term, b: enum drd_role */
    DRD_MARK_APPEND,       /* a: index, b: term, c: digest of the entry, text: what people recognise it by */
    DRD_MARK_TRUNCATE,     /* a: last index that remains */
    DRD_MARK_COMMIT,       /* a: commit index */
    DRD_MARK_APPLY,        /* a: index, b: term (0: not told), c: digest of the state afterwards (0: not told) */
    DRD_MARK_SNAPSHOT,     /* a: last included index, b: its term, c: digest of the state (0: not told) */
    DRD_MARK_CONFIGURATION,/* a: index, text: members */
    DRD_MARK_NODE,         /* a: this node's number in the protocol, b: 0 or DRD_SAME_CLUSTER, c: 0 or DRD_ANY_QUORUM,
                              text (optional): its name */
    DRD_MARK_TEXT,         /* text: anything */
    DRD_MARK_READ,         /* a: number of the request, text: key */
    DRD_MARK_WRITE,        /* a: number of the request, c: digest of its entry (0: not told), text: key */
    DRD_MARK_RESULT,       /* a: number of the request, b: index (0: none), c: digest of what was read (0: nothing) */
    DRD_MARK_PUT,          /* a: number of the request, b: digest of the value, c: of its entry (0: not told), text: key */
    DRD_MARK_DELETE,       /* a: number of the request, c: digest of its entry (0: not told), text: key */
    DRD_MARK_EXPECT,       /* a: number of the put or delete that follows, b: digest of the value it expects (0: no key) */
    DRD_MARK_MISMATCH,     /* a: number of the request, b: index (0: none) */
    DRD_MARK_REJECTED,     /* a: number of the request */
    DRD_MARK_GROUP,        /* a: Raft group of this thread's next marks (0: none) */
    DRD_MARK_STOP,         /* the node is shut down, and its process goes on */
    DRD_MARK_UNCHECKED     /* text: why later marks are left out; a: 1 if the earlier marks are incomplete, too */
};

enum drd_role { DRD_FOLLOWER, DRD_CANDIDATE, DRD_LEADER, DRD_LEARNER };

/* A mark as a system call, for programs and languages that call no C: prctl(DRD_MARK_CALL, mark), where `mark` is the address of six
 * numbers of 64 bits: kind, a, b, c, address of the text, its length. The kernel refuses it, so ask once, with a NULL for the address: 0
 * says that marks are recorded. */
#define DRD_MARK_CALL 0x44524401

#define DRD_MARK_TEXT_MAX 1024      /* longer texts are cut */
#define DRD_MARK_STRING ((size_t)-1) /* for a length: the text ends with a NUL, or is NULL */

/* DRD's side of it. Its shim, if it is in the process, defines drd_shim_mark; it never fails, and a text that cannot be
 * read is left out. The address is taken from the global offset table by hand: compilers that make a program of fixed
 * address (-no-pie) let the linker settle a weak symbol for good, and no mark would ever be made. */
typedef void drd_mark_function(int kind, uint64_t a, uint64_t b, uint64_t c, const char *text, size_t length);
#if defined(__x86_64__) && defined(__linux__)
static inline drd_mark_function *drd_recorder(void)
{
    drd_mark_function *function;
    __asm__(".weak drd_shim_mark\n\t"
            "{movq drd_shim_mark@GOTPCREL(%%rip), %0|mov %0, qword ptr drd_shim_mark@GOTPCREL[rip]}" : "=r"(function));
    return function;
}

/* Into a program that is linked statically, or with musl, no shim is loaded: there a mark is a call, see DRD_MARK_CALL. 0: it was taken. */
static __attribute__((noinline, unused)) long drd_mark_call(const uint64_t *mark)
{
    long result = 157; /* prctl */
    __asm__ volatile("syscall" : "+a"(result) : "D"((long)DRD_MARK_CALL), "S"(mark), "d"(0L) : "rcx", "r11", "memory");
    return result;
}
#elif defined(__aarch64__) && defined(__linux__)
static inline drd_mark_function *drd_recorder(void)
{
    drd_mark_function *function;
    __asm__(".weak drd_shim_mark\n\tadrp %0, :got:drd_shim_mark\n\tldr %0, [%0, :got_lo12:drd_shim_mark]" : "=r"(function));
    return function;
}

static __attribute__((noinline, unused)) long drd_mark_call(const uint64_t *mark)
{
    register long result __asm__("x0") = DRD_MARK_CALL;
    register const uint64_t *at __asm__("x1") = mark;
    register long none __asm__("x2") = 0, number __asm__("x8") = 167; /* prctl */
    __asm__ volatile("svc #0" : "+r"(result) : "r"(at), "r"(none), "r"(number) : "memory");
    return result;
}
#else
static inline drd_mark_function *drd_recorder(void) { return NULL; }
static inline long drd_mark_call(const uint64_t *mark) { return mark ? -1 : -2; }
#endif

static inline int drd_calls_are_taken(void)
{
    static int answer; /* 0: not asked yet, 1: yes, 2: no */
    if (!answer)
        answer = drd_mark_call(NULL) == 0 ? 1 : 2;
    return answer == 1;
}

/* Whether marks are recorded: for digests that are too costly to take in vain. */
static inline int drd_recorded(void) { return drd_recorder() != NULL || drd_calls_are_taken(); }

static inline void drd_mark(int kind, uint64_t a, uint64_t b, uint64_t c, const char *text, size_t length)
{
    drd_mark_function *function = drd_recorder();
    if (function) {
        function(kind, a, b, c, text, length);
    } else if (drd_calls_are_taken()) {
        const uint64_t mark[6] = {(uint64_t)kind, a, b, c, (uint64_t)(uintptr_t)text, (uint64_t)length};
        drd_mark_call(mark);
    }
}

/* FNV-1a, 64 bits: good enough to tell entries and states apart, the same on every machine. */
static inline uint64_t drd_digest(const void *data, size_t length)
{
    const unsigned char *p = (const unsigned char *)data;
    uint64_t hash = 14695981039346656037ull;
    while (length--)
        hash = (hash ^ *p++) * 1099511628211ull;
    return hash;
}

/* This node's number, by which others vote for it; once, before anything else. */
static inline void drd_node(uint64_t number) { drd_mark(DRD_MARK_NODE, number, 0, 0, NULL, 0); }

/* Several nodes in one process: each states its number with drd_node() in a thread of its own, or names itself with each mark,
 * whatever thread it is in:  drd_mark(drd_mark_of(3, DRD_MARK_TERM), term, 0, 0, NULL, 0)  is drd_term(term) of node 3. */
#define DRD_MARK_NODE_SHIFT 8
#define DRD_MARK_NODE_MOST 0x7fffff /* the highest number that a mark can name; 0 names none */
#define DRD_MARK_KINDS 0xff
static inline int drd_mark_of(uint64_t node, int mark)
{
    return node <= DRD_MARK_NODE_MOST ? (int)(node << DRD_MARK_NODE_SHIFT) | mark : mark;
}

/* The node is shut down inside its process. Its next drd_node() is a restart, after which it states its term, vote and log again.
 * A second DRD_MARK_NODE that names its node with drd_mark_of() is a restart too. */
static inline void drd_stop(void) { drd_mark(DRD_MARK_STOP, 0, 0, 0, NULL, 0); }

/* Several nodes that restart without their state may be the cluster of the next test. This value in DRD_MARK_NODE rules that out. */
#define DRD_SAME_CLUSTER 1

/* Without drd_configuration(), DRD assumes that all nodes vote. This value in DRD_MARK_NODE says that some nodes of its
 * group may not. It needs a drd_group(). */
#define DRD_ANY_QUORUM 1

/* Several Raft groups between the same processes: this thread's marks belong to this group, from 1 on, until the next call.
 * Call drd_node() once in each group. */
static inline void drd_group(uint32_t group) { drd_mark(DRD_MARK_GROUP, group, 0, 0, NULL, 0); }

/* Figure 2 of the paper, "State": currentTerm; votedFor in that term; what the node is in it. */
static inline void drd_term(uint64_t term) { drd_mark(DRD_MARK_TERM, term, 0, 0, NULL, 0); }
static inline void drd_vote(uint64_t term, uint64_t candidate) { drd_mark(DRD_MARK_VOTE, term, candidate, 0, NULL, 0); }
static inline void drd_role(uint64_t term, int role) { drd_mark(DRD_MARK_ROLE, term, (uint64_t)role, 0, NULL, 0); }

/* log[]: an entry is now there. Equal entries have equal digests on all nodes. An entry of another term at an index that is
 * taken already replaces that one and all behind it. */
static inline void drd_append(uint64_t index, uint64_t term, uint64_t digest)
{
    drd_mark(DRD_MARK_APPEND, index, term, digest, NULL, 0);
}

/* The same, with words by which people recognise it. */
static inline void drd_append_text(uint64_t index, uint64_t term, uint64_t digest, const char *text)
{
    drd_mark(DRD_MARK_APPEND, index, term, digest, text, DRD_MARK_STRING);
}

/* The same, digest and words from its content; costs nothing where nothing is recorded. */
static inline void drd_append_entry(uint64_t index, uint64_t term, const void *content, size_t length)
{
    if (drd_recorded())
        drd_mark(DRD_MARK_APPEND, index, term, drd_digest(content, length), (const char *)content, length < 64 ? length : 64);
}

/* Nothing behind this index remains in the log. */
static inline void drd_truncate(uint64_t last_index) { drd_mark(DRD_MARK_TRUNCATE, last_index, 0, 0, NULL, 0); }

/* commitIndex; lastApplied, and a digest of the state after it: equal states have equal digests on all nodes. */
static inline void drd_commit(uint64_t index) { drd_mark(DRD_MARK_COMMIT, index, 0, 0, NULL, 0); }
static inline void drd_apply(uint64_t index, uint64_t term, uint64_t state_digest)
{
    drd_mark(DRD_MARK_APPLY, index, term, state_digest, NULL, 0);
}

/* The node's state is now that of a snapshot up to this index, its own or the leader's; its log begins behind it. */
static inline void drd_snapshot(uint64_t index, uint64_t term, uint64_t state_digest)
{
    drd_mark(DRD_MARK_SNAPSHOT, index, term, state_digest, NULL, 0);
}

/* The configuration in the log from this index on: numbers of the voters separated by blanks, learners with a "*" behind,
 * old and new of a joint configuration separated by "|". */
static inline void drd_configuration(uint64_t index, const char *members)
{
    drd_mark(DRD_MARK_CONFIGURATION, index, 0, 0, members, DRD_MARK_STRING);
}

/* What clients ask and are told. The node numbers the requests; a result is one on which the client may rely, others need
 * no mark. `entry` and `value` are digests: of the entry that a write will be, of what a read found. */
static inline void drd_read(uint64_t request, const char *key)
{
    drd_mark(DRD_MARK_READ, request, 0, 0, key, DRD_MARK_STRING);
}

static inline void drd_write(uint64_t request, const char *key, uint64_t entry)
{
    drd_mark(DRD_MARK_WRITE, request, 0, entry, key, DRD_MARK_STRING);
}

static inline void drd_result(uint64_t request, uint64_t index, uint64_t value)
{
    drd_mark(DRD_MARK_RESULT, request, index, value, NULL, 0);
}

/* Writes that state their value, so that DRD can compare it with what reads find. `value` is a digest, and not 0. */
static inline void drd_put(uint64_t request, const char *key, uint64_t value, uint64_t entry)
{
    drd_mark(DRD_MARK_PUT, request, value, entry, key, DRD_MARK_STRING);
}

static inline void drd_delete(uint64_t request, const char *key, uint64_t entry)
{
    drd_mark(DRD_MARK_DELETE, request, 0, entry, key, DRD_MARK_STRING);
}

/* Compare-and-swap: the put or delete with this number, marked next, takes effect only if the key has this value (0: if
 * the key does not exist). Its result is drd_result if it does, and drd_mismatch if it does not. */
static inline void drd_expect(uint64_t request, uint64_t value) { drd_mark(DRD_MARK_EXPECT, request, value, 0, NULL, 0); }
static inline void drd_mismatch(uint64_t request, uint64_t index) { drd_mark(DRD_MARK_MISMATCH, request, index, 0, NULL, 0); }

/* The request is certain never to take effect, as when a follower refuses it. A timeout needs no mark. */
static inline void drd_rejected(uint64_t request) { drd_mark(DRD_MARK_REJECTED, request, 0, 0, NULL, 0); }

/* Words of your own, shown beside the events. */
static inline void drd_text(const char *text) { drd_mark(DRD_MARK_TEXT, 0, 0, 0, text, DRD_MARK_STRING); }

/* Compilers make one call of several that are alike, and then nobody can tell which line made a mark. So each line has its number in the code
 * behind the call, which costs no instruction. */
#if defined(__GNUC__) && defined(__OPTIMIZE__)
static inline void drd_line(int line) { __asm__ volatile("" : : "g"(line)); }
#define drd_mark(...) drd_mark(__VA_ARGS__), drd_line(__LINE__)
#define drd_node(...) drd_node(__VA_ARGS__), drd_line(__LINE__)
#define drd_term(...) drd_term(__VA_ARGS__), drd_line(__LINE__)
#define drd_vote(...) drd_vote(__VA_ARGS__), drd_line(__LINE__)
#define drd_role(...) drd_role(__VA_ARGS__), drd_line(__LINE__)
#define drd_append(...) drd_append(__VA_ARGS__), drd_line(__LINE__)
#define drd_append_text(...) drd_append_text(__VA_ARGS__), drd_line(__LINE__)
#define drd_append_entry(...) drd_append_entry(__VA_ARGS__), drd_line(__LINE__)
#define drd_truncate(...) drd_truncate(__VA_ARGS__), drd_line(__LINE__)
#define drd_commit(...) drd_commit(__VA_ARGS__), drd_line(__LINE__)
#define drd_apply(...) drd_apply(__VA_ARGS__), drd_line(__LINE__)
#define drd_snapshot(...) drd_snapshot(__VA_ARGS__), drd_line(__LINE__)
#define drd_configuration(...) drd_configuration(__VA_ARGS__), drd_line(__LINE__)
#define drd_read(...) drd_read(__VA_ARGS__), drd_line(__LINE__)
#define drd_write(...) drd_write(__VA_ARGS__), drd_line(__LINE__)
#define drd_result(...) drd_result(__VA_ARGS__), drd_line(__LINE__)
#define drd_put(...) drd_put(__VA_ARGS__), drd_line(__LINE__)
#define drd_delete(...) drd_delete(__VA_ARGS__), drd_line(__LINE__)
#define drd_expect(...) drd_expect(__VA_ARGS__), drd_line(__LINE__)
#define drd_mismatch(...) drd_mismatch(__VA_ARGS__), drd_line(__LINE__)
#define drd_rejected(...) drd_rejected(__VA_ARGS__), drd_line(__LINE__)
#define drd_text(...) drd_text(__VA_ARGS__), drd_line(__LINE__)
#endif

#ifdef __cplusplus
}
#endif
#endif
