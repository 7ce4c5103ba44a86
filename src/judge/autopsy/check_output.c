/* Reads what the nodes logged: the files that were given as logs, or else the logs in the data directories. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "autopsy/log_files.h"
#include "log/series.h"
#include "autopsy/node_logs.h"
#include "autopsy/tree.h"
#include "log/entry.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define LINE_TIME (100 * MILLISECOND) /* between two lines of a log that states no times */
#define LIVES_MOST 256                /* of one log */

struct output {
    struct autopsy *autopsy;
    struct node_logs logs;
    size_t node;
    struct log_series series;
    size_t lives;    /* of the series */
    int64_t written; /* of the file */
    bool is_in_banner;
    struct log_entry entry;
    uint64_t line;
    char room[LINES_LONGEST + 1];
};

static void life_begin(struct output *o, bool is_certain)
{
    struct complaints *all = &o->logs.complaints;
    if (o->lives++ >= LIVES_MOST) {
        o->logs.life[o->logs.lives - 1].is_crowded = true;
        return;
    }

    *ARRAY_ADD(o->logs.life, o->logs.lives) =
        (struct node_life){.node = o->node, .series = o->series.id, .is_certain = is_certain, .first = o->series.time};
    complaints_add_source(all, (struct complaint_source){.number = (uint32_t)all->sources,
                                                         .node = o->autopsy->disk[o->node].name,
                                                         .program = o->series.id,
                                                         .start = o->series.time});
}

/* A banner has no time, so a life begins with its first line that has one. */
static void life_follow(struct output *o, const char *line, const struct problem *problem)
{
    const enum log_start start = log_series_see(&o->series, line, problem);
    if (start == LOG_START || start == LOG_POSSIBLE_START || !o->lives) {
        life_begin(o, start != LOG_POSSIBLE_START);
        o->is_in_banner = o->lives <= LIVES_MOST;
    }
    struct node_life *life = &o->logs.life[o->logs.lives - 1];
    if (o->is_in_banner && problem->is_log) {
        life->first = o->series.time;
        o->is_in_banner = false;
    }
    life->is_certain |= start == LOG_START_CONFIRMED;
    life->last = o->series.time;
    life->written = o->written;
    o->logs.end = MAX(o->logs.end, o->series.time);
}

static void see_line(void *context, const struct lines *lines, const char *whole)
{
    struct output *o = context;
    struct problem problem;
    uint64_t time;
    (void)lines;
    const char *line = log_file_line(whole, o->room, &time);
    server_log_see(&o->autopsy->disk[o->node].log, line);
    problem_read(line, &problem);

    const bool begins_entry = problem.is_log || (*problem.message && !problem.level);
    const bool is_rounded = time < o->series.time && time + SECOND > o->series.time; /* by another logger */
    if (o->logs.file[o->logs.files - 1].has_times)
        o->series.time = time && !is_rounded && (problem.is_log || line != whole) ? time : o->series.time;
    else if (begins_entry)
        o->series.time += LINE_TIME;
    life_follow(o, line, &problem);

    const struct log_entry_origin origin = {.source = (uint32_t)o->logs.complaints.sources - 1,
                                            .at = {(uint32_t)o->logs.files - 1, ++o->line, o->series.time},
                                            .is_of_shutdown = log_series_is_stopping(&o->series)};
    log_entry_feed(&o->entry, &o->logs.complaints, line, &problem, origin);
}

/* False: it cannot be read. */
static bool file_read(struct output *o, const struct log_file *f)
{
    struct stat st;
    if (f->series != o->series.id) {
        o->series = (struct log_series){.id = f->series};
        o->lives = 0;
    }
    o->written = stat(f->path, &st) ? 0 : st.st_mtime;
    if (f->first)
        o->series.time = f->first;
    *ARRAY_ADD(o->logs.file, o->logs.files) =
        (struct node_log){say(o->autopsy, "%s", text_base_name(f->path)), o->node, f->first != 0};
    o->line = 0;
    bool is_cut = false;
    const bool good = log_file_read(f->path, see_line, o, &is_cut);
    const char *name = o->logs.file[o->logs.files - 1].name;
    if (good && is_cut && o->line)
        finding_add(o->autopsy, (struct finding){.kind = FINDING_UNREAD, .node = o->node, .file = name},
                    "%s of %s is too large, so DRD read only a part of it.", name, o->autopsy->disk[o->node].name);
    return good;
}

static bool node_read(struct output *o, const struct autopsy_input *logs, size_t count, struct drd_error *e)
{
    const struct disk *d = &o->autopsy->disk[o->node];
    struct log_files files = {0};
    for (size_t i = 0; i < count; i++) {
        if (!strcmp(logs[i].name, d->name))
            log_files_add(&files, logs[i].path);
    }
    const bool are_given = files.count;
    if (!are_given && d->home)
        log_files_find(&files, d->home, d->name);
    log_files_sort(&files);
    if (files.left_out)
        finding_add(o->autopsy, (struct finding){.kind = FINDING_UNREAD, .node = o->node},
                    "DRD did not read %zu of the log files of %s. Choose the files with --log.", files.left_out,
                    d->name);

    bool good = true;
    o->series = (struct log_series){0};
    o->lives = 0;
    for (const struct log_file *f = files.item; good && f < files.item + files.count; f++) {
        good = file_read(o, f) || !are_given || error_set_errno(e, DRD_EXIT_FATAL, "%s", f->path);
        log_entry_end(&o->entry, &o->logs.complaints);
    }
    log_files_fini(&files);
    return good;
}

/* Without a log, a directory of an unknown format counts only if a peer of that kind has files with the same names. */
static bool unread_check(struct autopsy *a, const struct node_logs *logs, const struct tree *t, struct drd_error *e)
{
    uint64_t useful = 0;
    for (size_t i = 0; i < logs->lives; i++)
        useful |= NODE(logs->life[i].node);
    const bool has_logs = useful;
    for (const struct tree_file *f = t->file; f + 1 < t->file + t->files; f++) {
        const uint64_t both = NODE(f->node) | NODE(f[1].node);
        useful |= f->node != f[1].node && text_is(f->family, f[1].family) ? both : 0;
    }
    EACH_NODE (i, a->unread) {
        const struct listing *l = &a->disk[i].listing;
        if (l->is_unreadable ? !has_logs : !(useful & NODE(i))) {
            *e = l->error;
            return false;
        }
    }
    return true;
}

static void unread_report(struct autopsy *a)
{
    uint64_t unknown = 0;
    EACH_NODE (i, a->unread) {
        const struct disk *d = &a->disk[i];
        if (d->listing.is_unreadable)
            finding_add(a, (struct finding){.kind = FINDING_UNREADABLE, .node = i},
                        "The Raft data of %s was not checked: %s.", d->name, d->listing.error.message);
        else if (a->peers)
            finding_add(a, (struct finding){.kind = FINDING_INCOMPLETE, .node = i}, "%s has no Raft data, unlike %s.",
                        d->name, say_nodes(a, a->peers));
        else
            unknown |= NODE(i);
    }
    if (unknown)
        finding_add(a, (struct finding){.kind = FINDING_UNCHECKED, .node = (size_t)__builtin_ctzll(unknown)},
                    "Raft's data was not checked: DRD found no format that it knows on %s. It only read the servers' "
                    "logs and compared the files.",
                    say_nodes(a, unknown));
}

/* The directory of a Raft group cannot be compared with that of a whole server. */
static uint64_t comparable_nodes(const struct autopsy *a)
{
    EACH_NODE (i, a->peers) {
        if (a->disk[i].format->groups)
            return a->peers;
    }
    return a->peers | a->unread;
}

/* The files of a healthy cluster differ in many harmless ways, so a known format is compared only after a problem. */
static bool logs_check(struct autopsy *a, struct node_logs *logs, struct drd_error *e)
{
    struct tree tree = {0};
    life_ends_find(&logs->complaints, logs->life);
    exits_take(a, logs);
    check_servers(a);
    check_lives(a, logs);
    check_survivor(a, logs);
    unread_report(a);
    if (a->unread || autopsy_has_problem(a))
        tree_read(&tree, a, comparable_nodes(a));

    const bool good = unread_check(a, logs, &tree, e);
    check_tree(a, &tree);
    said_report(a, logs);
    tree_fini(&tree);
    return good;
}

bool autopsy_read_logs(struct autopsy *a, const struct autopsy_input *logs, size_t count, struct drd_error *e)
{
    struct output *o = xcalloc(1, sizeof *o);
    bool good = true;
    o->autopsy = a;
    for (; good && o->node < a->disks; o->node++)
        good = node_read(o, logs, count, e);
    good = good && logs_check(a, &o->logs, e);
    map_fini(&o->logs.quoted);
    free(o->logs.life);
    complaints_fini(&o->logs.complaints);
    free(o->logs.file);
    free(o);
    return good;
}
