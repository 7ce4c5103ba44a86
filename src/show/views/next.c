#include "views/next.h"

#include <string.h>

#include "record/recorder.h"
#include "util/text.h"

void next_print(const char *run, FILE *out)
{
    fputs("next: drd explain ", out);
    if (*run == '-') /* no option */
        fputs("./", out);
    text_shell(run, out);
    putc('\n', out);
}

/* The new name as the old one was written, not where the folder is. */
void aside_print(const struct recorder_result *result, const char *path)
{
    const char *slash = strrchr(path, '/'), *name = strrchr(result->aside, '/');
    if (!*result->aside || !name)
        return;
    fputs("drd: ", stderr);
    text_plain(path, stderr);
    fputs(" already held a run, which was renamed to ", stderr);
    fprintf(stderr, "%.*s", slash ? (int)(slash + 1 - path) : 0, path);
    text_plain(name + 1, stderr);
    putc('\n', stderr);
}
