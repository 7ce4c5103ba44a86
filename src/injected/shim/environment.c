/* The environment of the next program: the program's own. One that the loader cannot start gets the way back for its
 * children as well (preload/back.c). Made in memory of the shim's: execve(2) copies it. */
#include "shim/shim.h"
#include "trace/watch.h"

#define ENTRIES_MOST 8190

static char *entry[ENTRIES_MOST + 8] LARGE;
static char text[32768] LARGE;

static bool has_name(const char *word, const char *name)
{
    return text_starts(word, name) && word[strlen(name)] == '=';
}

const char *environment_find(char *const *env, const char *name)
{
    for (; env && *env; env++)
        if (has_name(*env, name))
            return *env + strlen(name) + 1;
    return NULL;
}

/* "NAME=VALUE", or "NAME=VALUE:MORE". NULL: there is no room. */
static char *make(char **at, const char *name, const char *value, const char *more)
{
    char *end = text + sizeof text, *made = *at;
    if (strlen(name) + strlen(value) + strlen(more) + 4 > (size_t)(end - made))
        return NULL;
    char *p = text_append(text_append(text_append(made, end, name), end, "="), end, value);
    *at = text_append(text_append(p, end, *more ? ":" : ""), end, more) + 1;
    return made;
}

/* ld.so(8): such a name cannot stand in LD_PRELOAD. */
static bool has_blank(const char *path)
{
    while (*path && *path != ' ' && *path != ':')
        path++;
    return *path;
}

/* A script may replace PYTHONPATH, and Python would then start without the hook of --watch-state. */
static size_t python_hook_restore(size_t taken, char **at)
{
    entry[taken] = NULL;
    const char *hook = environment_find(entry, WATCH_PYTHON_VARIABLE), *own = environment_find(entry, "PYTHONPATH");
    char *made = hook && !(own && text_starts(own, hook)) ? make(at, "PYTHONPATH", hook, own ? own : "") : NULL;
    if (!made)
        return taken;
    size_t to = 0;
    while (to < taken && !has_name(entry[to], "PYTHONPATH"))
        to++;
    entry[to] = made;
    return taken + (to == taken);
}

char *const *environment_next(char *const *env, bool by_loader)
{
    static const char *const names[] = {"OPENSSL_ia32cap", "LD_PRELOAD", SPOOL_ENV_DIR, SPOOL_ENV_CONTROL};
    const char *value[] = {environment_kept(names[0]), stream.run->shim, environment_kept(names[2]),
                           environment_kept(names[3])};
    const size_t count = by_loader ? 1 : sizeof names / sizeof *names;
    size_t taken = 0;
    char *at = text;

    for (; env && env[taken]; taken++) {
        if (taken == ENTRIES_MOST)
            return env;
        entry[taken] = env[taken];
    }
    for (size_t i = 0; i < count; i++) {
        const bool is_list = i == 1;
        const char *own = environment_find(env, names[i]);
        size_t to = taken;
        if (!value[i] || (own && !is_list) || (is_list && has_blank(value[i])))
            continue;
        for (size_t k = 0; own && k < taken; k++)
            if (has_name(entry[k], names[i]))
                to = k;
        entry[to] = make(&at, names[i], value[i], own ? own : "");
        if (!entry[to])
            return env;
        taken += to == taken;
    }
    taken = python_hook_restore(taken, &at);
    entry[taken] = NULL;
    return entry;
}
