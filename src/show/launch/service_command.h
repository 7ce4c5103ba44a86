/* A Procfile or a start script in place of a command (docs/service.md). The command becomes drd_workload. */
#ifndef DRD_LAUNCH_SERVICE_COMMAND_H
#define DRD_LAUNCH_SERVICE_COMMAND_H

#include <limits.h>

#include "cli/cmd.h"
#include "runner/words.h"
#include "simulate/model.h"

extern const struct args_option service_options[];

struct service_command {
    const char *procfile; /* NULL: the command is no service */
    bool is_script;       /* `procfile` is the shell command of a start script. */
    const char *put, *get, *client;
    struct args_list addresses;
    bool is_linearizable;
    char model_path[PATH_MAX];
    struct model model;
    struct words words;
};

/* If the words after the options begin with a Procfile, this reads the options that follow it. */
bool service_command_parse(struct cmd_context *c, const struct args_option *const *tables);
/* NULL if no Procfile was given. */
const struct service_command *service_command(void);
/* If a Procfile was given, this replaces the words of `c`, and gives this process the service's environment. `model` is
 * the user's file, or NULL. */
bool service_command_prepare(struct cmd_context *c, const char *model, bool is_simulated);
struct store;
/* If the words were prepared for a service, perhaps by another installation, this makes them fit to run from
 * `directory`, and gives this process the service's environment. Foreign words are tried only in a sandbox. */
bool service_command_renew(struct words *command, const char *directory, bool is_foreign, struct drd_error *e);
struct search_options;
void service_command_aim(struct search_options *o); /* makes it the search of the prepared service */

#endif
