/* The commands of drd.
 *
 * How to add one: docs/dev/add-a-command.md.
 *
 * A run function returns the exit code of the program (enum drd_exit, or for `record` that of the recorded command). When
 * something fails it fills c->error and returns cmd_failed(c); the dispatcher prints the error as one line and checks
 * stdout for failed writes. stdout is for data, stderr for everything else. */
#ifndef DRD_CLI_CMD_H
#define DRD_CLI_CMD_H

#include <stdbool.h>
#include <stddef.h>

#include "util/args.h"
#include "util/error.h"
#include "views/context.h"

enum cmd_flag {
    CMD_PAGER = 1,   /* may be read page by page on a terminal */
    CMD_JSON = 2,    /* takes --json: c->json */
    CMD_COMMAND = 4, /* options end at the first word that is none; that and the rest are c->argv */
    CMD_PROBES = 64, /* takes --probes: see store/own_probes.h */
    CMD_WAITS = 128, /* has no progress bar of its own, and gets util/wait_line.h */
    CMD_FOLDS = 16,  /* its text is wrapped to verdict_width() */
    CMD_DRIVES = 8,  /* records, simulates or replays programs, which DRD does not do on every processor */
};

/* For the help of a command whose RUN may be left out. */
#define CMD_RUN_HELP                                                                                                   \
    "RUN is a file, a run id or its prefix, a tag, @ (the latest run, and the\n"                                       \
    "default) or @~1 (the run before it).\n"

struct drd_command {
    const char *name;
    const char *summary;                /* one line of `drd help`, no full stop */
    const char *positional;             /* "[RUN]", "RUN [EVENT]"; "" for none */
    int min, max;                       /* how many of those; max -1: any number */
    unsigned flags;                     /* enum cmd_flag */
    const struct args_option *options;  /* closed by { 0 }; NULL for none */
    const struct args_option *hidden;   /* the same, for other names of options and those that only DRD's reruns use */
    const char *help;                   /* some lines for `drd NAME --help`, each ended by a newline */
    int (*run)(struct cmd_context *c);
};

/* The table, in the order of `drd help`. */
extern const struct drd_command *const cmd_table[];
extern const size_t cmd_count;

/* A heading of `drd help`, and the first command below it. The list ends with { 0 }. */
struct cmd_group {
    const char *title;
    const struct drd_command *first;
    bool is_hidden; /* only `drd help --all` lists its commands */
};
extern const struct cmd_group cmd_groups[];

const struct drd_command *cmd_find(const char *name); /* NULL if there is none */

/* The whole program: find the command, parse, run, report. Returns the exit code. */
int cmd_main(int argc, char **argv);

/* For a run function: the exit code of what stands in c->error. */
int cmd_failed(struct cmd_context *c);

/* From here on Ctrl-C and SIGTERM do not end the program: they make this nonzero. */
const volatile int *cmd_catch_stop(void);

/* Options of more than one command. */
extern const struct args_option cmd_common_options[], cmd_json_options[], cmd_pager_options[];

/* All tables of options that a command takes, its own first and the hidden one last, closed by NULL. */
void cmd_options(const struct drd_command *command, const struct args_option *tables[ARGS_TABLES + 1]);

#endif
