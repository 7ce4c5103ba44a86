#include "watch/option.h"

#include <stdlib.h>

#include "jvm/option.h"
#include "store/own_probes.h"
#include "trace/watch.h"
#include "util/alloc.h"
#include "util/installed.h"
#include "util/text.h"

#define PYTHON_HOOK "drd_python.zip"
#define PYTHON_PATH "PYTHONPATH"

static bool variable_set(const char *name, const char *value, struct drd_error *e)
{
    return setenv(name, value, 1) == 0 || error_set_errno(e, DRD_EXIT_CANNOT, "%s", name);
}

static bool python_enable(struct drd_error *e)
{
    char hook[PATH_MAX];
    if (!installed_find(PYTHON_HOOK, hook))
        return error_set(e, DRD_EXIT_CANNOT, "cannot watch the state: " PYTHON_HOOK " is missing; install DRD again");
    if (strchr(hook, ':'))
        return error_set(e, DRD_EXIT_CANNOT, "Python cannot load %s; use a path without a colon", hook);

    const char *before = getenv(PYTHON_PATH) ?: "";
    if (strstr(before, hook))
        return variable_set(WATCH_PYTHON_VARIABLE, hook, e);
    char *path = xasprintf("%s%s%s", hook, *before ? ":" : "", before);
    const bool is_set = variable_set(PYTHON_PATH, path, e) && variable_set(WATCH_PYTHON_VARIABLE, hook, e);
    free(path);
    return is_set;
}

static char *setting_choose(const char *former, struct drd_error *e)
{
    struct own_probes own;
    own_probes_find_watched(&own);
    char *setting = own.text ? watch_file_read(own.name, own.text, e) : xstrdup(former ?: WATCH_GUESS);
    free(own.text);
    return setting;
}

bool watch_enable(const char *former, struct drd_error *e)
{
    char *setting = setting_choose(former, e);
    const bool is_enabled = setting && python_enable(e) && variable_set(WATCH_VARIABLE, setting, e);
    free(setting);

    /* A build without a JDK can still watch Python. A JVM without the hook is reported with its run. */
    if (is_enabled)
        jvm_watch_enable(&(struct drd_error){0});
    return is_enabled;
}

bool watch_is_enabled(void)
{
    return getenv(WATCH_VARIABLE) != NULL;
}
