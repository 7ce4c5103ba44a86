/* The one table of commands. Each is `const struct drd_command cmd_NAME`, in cmd_NAME.c. */
#include "cli/cmd.h"

#define SESSION(_) _(record) _(replay) _(log) _(explain) _(why) _(diff) _(verify) _(triage)
#define COMMON(_) _(catch) _(explore) _(probe) _(report) _(doctor)
#define EXPERIMENT(_) _(simulate) _(shrink) _(whatif) _(fault)
#define INSPECT(_) _(show) _(sql) _(blame) _(bisect) _(checkout) _(autopsy)
#define SHARE(_) _(export) _(pack) _(unpack) _(merge)
#define MANAGE(_) _(ls) _(tag) _(notes) _(gc) _(fsck) _(help)
#define COMMANDS(_) SESSION(_) COMMON(_) EXPERIMENT(_) INSPECT(_) SHARE(_) MANAGE(_)

#define DECLARED(name) extern const struct drd_command cmd_##name;
COMMANDS(DECLARED)

#define LISTED(name) &cmd_##name,
const struct drd_command *const cmd_table[] = {COMMANDS(LISTED)};
const size_t cmd_count = sizeof cmd_table / sizeof *cmd_table;

const struct cmd_group cmd_groups[] = {
    {"Debug a failure", &cmd_record, .is_hidden = false},
    {"Other common commands", &cmd_catch, .is_hidden = false},
    {"Experiment with runs", &cmd_simulate, .is_hidden = true},
    {"Inspect a run", &cmd_show, .is_hidden = true},
    {"Share a run", &cmd_export, .is_hidden = true},
    {"Manage runs and DRD", &cmd_ls, .is_hidden = true},
    {0},
};
