/* The one table of commands. Each is `const struct drd_command cmd_NAME`, in cmd_NAME.c. */
#include "cli/cmd.h"

#define EVERYDAY(_) _(catch) _(record) _(explain) _(why) _(replay) _(verify) _(diff) _(report) _(doctor)
#define SEARCH(_) _(simulate) _(explore) _(shrink) _(whatif) _(fault) _(triage)
#define INSPECT(_) _(show) _(log) _(probe) _(sql) _(blame) _(bisect) _(checkout) _(autopsy)
#define SHARE(_) _(export) _(pack) _(unpack) _(merge)
#define MANAGE(_) _(ls) _(tag) _(notes) _(gc) _(fsck) _(help)
#define COMMANDS(_) EVERYDAY(_) SEARCH(_) INSPECT(_) SHARE(_) MANAGE(_)

#define DECLARED(name) extern const struct drd_command cmd_##name;
COMMANDS(DECLARED)

#define LISTED(name) &cmd_##name,
const struct drd_command *const cmd_table[] = {COMMANDS(LISTED)};
const size_t cmd_count = sizeof cmd_table / sizeof *cmd_table;

const struct cmd_group cmd_groups[] = {
    {"Debug a failed test", &cmd_catch, .is_hidden = false},
    {"Search for failures", &cmd_simulate, .is_hidden = true},
    {"Inspect a run", &cmd_show, .is_hidden = true},
    {"Share a run", &cmd_export, .is_hidden = true},
    {"Manage runs and DRD", &cmd_ls, .is_hidden = true},
    {0},
};
