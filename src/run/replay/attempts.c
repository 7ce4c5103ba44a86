#include "replay/attempts.h"

#include <stdbool.h>

static bool has_started;
static uint32_t refused;

void attempts_note_start(void)
{
    has_started = true;
}

void attempts_note_refusal(uint32_t process)
{
    if (!refused)
        refused = process;
}

uint32_t attempts_only_refused(void)
{
    return has_started ? 0 : refused;
}
