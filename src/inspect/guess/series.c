#include "guess/series.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "guess/build_guess.h"
#include "guess/guess.h"
#include "probe/file.h"
#include "store/own_probes.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/io_error.h"
#include "util/map.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/textfile.h"

#define LESSONS 2       /* earlier runs that a guess learns from, besides the one at hand */
#define FAILURES_MOST 2 /* A failed guess takes several replays. */
#define SETTLED_AFTER 8 /* runs; learning from three runs would cost a shorter series too much */
#define ACCUSATIONS 1024
#define FILE_PATH (PATH_MAX + 64)

static char directory[PATH_MAX];
static unsigned depth;

/* What is known about one command. It is stored as it is, in the file that is locked. */
struct record {
    unsigned runs, lessons, failures;
    size_t learned_from; /* runs; 0: there is no guess */
    bool lacks_raft;
    bool is_incomplete; /* the basis of the latest failure */
    bool is_reviewed[ACCUSATIONS];
    struct drd_error why;
};

struct command {
    uint64_t key;
    int fd; /* -1: there is no series */
    struct record record;
    struct basis basis;
};

void guess_series_begin(const char *parent)
{
    if (depth++)
        return;
    char *prefix = xasprintf("%s/drd-guess", parent);
    temporary_tree_create(prefix, directory, NULL);
    free(prefix);
}

void guess_series_end(void)
{
    if (--depth || !*directory)
        return;
    temporary_tree_remove(directory);
    *directory = 0;
}

static const char *path_of(const struct command *c, const char *name, unsigned number, char out[FILE_PATH])
{
    snprintf(out, FILE_PATH, "%s/%016" PRIx64 ".%s%u", directory, c->key, name, number);
    return out;
}

/* Other runs of the command wait until command_close, so that only one of them guesses. */
static void command_open(struct command *c, const struct probe_request *r)
{
    char path[FILE_PATH];
    char *words = store_fact_text(r->store, "command");
    *c = (struct command){.key = map_text_key(words), .fd = -1, .basis = basis_begin()};
    free(words);
    for (size_t i = 0; i < r->processes && i < 2; i++) /* Process 0, if there is one, holds only the faults. */
        c->key += r->process[i].number == 1 ? map_text_key(r->process[i].exe) : 0;
    if (!*directory)
        return;
    basis_exclude(directory);
    c->fd = open(path_of(c, "record", 0, path), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (c->fd >= 0 && (flock(c->fd, LOCK_EX) || pread(c->fd, &c->record, sizeof c->record, 0) != sizeof c->record))
        c->record = (struct record){0};
}

static void command_close(struct command *c)
{
    char path[FILE_PATH];
    basis_end(&c->basis);
    if (c->fd < 0)
        return;
    if (io_error_is_pending() || pwrite(c->fd, &c->record, sizeof c->record, 0) != sizeof c->record)
        unlink(path_of(c, "record", 0, path));
    flock(c->fd, LOCK_UN); /* A replay that is still ending may have the descriptor too. */
    close(c->fd);
}

/* A search deletes its runs, so they need a hard link. Other runs may be on another file system, but they stay. */
static void lesson_add(struct command *c, const struct probe_request *r)
{
    char run[PATH_MAX];
    char path[FILE_PATH];
    if (c->record.lessons == LESSONS || !realpath(store_path(r->store), run))
        return;
    path_of(c, "run", c->record.lessons, path);
    c->record.lessons += !link(run, path) || !symlink(run, path);
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat first;
    struct stat second;
    return !stat(a, &first) && !stat(b, &second) && first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

static bool lesson_open(const struct command *c, unsigned number, const struct probe_request *r,
                        struct probe_request *out)
{
    char path[FILE_PATH];
    const struct store_process *process = NULL;
    path_of(c, "run", number, path);
    *out = (struct probe_request){.progress = r->progress, .is_implicit = r->is_implicit};
    out->store = is_same_file(path, store_path(r->store)) ? NULL : store_open(path, STORE_READ, NULL);
    if (!out->store || store_is_unfinished(out->store) ||
        !store_processes(out->store, &process, &out->processes, NULL)) {
        store_close(out->store);
        return false;
    }
    out->process = process;
    return true;
}

static struct series_guess guess_make(struct command *c, const struct probe_request *r, bool may_be_short,
                                      struct drd_error *e)
{
    struct probe_request run[1 + LESSONS] = {*r};
    struct series_guess g = {.runs = 1};
    for (unsigned i = 0; i < c->record.lessons; i++)
        g.runs += lesson_open(c, i, r, &run[g.runs]);
    const bool is_guessed = may_be_short && g.runs == 1 ? probe_guess_briefly(r, &g.text, &g.is_short, e)
                                                        : probe_guess(run, g.runs, &g.text, e);
    if (!is_guessed) {
        free(g.text);
        g.text = NULL;
    }
    g.is_borrowed = g.is_short = is_guessed && g.is_short;
    for (size_t i = 1; i < g.runs; i++) {
        store_close(run[i].store);
    }

    char path[FILE_PATH];
    char *aids = basis_aids_text(c->basis);
    const bool is_shared =
        c->fd >= 0 && basis_is_complete(c->basis) && textfile_write(path_of(c, "aids", 0, path), aids);
    if (is_shared && g.text && textfile_write(path_of(c, "probes", 0, path), g.text))
        c->record.learned_from = g.runs;
    free(aids);
    return g;
}

static struct series_guess guess_borrow(const struct command *c)
{
    char path[FILE_PATH];
    char *text = c->record.learned_from ? textfile_read(path_of(c, "probes", 0, path), DRD_EXIT_CANNOT, NULL) : NULL;
    const bool has_tried = text || c->record.failures;
    char *aids = has_tried ? textfile_read(path_of(c, "aids", 0, path), DRD_EXIT_CANNOT, NULL) : NULL;
    basis_aids_adopt(aids ?: "");
    free(aids);
    return (struct series_guess){text, c->record.learned_from, .is_borrowed = true};
}

/* A note says what the guess could not find. */
static bool has_note(const char *text)
{
    struct probe_file *file = probe_file_parse(OWN_PROBES_GUESS, text, NULL);
    const bool has = file && file->note;
    probe_file_free(file);
    return has;
}

/* Further runs may show what the file lacks. */
static bool wants_lessons(const struct command *c, const struct series_guess *g)
{
    const bool is_due = g->runs <= LESSONS && c->record.runs == (has_note(g->text) ? 1 + LESSONS : SETTLED_AFTER);
    return is_due && !probe_guess_is_complete(g->text);
}

static struct series_guess first_guess_make(struct command *c, const struct probe_request *r, bool has_passed,
                                            struct drd_error *e)
{
    char name[RAFT_NODE_NAME];
    struct record *known = &c->record;
    if (known->lacks_raft || (!known->failures && !probe_guess_struct(r, name, sizeof name))) {
        known->lacks_raft |= basis_is_complete(c->basis);
        return (struct series_guess){0};
    }

    struct series_guess g = {0};
    if (known->failures < FAILURES_MOST) {
        known->why = (struct drd_error){0};
        const bool may_be_short = has_passed && !slow_is_chosen(getenv(SLOW_VARIABLE), "guess");
        g = guess_make(c, r, may_be_short, &known->why);
        known->failures += !g.text;
        known->is_incomplete = !basis_is_complete(c->basis);
    }
    if (known->is_incomplete)
        basis_lack();
    if (!g.text)
        *e = known->why;
    return g;
}

/* A search must not depend on the cache, and a failed run would likely need a review. */
static struct series_guess lone_guess_get(struct command *c, const struct probe_request *r, bool has_passed,
                                          struct drd_error *e)
{
    char name[RAFT_NODE_NAME];
    if (!probe_guess_struct(r, name, sizeof name))
        return (struct series_guess){0};

    const uint64_t build = has_passed ? build_guess_key(r) : 0;
    struct series_guess g = {build_guess_load(build), .runs = 1, .is_borrowed = true, .is_of_build = true};
    if (g.text)
        return g;
    struct drd_error why = {0};
    g = guess_make(c, r, false, &why);
    if (g.text)
        build_guess_store(build, c->basis, g.text);
    else
        *e = why;
    return g;
}

struct series_guess guess_series_get(const struct probe_request *r, bool has_passed, struct drd_error *e)
{
    [[gnu::cleanup(command_close)]] struct command c;
    command_open(&c, r);
    if (c.fd < 0)
        return lone_guess_get(&c, r, has_passed, e);

    struct series_guess g = guess_borrow(&c);
    c.record.runs += g.text != NULL;
    if (!g.text) {
        g = first_guess_make(&c, r, has_passed, e);
        c.record.runs = 1;
    } else if (wants_lessons(&c, &g)) {
        struct series_guess better = guess_make(&c, r, false, &(struct drd_error){0});
        free(better.text ? g.text : NULL);
        g = better.text ? better : g;
    }
    if (g.text)
        lesson_add(&c, r);
    return g;
}

struct series_guess guess_series_review(const struct probe_request *r, unsigned accusation)
{
    struct command c;
    command_open(&c, r);
    bool *is_reviewed = &c.record.is_reviewed[accusation % ACCUSATIONS];
    struct series_guess old = guess_borrow(&c);
    struct series_guess g = *is_reviewed ? (struct series_guess){0} : guess_make(&c, r, false, &(struct drd_error){0});
    /* If the file has changed, the accusation may be gone, and the next one must be reviewed too. */
    *is_reviewed |= !g.text || (old.text && text_is(old.text, g.text));
    if (c.fd < 0 && g.text)
        build_guess_store(build_guess_key(r), c.basis, g.text);
    free(old.text);
    command_close(&c);
    return g;
}
