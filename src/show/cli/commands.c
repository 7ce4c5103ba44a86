/* The one table of commands. Each is `const struct drd_command cmd_NAME`, in cmd_NAME.c. */
#include "cli/cmd.h"

#define EVERYDAY(_) _(catch) _(record) _(explain) _(replay) _(diff) _(triage) _(autopsy)
#define SEARCH(_) _(simulate) _(explore) _(shrink) _(verify) _(whatif) _(fault)
#define INSPECT(_) _(show) _(log) _(probe) _(sql) _(blame) _(bisect) _(checkout)
#define SHARE(_) _(report) _(export) _(pack) _(unpack) _(merge)
#define MANAGE(_) _(ls) _(tag) _(notes) _(gc) _(fsck) _(doctor) _(help)
#define COMMANDS(_) EVERYDAY(_) SEARCH(_) INSPECT(_) SHARE(_) MANAGE(_)

#define DECLARED(name) extern const struct drd_command cmd_##name;
COMMANDS(DECLARED)

#define LISTED(name) &cmd_##name,
const struct drd_command *const cmd_table[] = {COMMANDS(LISTED)};
const size_t cmd_count = sizeof cmd_table / sizeof *cmd_table;

const struct cmd_group cmd_groups[] = {
    {"Debug a failed test", &cmd_catch}, {"Search for failures", &cmd_simulate}, {"Inspect a run", &cmd_show},
    {"Share a run", &cmd_report},         {"Manage runs and DRD", &cmd_ls},       {0},
};
