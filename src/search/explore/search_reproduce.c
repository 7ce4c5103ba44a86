/* The command that repeats a run of a search, in any shell. */
#include "explore/search.h"

#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "explore/builds.h"
#include "runner/typed.h"
#include "store/states_option.h"
#include "util/text.h"
#include "watch/option.h"

static void option_print(const char *option, const char *value, FILE *out)
{
    fprintf(out, " %s ", option);
    text_shell(value, out);
}

/* A shard keeps its runs beside its journal. */
static bool run_find(const struct search *s, const char *id, char path[PATH_MAX])
{
    if (!*id)
        return false;
    if (refs_resolve(id, path, NULL))
        return true;

    glob_t found;
    snprintf(path, PATH_MAX, "%.4000s/runs/*-%s.drd", s->directory, id);
    if (glob(path, 0, NULL, &found))
        return false;
    text_copy(found.gl_pathv[0], path, PATH_MAX);
    globfree(&found);
    return true;
}

static void link_path(const struct search *s, const struct search_case *c, char path[PATH_MAX])
{
    const char *colon = strchr(c->fingerprint, ':');
    snprintf(path, PATH_MAX, "%.4000s/%s.run", s->directory, colon ? colon + 1 : c->fingerprint);
}

/* Runs have random names, but the same search must print the same line. Without a link, the line names the run itself.
 */
void search_link_run(const struct search *s, const struct search_case *c, const char *run)
{
    char path[PATH_MAX], target[PATH_MAX];
    link_path(s, c, path);
    snprintf(target, sizeof target, "../../runs/%s", text_base_name(run));
    unlink(path);
    (void)!symlink(target, path);
}

/* If the group's first run was deleted, its other runs most likely had the same environment. */
bool search_group_run(const struct search *s, const struct search_group *g, char path[PATH_MAX])
{
    for (size_t i = 0; i < g->kept; i++)
        if (run_find(s, g->run[i], path))
            return true;
    return false;
}

/* The line names the run by its file, since another shell may have another store. */
void search_reproduce(const struct search *s, const struct search_group *g, FILE *out)
{
    const struct explore_setting *set = &s->options.setting;
    const char *value = strchr(g->first.fingerprint, ':');
    char path[PATH_MAX], here[PATH_MAX] = "";
    const bool has_directory = getcwd(here, sizeof here);
    /* The model decides how long a service's workload runs, and the line of a tactic cannot name it. */
    const bool has_usual_model = s->options.has_service_model;
    const bool has_procfile = typed_is_service(set->command) && (has_usual_model || !*g->first.tactic);

    fprintf(out, "drd simulate --seed %" PRIu64, g->first.seed);
    if (states_option_is_set(NULL))
        fputs(" --states", out);
    if (watch_is_enabled())
        fputs(" --watch-state", out);
    if (set->faults && !*g->first.tactic)
        fputs(" --faults", out);
    if (set->model && !has_usual_model && !*g->first.tactic)
        option_print("--model", set->model, out);
    if (set->recovery && value && strstr(value, "-L")) /* the stall may be all that is wrong with the run */
        fprintf(out, " --recover-within %" PRIu64, set->recovery);
    if (g->first.plan && value) {
        snprintf(path, sizeof path, "%.4000s/%s.plan", s->directory, value + 1);
        option_print("--plan", builds_path_shorten(path), out);
    } else if (!g->first.plan) { /* The run is from an old journal. An empty plan selects its simulator. */
        option_print("--plan", "/dev/null", out);
    }
    link_path(s, &g->first, path);
    if (!access(path, R_OK) || search_group_run(s, g, path))
        option_print("--environment", builds_path_shorten(path), out);
    if (has_directory)
        option_print("--directory", here, out);

    if (has_procfile) {
        char *typed = typed_service_text(set->command);
        fprintf(out, " %s", typed);
        free(typed);
        return;
    }
    fputs(" --", out);
    for (char *const *word = s->options.typed ? s->options.typed : set->command; *word; word++) {
        fputc(' ', out);
        text_shell(*word, out);
    }
}
