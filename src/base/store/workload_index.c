#include "store/workload_index.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "store/workload_line.h"
#include "util/text.h"

#define INDEX_FACT "workload_lines"
#define KEY_SIZE 32

static const char *process_key(uint32_t process, char key[KEY_SIZE])
{
    snprintf(key, KEY_SIZE, INDEX_FACT ".%u", process);
    return key;
}

bool workload_index_add(struct store *s, uint32_t process, const uint8_t *bytes, size_t length, struct drd_error *e)
{
    char key[KEY_SIZE];
    if (!workload_line_may_occur(bytes, length))
        return true;
    return store_fact_set(s, INDEX_FACT, "yes", e) && store_fact_set(s, process_key(process, key), "yes", e);
}

bool workload_index_is_empty(struct store *s)
{
    return !store_fact(s, INDEX_FACT, NULL, 0);
}

bool workload_index_has(struct store *s, uint32_t process)
{
    char key[KEY_SIZE];
    return store_fact(s, process_key(process, key), NULL, 0);
}

bool workload_is_own_process(const struct store_process *p)
{
    return p && p->exe && text_is(text_base_name(p->exe), "drd_workload");
}

static bool command_has(struct store *s, const char *words)
{
    char command[PATH_MAX] = "";
    store_fact(s, "command", command, sizeof command);
    return strstr(command, words);
}

bool workload_is_of_service(struct store *s)
{
    return command_has(s, "drd_workload service ") || command_has(s, "drd_workload' service ");
}

bool workload_checks_reads(struct store *s)
{
    return command_has(s, " --linearizable ");
}
