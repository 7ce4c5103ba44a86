#include "verify/programs.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failure/failure.h"
#include "program/owner.h"
#include "replay/mapped.h"
#include "replay/recorded_file.h"
#include "store/pack.h"
#include "trace/java.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"
#include "verify/relocation.h"
#include "waits/java_dump.h"

#define FD_PATH 32

struct reading {
    struct programs *programs;
    struct store *store;
};

static void file_add(void *context, const char *path, uint64_t base, const struct build_id *id)
{
    struct reading *r = context;
    struct programs *p = r->programs;
    (void)base;
    for (size_t i = 0; i < p->count; i++)
        if (!strcmp(p->file[i].path, path))
            return;
    if (*path == '/')
        *ARRAY_ADD(p->file, p->count) = (struct program_file){xstrdup(path), recorded_file_find(r->store, path, id),
                                                              recorded_file_is_here(r->store, path, id)};
}

/* A library that dlopen(3) loads has an address. Its further pieces and mapped data files have none. */
static void module_add(void *context, const char *path, uint64_t base, const struct build_id *id)
{
    if (base && (id->length || id->stamp || recorded_file_is_program(path) || access(path, F_OK)))
        file_add(context, path, base, id);
}

void programs_read(struct programs *p, const char *run)
{
    struct reading r = {p, store_open(run, STORE_READ, NULL)};
    const struct store_process *process = NULL;
    *p = (struct programs){0};
    if (r.store && store_processes(r.store, &process, &p->processes, NULL)) {
        for (size_t i = 0; i < p->processes; i++) {
            mapped_of_process(r.store, &process[i], file_add, module_add, &r);
            if (process[i].exe && java_is_program(process[i].exe))
                java_classes_read(&p->classes, r.store, process[i].number);
        }
    }
    store_close(r.store);
}

void programs_fini(struct programs *p)
{
    for (size_t i = 0; i < p->count; i++) {
        free(p->file[i].path);
        if (p->file[i].fd >= 0)
            close(p->file[i].fd);
    }
    free(p->file);
    java_classes_fini(&p->classes);
    *p = (struct programs){0};
}

/* ---- the old build ---- */

/* The process that first wrote the test's message. */
static uint32_t failed_test_find(struct store *s)
{
    const struct run *run = run_of(s, NULL);
    struct failure failure;
    uint32_t number = 0;
    if (run && failure_read(&failure, run, NULL)) {
        const struct store_process *p =
            failure.items ? store_process_find(run->process, run->processes, failure.item->process) : NULL;
        if (p && p != run->process && !p->forked)
            number = p->number;
        failure_fini(&failure);
    }
    return number;
}

uint32_t programs_failed_test(const char *run, struct words *command, char directory[PATH_MAX])
{
    struct store *s = store_open(run, STORE_READ, NULL);
    const uint32_t number = s ? failed_test_find(s) : 0;
    struct stream *stream = number ? stream_open(s, number, NULL) : NULL;
    struct trace_event start;
    struct manifest m;
    const bool is_read = stream && stream_next(stream, &start, NULL) > 0 &&
                         manifest_parse(&m, start.raw.data, start.raw.length, &(struct drd_error){0});
    if (is_read) {
        words_add(command, m.program);
        for (char **word = m.argv + (*m.argv != NULL); *word; word++)
            if (!text_starts(*word, "-test.testlogfile=")) /* Its directory is gone. */
                words_add(command, *word);
        text_copy(m.cwd, directory, PATH_MAX);
        manifest_fini(&m);
    }
    stream_close(stream);
    store_close(s);
    return is_read ? number : 0;
}

/* The file may be deleted, so only its directory is resolved. */
static bool word_names(const char *word, const char *directory, const char *path)
{
    char real[PATH_MAX];
    char *whole = *word == '/' ? xstrdup(word) : xasprintf("%s/%s", *directory ? directory : ".", word);
    bool is_same = !strcmp(whole, path) || (realpath(whole, real) && !strcmp(real, path));
    if (!is_same && !strcmp(text_base_name(word), text_base_name(path))) {
        *strrchr(whole, '/') = 0;
        const size_t length = (size_t)(text_base_name(path) - path) - 1;
        is_same = realpath(whole, real) && strlen(real) == length && !strncmp(real, path, length);
    }
    free(whole);
    return is_same;
}

static bool copy_create(int from, char *path)
{
    file_parents_make(path);
    const int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0700);
    if (to < 0)
        return false;
    const bool is_copied = !lseek(from, 0, SEEK_SET) && file_copy(from, to);
    return !close(to) && is_copied;
}

bool programs_link(const char *overlay, const char *path, const char *other)
{
    if (!pack_path_good(path))
        return false;
    char *name = xasprintf("%s%s", overlay, path);
    file_parents_make(name);
    const bool is_linked = !symlink(other, name);
    free(name);
    return is_linked;
}

bool programs_is_of_system(const char *path)
{
    return text_starts(path, "/usr/lib") || text_starts(path, "/lib") || text_starts(path, "/usr/bin/") ||
           text_starts(path, "/bin/");
}

static char *java_path(const struct java_file *f, const char *directory)
{
    return *f->path == '/' ? xstrdup(f->path) : xasprintf("%s/%s", directory, f->path);
}

static void jar_copy(const char *path, const char *copies)
{
    struct stat file;
    const int fd =
        programs_is_of_system(path) || !pack_path_good(path) ? -1 : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return;

    char *copy = xasprintf("%s%s", copies, path);
    const bool is_copied = !fstat(fd, &file) && S_ISREG(file.st_mode) && copy_create(fd, copy);
    if (!is_copied || utimensat(AT_FDCWD, copy, (struct timespec[]){file.st_atim, file.st_mtim}, 0))
        unlink(copy);
    free(copy);
    close(fd);
}

void programs_jars_copy(const char *run, const char *directory, const char *copies)
{
    struct programs p;
    programs_read(&p, run);
    for (const struct java_file *f = p.classes.file; f < p.classes.file + p.classes.count; f++) {
        char *path = java_path(f, directory);
        if (text_ends(path, ".jar"))
            jar_copy(path, copies);
        free(path);
    }
    programs_fini(&p);
}

static void unchanged_jar_drop(const struct java_file *f, const char *directory, const char *copies)
{
    struct stat now;
    struct stat before;
    char *path = java_path(f, directory);
    char *copy = xasprintf("%s%s", copies, path);
    const bool has_copy = pack_path_good(path) && !stat(copy, &before) && !stat(path, &now);
    if (has_copy && now.st_size == before.st_size && !memcmp(&now.st_mtim, &before.st_mtim, sizeof now.st_mtim))
        unlink(copy);
    free(copy);
    free(path);
}

/* The first program is started outside the simulator, which alone knows the overlay. */
static void program_restore(int fd, const char *place, char **command, const char *directory, const char *copies)
{
    char *copy = xasprintf("%s%s", copies, place);
    const bool is_first = text_is(*command, text_base_name(place)) || word_names(*command, directory, place);
    if (copy_create(fd, copy) && is_first) {
        free(*command);
        *command = xstrdup(copy);
    }
    free(copy);
}

/* A run from another machine has another libc and shell. Those are not what the user changed, and the old libc may not
 * fit this machine's ld.so. */
void programs_restore(struct programs *p, const struct relocation *r, char **command, const char *directory,
                      const char *copies)
{
    for (size_t i = 0; i < p->classes.count; i++)
        unchanged_jar_drop(&p->classes.file[i], directory, copies);
    for (struct program_file *f = p->file; f < p->file + p->count; f++) {
        char *place = relocation_text(r, f->path);
        f->is_here = f->is_here && text_is(place, f->path);
        if (!f->is_here && f->fd >= 0 && !programs_is_of_system(place) && pack_path_good(place))
            program_restore(f->fd, place, command, directory, copies);
        free(place);
    }
}

/* ---- lines ---- */

static const char *fd_path(const struct program_file *f, char path[FD_PATH])
{
    snprintf(path, FD_PATH, "/proc/self/fd/%d", f->fd);
    return path;
}

static void anchor_add(struct verify_case *c, const struct anchor *a)
{
    for (size_t i = 0; i < c->anchors; i++)
        if (!strcmp(c->anchor[i].place, a->place) && !strcmp(c->anchor[i].function, a->function))
            return;
    *ARRAY_ADD(c->anchor, c->anchors) = *a;
}

static bool is_first_at_place(const struct plan *p, size_t at)
{
    for (size_t i = 0; i < at; i++)
        if (plan_is_delay(&p->step[i]) && !strcmp(p->step[i].words, p->step[at].words))
            return false;
    return true;
}

/* Whether the last part of a name is in a frame of the delayed thread at that place. */
static bool is_diagnosed(const struct anchor *a, const struct diagnosis *d)
{
    const char *dot = strrchr(a->function, '.');
    for (size_t i = 0; i < d->delays; i++) {
        const struct diagnosis_stack *stack = &d->delay[i].stack;
        if (stack->frames && anchor_is_line_of(a->place, d->delay[i].place) &&
            strstr(stack->frame[0].function, dot ? dot + 1 : a->function))
            return true;
    }
    return false;
}

static int anchor_rank(const struct anchor *a, const struct diagnosis *d)
{
    return 2 * is_diagnosed(a, d) + (go_function_owner(NULL, a->function) != CODE_RUNTIME);
}

/* A base name may fit several files. Keeps the anchors from `first` on that the place most likely means. */
static void namesakes_drop(struct verify_case *c, size_t first, const struct diagnosis *d)
{
    int best = 0;
    size_t kept = first;
    for (size_t i = first; i < c->anchors; i++) {
        const int rank = anchor_rank(&c->anchor[i], d);
        if (rank > best)
            kept = first;
        if (rank >= best) {
            best = rank;
            c->anchor[kept++] = c->anchor[i];
        }
    }
    c->anchors = kept;
}

/* All classes together count as one program. */
static size_t outlines_count(const struct programs *p, const char *place)
{
    return java_is_place(place) ? 1 : p->count;
}

static void outline_of(struct outline *o, const struct programs *p, size_t index, const char *place, const char *file)
{
    char path[FD_PATH];
    if (java_is_place(place))
        outline_read_java(o, &p->classes, file);
    else
        outline_read(o, fd_path(&p->file[index], path), file);
}

static void line_anchors_add(const struct programs *p, const char *place, struct verify_case *c)
{
    char file[SCHEDULE_PLACE];
    unsigned line;
    if (!anchor_place_split(place, file, &line))
        return;

    for (size_t i = 0; i < outlines_count(p, place); i++) {
        struct outline o;
        outline_of(&o, p, i, place, file);
        for (size_t at = 0; at < o.count; at++) {
            struct anchor a;
            if (o.line[at].line != line)
                continue;
            anchor_make(&a, &o, file, at);
            anchor_add(c, &a);
        }
        outline_fini(&o);
    }
}

void programs_anchor(const struct programs *p, const struct diagnosis *d, struct verify_case *c)
{
    for (size_t s = 0; s < c->plan.count; s++) {
        const struct plan_step *step = &c->plan.step[s];
        if (!plan_is_delay(step) || !is_first_at_place(&c->plan, s))
            continue;

        const size_t first = c->anchors;
        line_anchors_add(p, step->words, c);
        namesakes_drop(c, first, d);
    }
}

bool programs_anchor_line(const struct programs *p, const char *place, struct anchor *out)
{
    struct verify_case all = {0};
    line_anchors_add(p, place, &all);
    const bool is_unique = all.anchors == 1;
    if (is_unique)
        *out = all.anchor[0];
    case_fini(&all);
    return is_unique;
}

static bool anchor_find_in(const struct anchor *old, const struct programs *p, size_t index, const char *file,
                           struct anchor *found)
{
    struct outline o;
    size_t at;
    outline_of(&o, p, index, old->place, file);
    const bool is_found = anchor_find(old, &o, &at);
    if (is_found)
        anchor_make(found, &o, file, at);
    outline_fini(&o);
    return is_found;
}

bool programs_find_anchor(const struct programs *p, const struct anchor *old, struct anchor *found)
{
    char file[SCHEDULE_PLACE];
    unsigned line;
    if (!anchor_place_split(old->place, file, &line))
        return false;
    if (java_is_place(old->place))
        return anchor_find_in(old, p, 0, file, found);

    for (size_t i = 0; i < p->count; i++) {
        char path[FD_PATH];
        char home[SCHEDULE_PLACE];
        const char *program = fd_path(&p->file[i], path);
        if (anchor_find_in(old, p, i, file, found))
            return true;
        const bool has_moved = outline_file_of(program, old->function, home, sizeof home) && strcmp(home, file) != 0;
        if (has_moved && anchor_find_in(old, p, i, home, found))
            return true;
    }
    return false;
}

static void step_move(struct plan *to, const struct plan_step *step, const char *line)
{
    struct plan_step *moved = ARRAY_ADD(to->step, to->count);
    *moved = *step;
    snprintf(moved->words, sizeof moved->words, "%s%.12s", line, anchor_place_suffix(step->words));
    if (step->kind == PLAN_SLEEP)
        moved->sleep.key = schedule_key(moved->words);
    else
        moved->hold.key = schedule_key(moved->words);
}

static bool is_repeated(const struct place_move *move, size_t at)
{
    for (size_t i = 0; i < at; i++)
        if (!strcmp(move[i].from, move[at].from) && !strcmp(move[i].to, move[at].to))
            return true;
    return false;
}

static bool has_move(const struct place_move *move, size_t count, const char *place)
{
    for (size_t i = 0; i < count; i++)
        if (anchor_is_line_of(move[i].from, place) || text_is(move[i].from, place))
            return true;
    return false;
}

/* A place inside a line is named by the calls before it. If the line makes other calls now, the name means another
 * place. */
static bool has_lost_call(const struct plan *plan, const struct anchor *old, const struct anchor *found)
{
    for (const struct plan_step *s = plan->step; s < plan->step + plan->count; s++)
        if (plan_is_delay(s) && *anchor_place_suffix(s->words) && anchor_is_line_of(old->place, s->words))
            return old->mark >> 8 != found->mark >> 8;
    return false;
}

/* A line without an anchor counts as gone: its number may mean any other line by now. */
struct place_move *programs_relocate(const struct programs *p, struct verify_case *c, size_t *moves)
{
    struct place_move *move = NULL;
    size_t kept = 0;
    *moves = 0;
    for (size_t i = 0; i < c->anchors; i++) {
        struct anchor found;
        struct place_move *m = ARRAY_ADD(move, *moves);
        *m = (struct place_move){0};
        memcpy(m->from, c->anchor[i].place, sizeof m->from);
        memcpy(m->function, c->anchor[i].function, sizeof m->function);
        if (!programs_find_anchor(p, &c->anchor[i], &found) || has_lost_call(&c->plan, &c->anchor[i], &found))
            continue;
        memcpy(m->to, found.place, sizeof m->to);
        memcpy(m->function, found.function, sizeof m->function);
        c->anchor[kept++] = found;
    }
    c->anchors = kept;

    struct plan plan = {0};
    for (size_t s = 0; s < c->plan.count; s++) {
        const struct plan_step *step = &c->plan.step[s];
        char file[SCHEDULE_PLACE];
        unsigned line;
        if (!plan_is_delay(step) || !anchor_place_split(step->words, file, &line)) {
            *ARRAY_ADD(plan.step, plan.count) = *step;
            continue;
        }
        if (!has_move(move, *moves, step->words)) {
            struct place_move *m = ARRAY_ADD(move, *moves);
            *m = (struct place_move){0};
            text_copy(step->words, m->from, sizeof m->from);
        }
        for (size_t i = 0; i < *moves; i++)
            if (*move[i].to && anchor_is_line_of(move[i].from, step->words) && !is_repeated(move, i))
                step_move(&plan, step, move[i].to);
    }
    plan_fini(&c->plan);
    c->plan = plan;
    return move;
}
