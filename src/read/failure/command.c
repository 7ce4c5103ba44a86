#include "failure/command.h"

#include <stdlib.h>

#include "store/hosts.h"

const struct store_process *failure_command(struct store *s, const struct store_process *process, size_t count,
                                            bool is_as_before, const struct store_process **first)
{
    char text[16] = "1";
    if (!is_as_before || (count && process[count - 1].host))
        store_fact(s, HOST_COMMAND_FACT, text, sizeof text);
    const unsigned long least = strtoul(text, NULL, 10);
    const struct store_process *found = NULL;
    for (const struct store_process *p = process; p < process + count; p++) {
        const bool goes_on = found && p->same_pid && p->parent == found->number;
        if (!p->number || p->number < least || (found && !goes_on))
            continue;
        if (!found && first)
            *first = p;
        found = p;
    }
    return found;
}

bool failure_begins_with_node(struct store *s, const struct store_process *process, size_t count)
{
    char command[2] = "", first[16] = "1";
    if (!count || process[count - 1].host)
        return false;
    store_fact(s, HOST_COMMAND_FACT, first, sizeof first);
    return atoi(first) > 1 || (store_fact(s, "command", command, sizeof command) && !*command);
}
