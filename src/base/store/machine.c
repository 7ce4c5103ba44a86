#include "store/machine.h"

#include <string.h>

#include "store/redact.h"

#ifdef __aarch64__
#define OWN "aarch64"
#else
#define OWN "x86_64"
#endif

/* The fact is "Linux RELEASE MACHINE", as uname(1) says it. */
bool machine_runs(struct store *s, struct drd_error *e)
{
    if (store_is_autopsy(s))
        return error_set(e, DRD_EXIT_CANNOT,
                         "it was made by drd autopsy from data directories, so it has no process to replay");

    static const char *const known[] = {"x86_64", "aarch64"};
    char kernel[256];
    if (!store_fact(s, "kernel", kernel, sizeof kernel) || !strrchr(kernel, ' '))
        return true;
    const char *machine = strrchr(kernel, ' ') + 1;
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (!strcmp(machine, known[i]) && strcmp(machine, OWN))
            return error_set(
                e, DRD_EXIT_CANNOT,
                "recorded on %s, and this machine is %s: its programs cannot run here. explain, diff, log, blame and "
                "triage still work",
                machine, OWN);
    return true;
}
