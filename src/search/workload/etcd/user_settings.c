#include "workload/etcd/user_settings.h"

#include <jansson.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

#define QUOTES "\"'"

static void setting_add(struct user_settings *u, char *name, char *value, char *lines)
{
    *ARRAY_ADD(u->setting, u->count) = (struct user_setting){name, value, lines};
}

void user_settings_fini(struct user_settings *u)
{
    for (size_t i = 0; i < u->count; i++) {
        free(u->setting[i].name);
        free(u->setting[i].value);
        free(u->setting[i].lines);
    }
    free(u->setting);
    *u = (struct user_settings){0};
}

const char *user_setting(const struct user_settings *u, const char *name)
{
    for (size_t i = u->count; i--;)
        if (text_is(u->setting[i].name, name))
            return u->setting[i].value;
    return NULL;
}

/* Go accepts one dash or two. etcd takes no other arguments, so a word without a dash is a value. */
static void flags_read(struct user_settings *u, char *const *flag)
{
    for (; *flag; flag++) {
        if (**flag != '-')
            continue;
        const char *name = *flag + strspn(*flag, "-"), *end = name + strcspn(name, "=");
        const char *next = flag[1] && *flag[1] != '-' ? flag[1] : "true";
        setting_add(u, xstrndup(name, (size_t)(end - name)), xstrdup(*end ? end + 1 : next), NULL);
    }
}

static char *word_copy(const char *text, const char *ends)
{
    text += strspn(text, " \t" QUOTES);
    return xstrndup(text, strcspn(text, ends));
}

static void json_settings_read(struct user_settings *u, json_t *object)
{
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        char *text = json_dumps(value, JSON_ENCODE_ANY);
        if (!text)
            out_of_memory(0);
        setting_add(u, xstrdup(name), word_copy(text, QUOTES), xasprintf("%s: %s\n", name, text));
        free(text);
    }
}

/* Only the keys at the top level matter here. The lines below a key are kept as they are. */
static bool yaml_settings_read(struct user_settings *u, char *text, const char *path, struct drd_error *e)
{
    size_t margin = 0;
    char *line;
    for (int number = 1; (line = strsep(&text, "\n")); number++) {
        const size_t indent = strspn(line, " \t");
        if (!line[indent] || line[indent] == '#' || text_starts(line, "---") || text_starts(line, "..."))
            continue;
        if (!u->count)
            margin = indent;
        const char *colon = strchr(line, ':');
        if (u->count && indent >= margin && (indent > margin || line[indent] == '-')) {
            char **lines = &u->setting[u->count - 1].lines, *longer = xasprintf("%s%s\n", *lines, line + margin);
            free(*lines);
            *lines = longer;
        } else if (colon && indent == margin && line[indent] != '{') {
            setting_add(u, word_copy(line, ": " QUOTES), word_copy(colon + 1, " \t#" QUOTES),
                        xasprintf("%s\n", line + margin));
        } else {
            return error_set(e, DRD_EXIT_USAGE, "%s:%d: expected NAME: VALUE, or a file of valid JSON", path, number);
        }
    }
    return true;
}

bool user_settings_read(struct user_settings *u, char *const *flags, struct drd_error *e)
{
    *u = (struct user_settings){0};
    flags_read(u, flags);
    const char *named = user_setting(u, "config-file");
    if (!named)
        return true;
    if (u->count > 1)
        return error_set(e, DRD_EXIT_USAGE, "etcd ignores all flags beside --config-file; move them into %s", named);

    char *path = xstrdup(named), *text = textfile_read(path, DRD_EXIT_USAGE, e);
    user_settings_fini(u);
    u->is_file = true;
    json_t *json = text ? json_loads(text, 0, NULL) : NULL;
    bool is_read = json_is_object(json);
    if (is_read)
        json_settings_read(u, json);
    else if (text)
        is_read = yaml_settings_read(u, text, path, e);
    json_decref(json);
    free(text);
    free(path);
    return is_read;
}
