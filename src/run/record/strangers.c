#include "record/strangers.h"

#include <ctype.h>
#include <dirent.h>
#include <elf.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "record/identity.h"
#include "record/launch.h"
#include "util/file.h"
#include "util/monotonic.h"
#include "util/text.h"

#define LOOK_EVERY 20000000ull    /* ns */
#define REPORT_TIME 1000000000ull /* in which a program that can be recorded has reported */
#define ENVIRONMENT_MOST (256 << 10)

void strangers_fini(struct strangers *s)
{
    free(s->item);
    *s = (struct strangers){.item = NULL};
}

static bool is_known(const struct strangers *s, pid_t pid)
{
    for (size_t i = 0; i < s->count; i++)
        if (s->item[i].pid == pid)
            return true;
    return false;
}

static void add(struct strangers *s, struct stranger one)
{
    struct stranger *item = is_known(s, one.pid) ? NULL : realloc(s->item, (s->count + 1) * sizeof *item);
    if (!item)
        return;
    s->item = item;
    item[s->count++] = one;
}

static bool program_of(pid_t pid, struct stat *program)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/exe", (int)pid);
    return stat(path, program) == 0;
}

void strangers_watch(struct strangers *s, pid_t pid)
{
    struct stat program = {.st_ino = 0};
    program_of(pid, &program);
    uint64_t began = identity_began(pid);
    if (began)
        add(s, (struct stranger){.pid = pid, .began = began, .device = program.st_dev, .inode = program.st_ino});
}

/* ---- what is it? ---- */

/* The value of a variable that the process began with; NULL: it has none, or may not be looked at. Free it. */
static char *environment_of(pid_t pid, const char *name)
{
    char path[64], *found = NULL;
    size_t length = strlen(name);
    snprintf(path, sizeof path, "/proc/%d/environ", (int)pid);
    char *text = malloc(ENVIRONMENT_MOST + 1);
    size_t size = text ? file_head_read(path, text, ENVIRONMENT_MOST + 1) : 0;
    for (const char *at = text; at && at < text + size && !found; at += strlen(at) + 1)
        if (!strncmp(at, name, length) && at[length] == '=')
            found = strdup(at + length + 1);
    free(text);
    return found;
}

static bool same_link(pid_t pid, const char *name)
{
    char path[64];
    struct stat here, there;
    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    bool can_tell = !stat(path, &there);
    snprintf(path, sizeof path, "/proc/self/%s", name);
    return !can_tell || stat(path, &here) || here.st_ino == there.st_ino;
}

static bool is_wanted(const struct spool *spool, const char *program, const char *node)
{
    char only[sizeof spool->run->only + 1], *rest = only, *pattern;
    snprintf(only, sizeof only, "%.*s", (int)sizeof spool->run->only, spool->run->only);
    if (!*only)
        return true;
    while ((pattern = strsep(&rest, "\n")))
        if (!fnmatch(pattern, program, 0) || (node && !fnmatch(pattern, node, 0)))
            return true;
    return false;
}

/* What the spool says of a process; SPOOL_FREE: nothing. */
static enum spool_state state_of(const struct spool *spool, pid_t pid)
{
    bool is_here = same_link(pid, "ns/pid");
    for (uint32_t i = spool_count(spool); i-- > 1;) {
        const struct spool_process *slot = spool_slot(spool, i);
        enum spool_state state = spool_state(spool, i);
        bool is_past = state == SPOOL_FREE || state == SPOOL_EXECED || state == SPOOL_ENDED;
        if (!is_past && (slot->pid == (uint32_t)pid || !is_here) && identity_find(slot) == pid)
            return state;
    }
    return SPOOL_FREE;
}

/* Why a program that could be recorded has not reported. */
static enum spool_reason reason_for_silence(pid_t pid)
{
    char path[64];
    struct stat owner;
    snprintf(path, sizeof path, "/proc/%d", (int)pid);
    if (identity_is_traced(pid))
        return SPOOL_REASON_TRACED;
    if (!stat(path, &owner) && owner.st_uid != geteuid())
        return SPOOL_REASON_USER;
    if (!same_link(pid, "ns/mnt") || !same_link(pid, "root"))
        return SPOOL_REASON_NAMESPACE;
    return SPOOL_REASON_PARENT;
}

/* Only ld.so can bring a program back into the recording, by LD_PRELOAD. During execve(2) the vector is still empty. */
static bool is_static(pid_t pid)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/auxv", (int)pid);
    FILE *f = fopen(path, "re");
    if (!f)
        return false;

    bool found = false;
    Elf64_auxv_t entry;
    while (!found && fread(&entry, sizeof entry, 1, f) == 1)
        found = entry.a_type == AT_BASE && !entry.a_un.a_val;
    fclose(f);
    return found;
}

/* A program that was not looked at yet. False: it may still report. */
static bool judge(struct stranger *one, const struct spool *spool, struct missing_list *missing)
{
    char link[64], path[PATH_MAX];
    snprintf(link, sizeof link, "/proc/%d/exe", (int)one->pid);
    if (!file_link_read(link, path, sizeof path))
        return true;
    const char *program = text_base_name(path);
    enum spool_reason reason = launch_refuses(link);
    enum spool_state state = state_of(spool, one->pid);
    if (state == SPOOL_EXPECTED || state == SPOOL_UNRECORDED) /* whoever executed it has told of it */
        return true;
    if (state != SPOOL_FREE)
        return one->is_recorded = true;
    if (!one->silent_since)
        one->silent_since = monotonic_ns();
    bool may_report = !reason && !is_static(one->pid);
    if (may_report && monotonic_ns() - one->silent_since < REPORT_TIME)
        return false;
    char *node = environment_of(one->pid, SPOOL_ENV_NODE);
    if (is_wanted(spool, program, node))
        missing_add(missing, program, node ? node : "", reason ? reason : reason_for_silence(one->pid));
    free(node);
    return true;
}

/* ---- looking ---- */

static void look_at_children(struct strangers *s, const struct stranger *parent)
{
    char path[64];
    const struct stranger from = *parent; /* `add` moves the list */
    snprintf(path, sizeof path, "/proc/%d/task", (int)from.pid);
    DIR *threads = opendir(path);
    struct dirent *thread;
    while (threads && (thread = readdir(threads))) {
        char children[400];
        int pid;
        if (!isdigit((unsigned char)thread->d_name[0]))
            continue;
        snprintf(children, sizeof children, "%s/%s/children", path, thread->d_name);
        FILE *f = fopen(children, "re");
        /* a child that was just forked runs its parent's program, which has been named */
        while (f && fscanf(f, "%d", &pid) == 1)
            add(s, (struct stranger){
                       .pid = pid, .began = identity_began(pid), .device = from.device, .inode = from.inode});
        if (f)
            fclose(f);
    }
    if (threads)
        closedir(threads);
}

/* Whoever is left of a program that has ended has its environment. */
static void look_for_orphans(struct strangers *s, const struct spool *spool)
{
    DIR *processes = opendir("/proc");
    struct dirent *entry;
    while (processes && (entry = readdir(processes))) {
        pid_t pid = atoi(entry->d_name);
        char *dir = pid > 0 && pid != getpid() && !is_known(s, pid) ? environment_of(pid, SPOOL_ENV_DIR) : NULL;
        if (dir && !strcmp(dir, spool->dir))
            add(s, (struct stranger){.pid = pid, .began = identity_began(pid)});
        free(dir);
    }
    if (processes)
        closedir(processes);
    s->has_orphans = false;
}

static bool is_over(const struct stranger *one)
{
    return !one->began || identity_began(one->pid) != one->began;
}

void strangers_look(struct strangers *s, const struct spool *spool, struct missing_list *missing, bool at_once)
{
    uint64_t time = monotonic_ns();
    if ((!s->count && !s->has_orphans) || (!at_once && time < s->next_look))
        return;
    if (s->has_orphans)
        look_for_orphans(s, spool);
    for (size_t i = 0; i < s->count; i++) {
        struct stat program;
        struct stranger *one = &s->item[i];
        if (is_over(one)) {
            s->has_orphans |= !one->is_recorded;
            s->item[i--] = s->item[--s->count];
            continue;
        }
        if (one->is_recorded || !program_of(one->pid, &program))
            continue;
        bool is_new = program.st_dev != one->device || program.st_ino != one->inode;
        if (is_new && judge(one, spool, missing)) {
            one->device = program.st_dev;
            one->inode = program.st_ino;
            one->silent_since = 0;
        }
        if (!one->is_recorded)
            look_at_children(s, one);
    }
    s->next_look = monotonic_ns() + LOOK_EVERY + 10 * (monotonic_ns() - time); /* at most a tenth of a processor */
}
