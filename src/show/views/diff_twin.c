#include "views/diff_twin.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "explore/again.h"
#include "explore/search_plan.h"
#include "replay/manifest.h"
#include "runner/typed.h"
#include "simulate/simulate.h"
#include "util/alloc.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/units.h"
#include "verify/programs.h"
#include "verify/relocation.h"

#define TWINS "twins"
#define HANG_FACTOR 10 /* times the length of the run, after which its twin is stopped */

struct twin {
    const struct run_view *run;
    const bool *wanted;
    struct words files; /* the programs of those processes, or the libraries */
    bool is_library;
    const char *binary;
    char replaced[PATH_MAX]; /* for TWIN_REPLACED_FACT */
    struct shrink_origin origin;
    struct relocation relocation;
    char *path;
    char scratch[PATH_MAX]; /* It is also the overlay. */
};

/* Commands print the path, so it is relative if the store is here. */
static bool path_choose(struct twin *t, struct drd_error *e)
{
    char store[PATH_MAX];
    char here[PATH_MAX];
    struct refs_entry entry;
    if (!refs_new(&entry, e) || refs_directory(store, e) < 1)
        return false;
    const bool is_here = realpath(".drd", here) && text_is(here, store);
    const int length = snprintf(t->path, PATH_MAX, "%.4000s/" TWINS, is_here ? ".drd" : store);
    mkdir(t->path, 0700);
    snprintf(t->path + length, PATH_MAX - (size_t)length, "/%s.run", entry.id);
    return temporary_tree_create_locked(t->path, t->scratch, e);
}

/* A process's `exe` is the path as it was typed, and only its manifest has the file. */
static void files_list(struct twin *t)
{
    for (size_t i = 0; i < t->run->count; i++) {
        struct stream *stream = t->wanted[i] ? stream_open(t->run->store, t->run->process[i].number, NULL) : NULL;
        struct trace_event start;
        struct manifest m;
        const bool has_start = stream && stream_next(stream, &start, NULL) > 0;
        if (has_start && manifest_parse(&m, start.raw.data, start.raw.length, &(struct drd_error){0})) {
            words_add(&t->files, m.program);
            manifest_fini(&m);
        }
        stream_close(stream);
    }
}

static bool link_make(const struct twin *t, const char *path, struct drd_error *e)
{
    char *place = relocation_text(&t->relocation, path);
    const bool is_linked = programs_link(t->scratch, place, t->binary);
    free(place);
    return is_linked || error_set_errno(e, DRD_EXIT_CANNOT, "cannot replace %s in the simulation", path);
}

static bool program_replace(struct twin *t, struct program_file *f, struct drd_error *e)
{
    if (t->is_library || !store_fact(t->run->store, TWIN_REPLACED_FACT, t->replaced, sizeof t->replaced))
        text_copy(f->path, t->replaced, sizeof t->replaced);
    if (f->fd < 0)
        cmd_warn("the old build of %s is gone: A has its output and its stored facts, but cannot be replayed or probed",
                 text_base_name(f->path));
    else
        close(f->fd);
    f->fd = open(t->binary, O_RDONLY | O_CLOEXEC);
    return link_make(t, t->replaced, e);
}

static void pauses_move(struct verify_case *c, const struct programs *programs)
{
    size_t moves;
    struct place_move *move = programs_relocate(programs, c, &moves);
    for (size_t i = 0; i < moves; i++)
        if (!*move[i].to)
            cmd_warn("B lacks the pause at %s, because DRD cannot find that line in the new build", move[i].from);
    free(move);

    const struct plan_step *holds = plan_find(&c->plan, PLAN_HOLDS);
    const bool has_seeded_holds = holds && holds->holds != SCHEDULE_ONLY_LISTED;
    if (has_seeded_holds || plan_find(&c->plan, PLAN_DELAYS) || plan_find(&c->plan, PLAN_INSIDE))
        cmd_warn("the seed chose lines to delay, and may choose others in another build; run drd shrink first");
}

static bool programs_replace(struct twin *t, struct drd_error *e)
{
    struct programs programs;
    struct verify_case c = {.plan = t->origin.plan};
    bool is_good = true;
    if (access(t->origin.directory, X_OK))
        relocation_find(&t->relocation, &t->origin);
    if (!t->is_library)
        files_list(t);
    programs_read(&programs, t->run->path);
    programs_anchor(&programs, &(struct diagnosis){0}, &c);
    for (struct program_file *f = programs.file; is_good && f < programs.file + programs.count; f++)
        is_good = !words_have(t->files.word, f->path) || program_replace(t, f, e);
    pauses_move(&c, &programs);
    t->origin.plan = plan_copy(&c.plan);
    case_fini(&c);
    programs_fini(&programs);
    return is_good && (*t->replaced || error_set(e, DRD_EXIT_CANNOT, "the run does not list the files of its program"));
}

/* The command stays as it is, because the random numbers of a process depend on the name of its program. */
static bool first_replace(const struct twin *t, struct drd_error *e)
{
    char name[PATH_MAX];
    snprintf(name, sizeof name, SIMULATE_FIRST "%s", text_base_name(*t->origin.command));
    return t->is_library || !t->wanted[0] || link_make(t, name, e);
}

static bool job_make(void *context, size_t job, struct again_job *out)
{
    const struct twin *t = context;
    (void)job;
    *out = again_job_of(&t->origin, &(struct again_change){0});
    return true;
}

static bool twin_keep(const struct twin *t, const struct explore_outcome *o, const char *path, struct drd_error *e)
{
    if (!o->done || o->result.kind == TRIAGE_BROKEN)
        return error_set(e, DRD_EXIT_CANNOT, "cannot simulate the run with %s: %s", t->binary,
                         o->done ? o->result.note : o->why);

    struct store *s = store_open(path, STORE_WRITE, e);
    const bool is_noted =
        s && store_fact_set(s, t->is_library ? TWIN_LIBRARY_FACT : TWIN_REPLACED_FACT, t->replaced, e);
    store_close(s);
    return is_noted && typed_inherit(path, t->run->path, e) &&
           (!rename(path, t->path) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", t->path));
}

static enum again_next job_ended(void *context, size_t job, const struct explore_outcome *outcome, const char *path,
                                 struct drd_error *e)
{
    (void)job;
    return twin_keep(context, outcome, path, e) ? AGAIN_GO_ON : AGAIN_ERROR;
}

static bool twin_run(struct twin *t, struct drd_error *e)
{
    relocation_directory(&t->relocation, t->origin.directory);
    relocation_command(&t->relocation, t->run->path, t->origin.command);
    struct again again = {.setting = again_setting_of(&t->origin),
                          .scratch = t->scratch,
                          .make = job_make,
                          .ended = job_ended,
                          .context = t};
    again.setting.overlay = t->scratch;
    again.setting.limit = t->origin.limit;
    if (!t->origin.limit && !plan_find(&t->origin.plan, PLAN_LIMIT))
        again.setting.limit = SEARCH_LIMIT + HANG_FACTOR * (t->run->end - t->run->begin) / SECOND;
    if (*t->relocation.from)
        cmd_warn("the run was made in %s, and B runs in %s", t->relocation.from, t->relocation.to);
    typed_run_check_secrets(t->run->path, cmd_warn_text);
    if (!first_replace(t, e))
        return false;
    relocation_link(&t->relocation, t->scratch);
    return again_run(&again, 1, e);
}

/* The command of a twin starts the old files again, and only one program can be replaced a second time. */
static bool origin_check(const struct twin *t, struct drd_error *e)
{
    const bool has_replacement = store_fact(t->run->store, TWIN_LIBRARY_FACT, NULL, 0) ||
                                 (t->is_library && store_fact(t->run->store, TWIN_REPLACED_FACT, NULL, 0));
    return !has_replacement || error_set(e, DRD_EXIT_CANNOT, "the run is a twin itself; give the original run");
}

bool twin_simulate(const struct run_view *run, const bool *wanted, const struct words *libraries, const char *binary,
                   char out[PATH_MAX], struct drd_error *e)
{
    struct twin t = {.run = run, .wanted = wanted, .is_library = libraries->count > 0, .binary = binary, .path = out};
    words_add_all(&t.files, libraries->word);
    const bool is_made = origin_check(&t, e) && again_facts_read(&t.origin, run->path, e) &&
                         again_origin_confirm(&t.origin, UINT64_MAX, e) && path_choose(&t, e) &&
                         programs_replace(&t, e) && twin_run(&t, e);
    if (!is_made)
        *out = '\0';
    if (*t.scratch)
        temporary_tree_remove(t.scratch);
    words_fini(&t.files);
    shrink_origin_fini(&t.origin);
    return is_made;
}
