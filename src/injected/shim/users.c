/* A program that root starts as another user has to open the spool, which is root's alone. So that user is let in
 * while the process still may say so: by the call that makes it another one's. acl(5), setresuid(2); how the list is
 * written: linux/posix_acl_xattr.h. */
#include "shim/shim.h"

#define ACCESS_LIST "system.posix_acl_access"
#define VERSION 2
#define ENTRIES_MOST 64
#define NO_ID UINT32_MAX
enum tag { OWNER = 0x01, USER = 0x02, GROUP = 0x04, MASK = 0x10, OTHER = 0x20 };

struct access_list {
    uint32_t version;
    struct entry {
        uint16_t tag, rights;
        uint32_t id;
    } entry[ENTRIES_MOST];
};

/* Users stand behind the owner, in ascending order. */
static void admit(const char *path, uint32_t user, uint16_t rights)
{
    struct access_list now, next = {.version = VERSION};
    const struct entry added = {USER, rights, user};
    long size = RAW(SYS_getxattr, path, ACCESS_LIST, &now, sizeof now);
    unsigned count = size < 4 ? 0 : (unsigned)(size - 4) / sizeof *now.entry, n = 0;
    bool is_in = false;
    next.entry[n++] = (struct entry){OWNER, rights, NO_ID};
    for (unsigned i = 0; i < count; i++) {
        const struct entry *e = &now.entry[i];
        if (e->tag != USER)
            continue;
        if (e->id == user || n + 5 > ENTRIES_MOST)
            return;
        if (e->id > user && !is_in) {
            next.entry[n++] = added;
            is_in = true;
        }
        next.entry[n++] = *e;
    }
    if (!is_in)
        next.entry[n++] = added;
    next.entry[n++] = (struct entry){GROUP, 0, NO_ID};
    next.entry[n++] = (struct entry){MASK, rights, NO_ID};
    next.entry[n++] = (struct entry){OTHER, 0, NO_ID};
    RAW(SYS_setxattr, path, ACCESS_LIST, &next, 4 + n * sizeof *next.entry, 0);
}

static void admit_to(const char *path, uint32_t user, uint16_t rights)
{
    long before = reach_enter(&path);
    admit(path, user, rights);
    reach_leave(before);
}

void user_admit(const struct call *call)
{
    uint32_t user = (uint32_t)call->arg[call->nr != SYS_setuid]; /* the effective one */
    const char *directory = environment_kept(SPOOL_ENV_DIR), *control = environment_kept(SPOOL_ENV_CONTROL);
    char run[600], *end = run + sizeof run, programs[600], *programs_end = programs + sizeof programs;
    if (!user || user == NO_ID || !directory || simulated || stream.unkept || RAW(SYS_geteuid))
        return;
    text_append(text_append(run, end, directory), end, "/run");
    text_append(text_append(programs, programs_end, directory), programs_end, SPOOL_PROGRAMS);
    while (__atomic_exchange_n(&stream.run->node_lock, 1, __ATOMIC_ACQUIRE)) /* others may let others in */
        RAW(SYS_sched_yield);
    admit_to(run, user, 6);
    admit_to(programs, user, 6);
    if (control)
        admit_to(control, user, 6);
    admit_to(directory, user, 7);
    __atomic_store_n(&stream.run->node_lock, 0, __ATOMIC_RELEASE);
}
