#include "outputs/ci_output.h"

#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "explore/part.h"
#include "util/secret.h"

static unsigned long token; /* The text cannot resume the commands, because it cannot know this number. */

bool ci_file_open(const char *path, const char *mode, FILE **out, struct drd_error *e)
{
    *out = path ? secret_fopen(path, mode) : NULL;
    return !path || *out || error_set_errno(e, DRD_EXIT_FATAL, "cannot write %s", path);
}

bool ci_file_close(FILE *out, const char *path, struct drd_error *e)
{
    if (!out)
        return true;
    const bool has_failed = ferror(out) != 0;
    return (!fclose(out) && !has_failed) || error_set_errno(e, DRD_EXIT_FATAL, "cannot write %s", path);
}

void ci_commands_suspend(void)
{
    if (getrandom(&token, sizeof token, 0) != sizeof token)
        token = (unsigned long)getpid();
    printf("::stop-commands::drd%016lx\n", token);
}

void ci_commands_resume(void)
{
    printf("::drd%016lx::\n", token);
}

bool ci_shard_read(const char *text, unsigned *index, unsigned *count, struct drd_error *e)
{
    char *slash;
    char *end = NULL;
    const unsigned long number = strtoul(text, &slash, 10);
    const unsigned long all = *slash == '/' ? strtoul(slash + 1, &end, 10) : 0;
    if (!number || number > all || all > PART_SHARDS_MOST || *end)
        return error_set(e, DRD_EXIT_USAGE, "--shard %.64s: expected I/N, with I from 1 to N and N up to %d", text,
                         PART_SHARDS_MOST);
    *index = (unsigned)number - 1;
    *count = (unsigned)all;
    return true;
}
