#include "failure/command.h"

#include <stdlib.h>

#include "store/hosts.h"

const struct store_process *failure_command(const struct run *run, bool is_as_before,
                                            const struct store_process **first)
{
    char text[16] = "1";
    if (!is_as_before || (run->processes && run->process[run->processes - 1].host))
        store_fact(run->store, HOST_COMMAND_FACT, text, sizeof text);
    const unsigned long least = strtoul(text, NULL, 10);
    const struct store_process *found = NULL;
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++) {
        const bool goes_on = found && p->same_pid && p->parent == found->number;
        if (!p->number || p->number < least || (found && !goes_on))
            continue;
        if (!found && first)
            *first = p;
        found = p;
    }
    return found;
}

bool failure_begins_with_node(const struct run *run)
{
    char command[2] = "", first[16] = "1";
    if (!run->processes || run->process[run->processes - 1].host)
        return false;
    store_fact(run->store, HOST_COMMAND_FACT, first, sizeof first);
    return atoi(first) > 1 || (store_fact(run->store, "command", command, sizeof command) && !*command);
}
