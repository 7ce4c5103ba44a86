/* What the files of src/read/failure/ share. */
#ifndef DRD_FAILURE_INTERNAL_H
#define DRD_FAILURE_INTERNAL_H

#include "failure/failure.h"
#include "failure/frames.h"
#include "failure/grammar.h"
#include "failure/report.h"
#include "failure/said.h"
#include "results/lines.h"
#include "results/match.h"
#include "results/munit_lines.h"

#define SIGNALLED 128      /* and the signal: how a shell says that a command was killed */
#define SLACK_NS 20000000u /* time stamps of two streams may be apart this far */

/* ending.c: how the command and the processes ended. It sees every event of every process first. */
struct endings {
    const struct store_process *process;
    size_t count;
    int *status; /* as in struct failure_endings */
    uint64_t *sent;
    struct failure_conduct *conduct;
    bool has_operator;
    bool has_workload;
    bool is_as_before;        /* FAILURE_OLD_ENDS */
    bool begins_with_node;    /* as in struct failure_endings */
    bool is_live;             /* The command is still being recorded. */
    struct step_signs *signs; /* of each process, while the output is read */
};
void endings_init(struct endings *n, const struct store_process *process, size_t count);
void endings_see(struct endings *n, size_t which, const struct trace_event *event);
/* Before any event was seen: the command passed, no process crashed, and no event can say otherwise. */
bool endings_are_calm(const struct endings *n, struct store *s);
/* Fills in f->failed, ->command, ->crash and ->duration. */
void endings_tell(const struct endings *n, struct store *s, struct failure *f);

/* conduct.c: fills n->conduct. `printed` is what the event printed, if anything. */
void conduct_see(struct endings *n, size_t which, const struct trace_event *event, struct trace_bytes printed);
void conduct_see_failures(const struct endings *n, const struct said_failure *found, size_t count);

/* steps.c */
struct step_signs {
    int64_t child;         /* the pid of the last child that it waited for */
    bool has_failed_child; /* That child failed. */
    bool has_tested_file;  /* since then */
    uint64_t waited;       /* the event at which it last learned that a child had failed */
    bool has_complained;   /* on its standard error */
    bool has_report;       /* A Go test program has reported a failed test. */
    bool has_summary;      /* It has also reached its end. */
    bool is_blamed;        /* Its parent is make, and has reported it. */
};
bool steps_want(int32_t call);
void steps_see(struct endings *n, size_t which, const struct trace_event *event, int output,
               struct trace_bytes printed);
/* Fills in f->step, after choose_items. */
void steps_find(struct failure *f, const struct said_failure *found, size_t count, const struct endings *n);

/* stop.c: fills in f->stop and ->stopped, when all else is known. */
void stop_tell(struct failure *f, struct store *s, const struct endings *n);

/* kill_notice.c */
int kill_notice_signal(const char *line); /* 0: the line is not a shell's notice */
/* The run itself sent the signal to each process that it ended. */
bool kill_notice_is_harmless(const struct failure *f, const struct endings *n, int signal);

/* choose.c: what was found, into f->item; sorts `found`. */
/* Returns the weight of the first item. */
int choose_items(struct failure *f, struct said_failure *found, size_t count, const struct endings *n);
int choose_compare(const void *one, const void *other); /* of struct said_failure, for qsort */

/* ---- said.c, found.c ---- */

#define WEIGHT_CAUGHT 9   /* an exception in a log: the program went on */
#define WEIGHT_TESTS 65   /* from here on words say that a check failed, and need no process that ended badly */
#define WEIGHT_RUNTIME 78 /* from here on an exception is in a runtime's own format, and not only named like one */
#define WEIGHT_THROWN 84  /* an exception whose stack is shown */
#define WEIGHT_MOST 100

#define FOUND_MOST 256
#define VOICES 24 /* writers that are told apart at a time */
#define ROWS_MOST 768
#define SHAPES 65536
#define LAST_LINES 8
#define MARKS 9

/* Whoever speaks: a process, or one of those whose output a tool prints behind their names. */
struct voice {
    char name[64]; /* "": the process itself */
    uint64_t used;
    struct frame_owners *owners; /* of the whole run */
    enum grammar_state state[3]; /* by output */
    unsigned since[3];           /* lines since that state began */
    char test[256];              /* that runs, or is told of */
    bool has_ended;              /* Its runner has reported that `test` failed. */
    char failed[256];            /* that failed, and nothing is found for it yet */
    char begun[256];             /* that its runner has begun, and not told the end of ... */
    uint64_t begun_at;           /* ... at `order` */
    struct said_failure *open;   /* the failure that is told; NULL: none */
    bool is_cause;               /* the next failure was caused by it */
    unsigned told;               /* lines since it began */
    size_t heading;              /* bytes of its message up to the ':' that announces more; 0: there is none */
    unsigned pair_at;            /* what it announces is "got: a": `told` of the line that may say "want: b"; 0: none */
    bool has_marks;              /* what it announces is a difference or a list: "- a", "+ b" */
    bool in_traceback;           /* Python's: the innermost frame comes last ... */
    bool is_stamped;             /* ... and each of its lines has a time in front */
    bool has_stamps;             /* each line has a time in front */
    bool after_log[3];       /* by output: the last line but frames was an error in a log: what follows was caught */
    uint64_t harmless_at[3]; /* by output: `lines` at the last log line below the level of an error */
    struct {
        char file[256], function[128];
        unsigned line;
        uint64_t at;            /* lines: when it was told */
    } near, frame;              /* a place that will do; the last frame of a traceback */
    struct failure_stack outer; /* the frames of a Python traceback so far */
    char defined[128];          /* the function whose source pytest is printing */
    uint64_t lines;             /* so far */
    uint64_t stamps;            /* of them with a time in front ... */
    bool has_gap;               /* ... and one blank more than usual */
    char previous[512];         /* line */

    struct failure_place check; /* the last place in a test file that a line named ... */
    uint64_t check_at;          /* ... and `lines` then */

    struct failure_place go_heading; /* of the last line that a Go test printed */

    struct munit_lines munit;

    bool ends_thread; /* The runtime has announced that the next exception ends a thread ... */
    char thread[64];  /* ... with this name, or "" */
    struct node_report {
        char file[256];
        unsigned line;
        uint64_t at; /* `lines` at "file:line" */
        bool has_carets;
    } node_report;

    struct failure_race *race;        /* whose report is being read; or NULL */
    struct failure_place *race_place; /* that its next frame may give; or NULL */
    struct failure_leak *leak;        /* whose report is being read; or NULL */
};

#define RETRIED_MOST 32

/* What a runner that retries has reported. */
struct retried {
    struct retried_names {
        char name[RETRIED_MOST][256];
        size_t count;
    } passed, failed_again; /* on a retry; in round `rerun` */
    struct {
        uint64_t from, until;
    } attempts[RETRIED_MOST]; /* when the failed attempts of each test in `passed` ran, if that is known */
    unsigned rerun;           /* gotestsum's last round of retries; 0: there was none */
    char started[256];        /* the test that started last */
    uint64_t first_start, last_start;
};

/* What passage.c knows between two lines. */
struct passages {
    struct failure *out;
    struct passage *message, *dump, *exception; /* that the next line may continue; each may be NULL */
    unsigned heading, label;                    /* of `message`: the actions of its first row and its latest label */
    size_t indent;                              /* of its first line */
    char previous[LINES_LONGEST + 1], tabbed[LINES_LONGEST + 2];
};

struct said {
    int harmless_signal; /* A shell's notices of it are skipped. 0: none */
    struct frame_owners owners;
    struct {
        bool is_old; /* FAILURE_OLD_CHOICE */
        int demoted; /* the highest weight that an item would have had then */
    } choice;
    struct {
        bool is_old, has_changed; /* FAILURE_OLD_OUTPUT */
    } output;
    struct {
        bool is_old, has_changed; /* FAILURE_OLD_ENDS */
    } words;
    struct failure_thread *thread; /* that may have ended */
    size_t threads;
    struct said_go {
        bool is_old;                  /* Lines have the roles that earlier releases gave them. */
        bool has_changed, had_choice; /* Some line had another role then; some test has several lines. */
        struct said_failure *further; /* errors after the first of their test */
        size_t furthers;
    } go;
    uint64_t logged;     /* `order` at the last log line */
    bool last_words_end; /* The process has begun a dump, whose lines say nothing. */
    struct retried retried;
    struct said_failure *found; /* FOUND_MOST; weight 0: free */
    size_t founds, voices;      /* those behind were never used: to look at them would take memory */
    uint64_t lost, order;
    struct failure_race *race; /* room for FAILURE_ITEMS, or NULL */
    struct failure_leak *leak; /* the same */
    size_t races, leaks;
    struct passages *passages;    /* NULL: none are collected */
    uint64_t shapes[SHAPES / 64]; /* of lines that were seen, by hash */
    struct voice voice[VOICES];
    struct lines lines[3];    /* by output */
    bool has_names[3];        /* by output: all lines so far begin with who wrote them, "[n1] " */
    bool has_java_summary[3]; /* by output: the current lines are a message whose summary was read */
    struct report *report[3];
    struct report_sink sink;
    struct said_source from;
    struct last_line {
        struct said_failure found; /* weight 0: none */
        uint64_t shape;
        bool is_log, sounds_wrong;
    } last[3]
          [LAST_LINES]; /* of the process: text on standard error, a log on it, standard output. [0] is the very last */
    struct row {
        const struct grammar_row *grammar;
        struct match_literal literal;
    } row[ROWS_MOST];
    size_t rows, begin[GRAMMAR_STATES + 1]; /* rows of a state: from begin[state] on */
    struct match_literal mark[MARKS];
    struct match_pairs pairs; /* of the line at hand */
};

/* said.c */
struct voice *said_voice(struct said *w, const char *name);
/* `whole`: the line with what a collector of logs put in front; `line` itself where there is nothing. */
void said_line(struct said *w, struct voice *v, int output, const char *line, const char *whole);
/* The first row of this state that the line fits, or NULL. It changes nothing. */
const struct grammar_row *said_row(const struct said *w, enum grammar_state state, const char *line, struct match *m);
/* "pkg.SomeError: text", "AssertionError [ERR_ASSERTION]: text": `whole` is set to what is to be quoted. Of an
 * assertion's class nobody needs the name. With `any` the class may be called anything, as Python's. */
bool said_class_read(const char *line, bool any, struct match_text *whole, bool *is_assertion);

/* passage.c */
void passage_see(struct said *w, const char *line);
void passage_destroy(struct passage *p);

/* told.c: a test that failed, as a report tells it. */
void told_take(struct said *w, const struct report_case *c);

/* found.c: failures as they are put together */
void found_text(char *out, size_t size, const char *text, size_t length);
void found_message(struct said_failure *f, const char *text, size_t length);
struct said_failure *found_begin(struct said *w, struct voice *v, enum failure_kind kind, int weight,
                                 const struct match *m);
void found_keep(struct said *w, const struct said_failure *f); /* as it is */
void found_forget(struct said *w, struct said_failure *f);
void found_add(struct voice *v, const struct match *m, bool replace);
void found_join(struct voice *v, const char *between, const char *text, size_t length);
void found_go_on(struct voice *v, const struct match *m); /* a sentence that stands in several lines */
void found_running(struct said *w, struct voice *v, const struct match *m); /* a Go test, at a timeout */
void found_frame(struct voice *v, const struct match *m);
void found_passed(struct said *w, const char *test, size_t length);
/* With DO_LEAVE, the test's name is below all that it said. */
void found_failed(struct said *w, struct voice *v, const struct match *m, unsigned action);
void found_name(struct voice *v);                        /* its message is the name of its test */
bool found_announced(struct voice *v, const char *line); /* what stands below a message that ends with ':' */
void found_place(struct failure_item *item, const struct match *m);

/* stack.c: the frames of a failure, for those who look past its innermost frame. */
void stack_add_caller(struct voice *v, const struct match *m);  /* of the open failure */
void stack_add_library(struct voice *v, const struct match *m); /* likewise, if it is not the program's own */
void stack_add_callee(struct voice *v, const struct match *m);  /* of a traceback, which precedes its failure */
void stack_see_line(struct voice *v, int output, const char *line);
void stack_see_row(struct voice *v, const struct grammar_row *g, const struct match *m);

/* go_line.c: a line that a Go test wrote. */
void go_line_find(struct said *w, struct voice *v, const struct match *m);
void go_line_confirm(struct said *w, struct voice *v);                        /* DO_GO_ERROR */
bool go_line_is_doubtful(const struct said *w, const struct said_failure *f); /* It may be only a log. */
/* These fill in f->further and f->mistaken, after choose_items. `old` was read with `go.is_old`. */
void go_line_list_further(struct failure *f, const struct said *w, const struct said_failure *found, size_t count);
void go_line_list_mistaken(struct failure *f, const struct failure *old);

/* "starting cluster", "n1 stopped": among the first words is one of what somebody does, and not of what was found. */
bool found_is_progress(const char *text);

/* details.c: sees each line before and after the grammar. */
void details_before(struct said *w, struct voice *v, const char *line);
void details_after(struct said *w, struct voice *v, const char *line);
/* When all output has been read: gives `f` its items, and their details. */
void details_choose(struct failure *f, struct said *w, const struct endings *n);

/* own_check.c. The first takes a line that no row knows, and returns whether it reports a failed check. The second
 * gives the failure that a row has just begun the place that its line names. */
bool own_check_read(struct said *w, struct voice *v, const char *line);
void own_check_place(struct voice *v, const char *line);

/* survived.c */
struct said_writer survived_writer(const struct endings *n, size_t which);
/* Whether the line before this one is a log's, and did not announce the end of the process. */
bool survived_follows_log(const struct said *w, const struct voice *v, int output);
void survived_sweep(struct said *w); /* lowers the weights of the current process's items */
/* Forgets the exceptions that several nodes survived, and what a node printed when a failed test stopped it. */
void survived_drop_routine(struct said *w, struct said_failure *found, size_t count, const struct endings *n);

/* runtimes.c */
bool runtimes_use_new_words(struct said *w); /* False while the output is read as earlier releases did. */
void runtimes_add_what(struct voice *v, const struct match *what);
void runtimes_read_erlang(struct said_failure *f, const struct match *m);
void runtimes_drop_hint(struct said *w, char *message);
void runtimes_drop_subtest(struct said *w, struct match_text *heading);
void runtimes_see_node(struct said *w, struct voice *v, const char *line); /* after the grammar */

/* threads.c */
void threads_see_heading(struct voice *v, const char *line); /* likewise */
void threads_collect(struct said *w);                        /* before survived.c forgets exceptions */
/* failure.c: fills in f->thread, in a run whose output was not read. */
void failure_read_threads(struct failure *f, const struct run *run);

/* begun.c */
void begun_see(struct said *w, struct voice *v, unsigned action, const struct match *m);
void begun_find(struct said *w, struct said_failure *last); /* `last`: the process's last words; NULL: none */

/* retried.c */
void retried_see(struct said *w, const struct voice *v, unsigned action, const struct match *m);
void retried_drop(struct said *w); /* when all output has been read */

/* last.c */
void last_add(struct said *w, int output, bool is_log, const struct match *m);
struct said_failure *last_choose(struct said *w); /* NULL: it said nothing */

#endif
