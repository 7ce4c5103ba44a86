/* The permissions of files, for the plan setting `permissions`: path_resolution(7). Without it, processes run as root.
 */
#include "simulate/tree_internal.h"

#include <errno.h>
#include <unistd.h>

#include "util/text.h"

static bool is_below(const char *path, const char *directory)
{
    return text_is(path, directory) || text_is_below(path, directory);
}

/* An ordinary user would not own these. Containers keep projects in /usr/src. */
static bool is_of_system(const char *path)
{
    static const char *const system[] = {"/bin", "/boot", "/etc", "/lib", "/lib64", "/sbin", "/usr"};
    char here[PATH_MAX];
    for (size_t i = 0; i < sizeof system / sizeof *system; i++) {
        if (is_below(path, system[i]))
            return !getcwd(here, sizeof here) || !is_below(path, here);
    }
    return false;
}

void permissions_own(const struct machine *m, struct inode *i, const struct stat *real)
{
    /* Root stands in for the ordinary user whose plan it repeats. */
    if (m->user && !geteuid()) {
        i->owner = i->group = is_of_system(i->host) ? 0 : m->user;
        return;
    }

    /* The simulated user stands for the real one, and for nobody else. */
    const bool is_own = real->st_uid == geteuid();
    const bool is_own_group = real->st_gid == getegid() || (m->user && group_member(real->st_gid));
    i->owner = is_own ? m->user : real->st_uid;
    i->group = is_own_group ? m->user : real->st_gid;
    if (m->user && !is_own && i->owner == m->user)
        i->owner = 0;
    if (m->user && !is_own_group && i->group == m->user)
        i->group = 0;
}

void permissions_begin(struct machine *m)
{
    const struct plan_step *setting = m->options.follow ? NULL : plan_find(m->options.plan, PLAN_PERMISSIONS);
    if (!setting)
        return;
    m->user = setting->value ? (uint32_t)setting->value : PLAN_USER_USUAL;
    entry_get(m, entry_get(m, m->tree, "dev"), "shm")->mode |= S_ISVTX | 0777;
}

/* An ordinary user should learn why a test that expects this error fails only in the simulator. */
static void override_warn(struct machine *m)
{
    if (m->has_warned_of_root || m->options.follow || !m->options.warn || !geteuid())
        return;
    m->has_warned_of_root = true;
    m->options.warn("a process used a file against its permissions; `permissions` in a plan enforces them");
}

long permissions_check(struct machine *m, const struct inode *i, int wanted)
{
    const int shift = !m->user || i->owner == m->user ? 6 : i->group == m->user ? 3 : 0;
    if (((int)(i->mode >> shift) & wanted) == wanted)
        return 0;
    if (m->user)
        return -EACCES;
    override_warn(m);
    return 0;
}

long permissions_check_owner(const struct machine *m, const struct inode *i)
{
    return !m->user || i->owner == m->user ? 0 : -EPERM;
}

long permissions_check_name(struct machine *m, const struct walk *w)
{
    if (w->directory->proc) /* Not even root changes the names there. */
        return w->found ? -EPERM : -ENOENT;
    const long error = permissions_check(m, w->directory, W_OK | X_OK);
    const bool is_sticky = w->found && w->directory->mode & S_ISVTX && permissions_check_owner(m, w->directory);
    return error || !is_sticky ? error : permissions_check_owner(m, w->found);
}
