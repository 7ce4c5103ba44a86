#include "cli/cmd.h"
#include "record/control.h"

static int run(struct cmd_context *c)
{
    char warning[512];
    if (!control_ask(c->argc, c->argv, warning, sizeof warning, &c->error))
        return cmd_failed(c);
    if (*warning)
        cmd_warn("%s", warning);
    return DRD_EXIT_OK;
}

const struct drd_command cmd_fault = {
    .name = "fault",
    .summary = "partition, kill or pause nodes from inside a recorded test",
    .positional = "cut|heal|kill|pause|resume [NODE...]",
    .min = 1,
    .max = -1,
    .flags = CMD_COMMAND, /* "jump A -2s": no option */
    .help = "Injects a fault. Call it from the command that runs under drd record or drd\n"
            "simulate. It needs no root, and each fault becomes an event of the node \"drd\".\n"
            "\n"
            "  cut A B...    stop the connections and datagrams between these nodes\n"
            "  cut A         partition A from all other nodes; clients still reach it\n"
            "  cut-one-way A B  block the messages from A to B\n"
            "  heal [A...]   undo all cuts, those between these nodes, or those of one node\n"
            "  kill A...     send SIGKILL to the nodes' processes and wait until they exit\n"
            "  pause A...    send SIGSTOP\n"
            "  resume A...   send SIGCONT\n"
            "\n"
            "Only under drd simulate: reset, crash, restart, skew, jump, disk,\n"
            "damage, lose, duplicate, delay and late. See docs/faults.md.\n",
    .run = run,
};
