#include "failure/command.h"

#include <stdlib.h>

#include "store/hosts.h"

const struct store_process *failure_command(struct store *s, const struct store_process *process, size_t count,
                                            const struct store_process **first)
{
    char text[16] = "1";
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
