#include "store/own_probes.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/states_option.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

static struct own_probes chosen;
static bool is_inherited;

bool own_probes_choose(const char *path, struct drd_error *e)
{
    free(chosen.text);
    chosen.text = textfile_read(path, DRD_EXIT_USAGE, e);
    text_copy(text_base_name(path), chosen.name, sizeof chosen.name);
    is_inherited = false;
    return chosen.text != NULL;
}

bool own_probes_is_chosen(void)
{
    return chosen.text && !is_inherited;
}

bool own_probes_is_watched(const char *text)
{
    while (text && *(text += strspn(text, " \t\n")) == '#')
        text += strcspn(text, "\n");
    return text && text_starts(text, OWN_PROBES_WATCHED) && strchr(" \t\n#", text[strlen(OWN_PROBES_WATCHED)]);
}

static void text_drop(struct own_probes *own)
{
    free(own->text);
    own->text = NULL;
}

static bool has_file(const char *directory, const char *name)
{
    char *path = xasprintf("%s/%s", directory, name);
    const bool has = !access(path, R_OK);
    free(path);
    return has;
}

/* The search ends at the root of a repository. False: the file is there, but cannot be read. */
static bool project_find(struct own_probes *out, struct drd_error *e)
{
    char directory[PATH_MAX];
    char up[sizeof out->far_path - sizeof OWN_PROBES_NAME] = "";
    bool has_left_module = false;
    *out = (struct own_probes){.name = OWN_PROBES_NAME};
    if (!getcwd(directory, sizeof directory))
        return true;
    for (char *slash = directory + strlen(directory); slash; slash = strrchr(directory, '/')) {
        *slash = 0;
        const bool is_root = has_file(directory, ".git");
        if (has_file(directory, OWN_PROBES_NAME)) {
            char *path = xasprintf("%s/" OWN_PROBES_NAME, directory);
            out->text = textfile_read(path, DRD_EXIT_USAGE, e);
            free(path);
            if (has_left_module && !is_root)
                snprintf(out->far_path, sizeof out->far_path, "%s" OWN_PROBES_NAME, up);
            return out->text != NULL;
        }
        if (is_root)
            break;
        has_left_module |= has_file(directory, "go.mod") || has_file(directory, "Cargo.toml");
        text_appendf(up, sizeof up, "../");
    }
    return true;
}

bool own_probes_check_project(struct drd_error *e)
{
    struct own_probes own;
    const bool is_readable = project_find(&own, e);
    free(own.text);
    return is_readable;
}

/* Runs of earlier releases have the name only in the label of their facts. */
static void stored_read(struct store *s, struct own_probes *out)
{
    char *text = store_fact_text(s, OWN_PROBES_FACT);
    if (!*text) {
        free(text);
        return;
    }
    out->text = text;
    if (!store_fact(s, OWN_PROBES_NAME_FACT, out->name, sizeof out->name))
        store_fact(s, "probes", out->name, sizeof out->name);
}

bool own_probes_is_trial(struct store *s)
{
    struct own_probes carried = {};
    if (!own_probes_is_chosen() || own_probes_is_watched(chosen.text))
        return false;
    store_fact(s, OWN_PROBES_NAME_FACT, carried.name, sizeof carried.name);
    carried.text = store_fact_text(s, OWN_PROBES_FACT);
    const bool is_carried = text_is(carried.name, chosen.name) && text_is(carried.text, chosen.text);
    free(carried.text);
    return !is_carried;
}

static void run_or_project_find(struct store *s, struct own_probes *out)
{
    if (s)
        stored_read(s, out);
    const bool yields = !out->text || text_is(out->name, OWN_PROBES_NAME) || strstr(out->name, OWN_PROBES_GUESS);
    struct own_probes project = {0};
    if (yields)
        project_find(&project, NULL);
    if (own_probes_is_watched(project.text))
        text_drop(&project);
    if (!project.text || !project.text[strspn(project.text, " \t\n")]) {
        out->is_empty = project.text && (!out->text || strstr(out->name, OWN_PROBES_GUESS));
        out->is_copy = out->text && text_is(out->name, OWN_PROBES_NAME);
        if (out->is_empty)
            text_drop(out);
        free(project.text);
        return;
    }
    free(out->text);
    *out = project;
}

void own_probes_forget(void)
{
    free(chosen.text);
    chosen = (struct own_probes){0};
}

void own_probes_inherit(struct store *s)
{
    if (states_option_is_set(s))
        states_option_choose();
    if (chosen.text && !is_inherited)
        return;
    own_probes_forget();
    run_or_project_find(s, &chosen);
    is_inherited = true;
}

void own_probes_find(struct store *s, struct own_probes *out)
{
    *out = chosen;
    out->text = NULL;
    if (chosen.text && !own_probes_is_watched(chosen.text))
        out->text = xstrdup(chosen.text);
    else
        run_or_project_find(s, out);
}

void own_probes_find_watched(struct own_probes *out)
{
    if (own_probes_is_chosen()) {
        *out = chosen;
        out->text = xstrdup(chosen.text);
    } else {
        project_find(out, NULL);
    }
    if (!own_probes_is_watched(out->text))
        text_drop(out);
}

bool own_probes_save(struct store *s, struct drd_error *e)
{
    struct own_probes own;
    own_probes_find(NULL, &own);
    const bool is_saved = !own.text || (store_fact_set(s, OWN_PROBES_FACT, own.text, e) &&
                                        store_fact_set(s, OWN_PROBES_NAME_FACT, own.name, e));
    free(own.text);
    return is_saved;
}
