#include "record/schedule.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <uv.h>

#include "util/word.h"

struct schedule_server {
    struct schedule *shared;
    bool (*list_lines)(const char *path, bool has_paths, int output);
    bool (*find_sites)(const char *path, struct inside_sites *out);
    bool (*find_settings)(const char *path, struct lowering *out);
    const char *spool;
    uv_thread_t thread;
    bool has_paths;
    bool ends;
};

static void sites_write(const struct schedule_server *s, const char *program, uint32_t number)
{
    struct inside_sites sites;
    char path[PATH_MAX];
    if (!s->find_sites || !s->shared->inside.is_wanted || !s->find_sites(program, &sites))
        return;

    snprintf(path, sizeof path, "%s" INSIDE_SITES_FILE "%u", s->spool, number);
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return;
    if (write(fd, &sites, sizeof sites) != sizeof sites)
        unlink(path);
    close(fd);
}

static void settings_share(const struct schedule_server *s, const char *program, uint32_t number)
{
    struct lowering found;
    const uint32_t count = s->shared->lowerings;
    if (!s->find_settings || count >= LOWERING_PROGRAMS || !s->find_settings(program, &found))
        return;
    found.object = number;
    s->shared->lowering[count] = found;
    s->shared->lowerings++;
}

static void object_answer(const struct schedule_server *s, uint32_t number)
{
    struct schedule_object *o = &s->shared->object[number];
    char program[sizeof o->path];
    char path[PATH_MAX];
    snprintf(program, sizeof program, "%.*s", (int)sizeof program - 1, o->path);
    snprintf(path, sizeof path, "%s" SCHEDULE_LINES "%u", s->spool, number);

    const int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    struct schedule_lines head = {0};
    if (fd >= 0 && !s->list_lines(program, s->has_paths, fd))
        unlink(path);
    else if (fd >= 0 && pread(fd, &head, sizeof head, 0) == sizeof head)
        s->shared->has_project_lines |= head.project_points != 0;
    if (fd >= 0)
        close(fd);
    sites_write(s, program, number);
    if (head.is_go)
        settings_share(s, program, number);
    __atomic_store_n(&o->is_answered, 1, __ATOMIC_RELEASE);
    syscall(SYS_futex, &o->is_answered, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

static void serve(void *context)
{
    struct schedule_server *s = context;
    for (;;) {
        const uint32_t requests = __atomic_load_n(&s->shared->requests, __ATOMIC_SEQ_CST);
        if (__atomic_load_n(&s->ends, __ATOMIC_SEQ_CST))
            return;
        for (uint32_t i = 0; i < s->shared->objects && i < SCHEDULE_OBJECTS; i++) {
            const struct schedule_object *o = &s->shared->object[i];
            if (__atomic_load_n(&o->is_named, __ATOMIC_ACQUIRE) && !o->is_answered)
                object_answer(s, i);
        }
        word_wait(&s->shared->requests, requests, NULL);
    }
}

static struct schedule *shared_create(const char *spool)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s" SCHEDULE_FILE, spool);
    const int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return NULL;
    void *shared = MAP_FAILED;
    if (!posix_fallocate(fd, 0, sizeof(struct schedule)))
        shared = mmap(NULL, sizeof(struct schedule), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    return shared == MAP_FAILED ? NULL : shared;
}

static void shared_fill(struct schedule *shared, const struct schedule_options *options)
{
    shared->kind = options->kind;
    shared->seed = options->seed;
    shared->has_all_lines = options->has_all_lines;
    shared->has_delays = options->has_delays;
    shared->has_timed_loops = options->has_timed_loops;
    shared->delay_seed = options->delay_seed;
    shared->lowers = options->find_settings != NULL;
    if (options->visit_log)
        snprintf(shared->visit_log, sizeof shared->visit_log, "%s", options->visit_log);
    shared->inside = (struct inside_shared){
        .is_wanted = options->has_inside, .has_seed = options->has_inside_seed, .seed = options->inside_seed};
    for (; shared->listed < options->holds; shared->listed++)
        shared->hold[shared->listed] = options->hold[shared->listed];
    for (; shared->sleeps < options->sleeps; shared->sleeps++)
        shared->sleep[shared->sleeps] = options->sleep[shared->sleeps];
}

struct schedule_server *schedule_server_create(const struct schedule_options *options, const char *spool,
                                               struct drd_error *e)
{
    if (options->holds > SCHEDULE_LISTED) {
        error_set(e, DRD_EXIT_USAGE, "a plan may list at most %d holds", SCHEDULE_LISTED);
        return NULL;
    }
    if (options->sleeps > SCHEDULE_SLEEPS) {
        error_set(e, DRD_EXIT_USAGE, "a plan may list at most %d sleeps", SCHEDULE_SLEEPS);
        return NULL;
    }
    struct schedule_server *s = calloc(1, sizeof *s);
    struct schedule *shared = s ? shared_create(spool) : NULL;
    if (shared) {
        *s = (struct schedule_server){.shared = shared,
                                      .list_lines = options->list_lines,
                                      .find_sites = options->find_sites,
                                      .find_settings = options->find_settings,
                                      .spool = spool,
                                      .has_paths = options->has_paths};
        shared_fill(shared, options);
        if (!uv_thread_create(&s->thread, serve, s))
            return s;
        munmap(shared, sizeof *shared);
    }
    free(s);
    error_set_errno(e, DRD_EXIT_CANNOT, "cannot set up holds in %s", spool);
    return NULL;
}

void schedule_server_destroy(struct schedule_server *s)
{
    if (!s)
        return;
    __atomic_store_n(&s->ends, true, __ATOMIC_SEQ_CST);
    __atomic_fetch_add(&s->shared->requests, 1, __ATOMIC_SEQ_CST);
    word_wake(&s->shared->requests);
    uv_thread_join(&s->thread);
    munmap(s->shared, sizeof *s->shared);
    free(s);
}
