#include "runner/build_sandbox.h"

#include <assert.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replay/confine.h"
#include "util/alloc.h"
#include "util/text.h"

#define GO_CACHE "%.3000s/go-cache"
#define GO_ENTRY "/*/*-[ad]" /* cmd/go/internal/cache: an action or its output, in a folder for its first byte */

static char directory[PATH_MAX]; /* "": no sandbox is open */

bool build_sandbox_open(const char *scratch, struct drd_error *e)
{
    assert(!build_sandbox_is_open() && *scratch == '/');
    if (!confine_is_available())
        return error_set(e, DRD_EXIT_CANNOT, "this kernel lacks Landlock of Linux 6.12");
    text_copy(scratch, directory, sizeof directory);
    return true;
}

void build_sandbox_close(void)
{
    *directory = '\0';
}

bool build_sandbox_is_open(void)
{
    return *directory;
}

static char *go_cache_of_user(void)
{
    const char *chosen = getenv("GOCACHE");
    const char *caches = getenv("XDG_CACHE_HOME");
    if (chosen && *chosen)
        return xstrdup(chosen);
    return caches && *caches ? xasprintf("%s/go-build", caches) : xasprintf("%s/.cache/go-build", getenv("HOME") ?: "");
}

/* An empty cache costs half a minute for Go's own library. So it begins with links to the user's entries, through which
 * a step can only read. */
void build_sandbox_go_cache_make(void)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, GO_CACHE, directory);
    if (!build_sandbox_is_open() || mkdir(path, 0700))
        return;

    glob_t found = {0};
    char *cache = go_cache_of_user();
    char *pattern = xasprintf("%s" GO_ENTRY, cache);
    glob(pattern, GLOB_NOSORT, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *name = text_base_name(found.gl_pathv[i]);
        snprintf(path, sizeof path, GO_CACHE "/%.2s", directory, name);
        mkdir(path, 0700);
        snprintf(path, sizeof path, GO_CACHE "/%.2s/%.255s", directory, name, name);
        if (symlink(found.gl_pathv[i], path))
            break;
    }
    globfree(&found);
    free(pattern);
    free(cache);
}

bool build_sandbox_enter(void)
{
    char cache[PATH_MAX];
    if (!build_sandbox_is_open())
        return true;
    snprintf(cache, sizeof cache, GO_CACHE, directory);
    return !setenv("GOCACHE", cache, 1) && !unsetenv("GOTMPDIR") && confine_command(directory, directory);
}
