#include "store/origin.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "store/internal.h"

#define ORIGIN_FACT "origin"
#define ORIGIN_ATTRIBUTE "user.drd.origin"
#define ORIGIN_TEXT 96

static bool identity_of(int fd, char out[ORIGIN_TEXT])
{
    struct statx st;
    if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &st))
        return false;
    if (!(st.stx_mask & STATX_BTIME))
        st.stx_btime = (struct statx_timestamp){0};

    snprintf(out, ORIGIN_TEXT, "%llu %lld.%09u", (unsigned long long)st.stx_ino, (long long)st.stx_btime.tv_sec,
             st.stx_btime.tv_nsec);
    return true;
}

bool origin_note(struct store *s, struct drd_error *e)
{
    char identity[ORIGIN_TEXT];
    return !identity_of(s->lock_fd, identity) || store_fact_set(s, ORIGIN_FACT, identity, e);
}

bool origin_is_file(struct store *s, int fd)
{
    char identity[ORIGIN_TEXT];
    char noted[ORIGIN_TEXT];
    return identity_of(fd, identity) && store_fact(s, ORIGIN_FACT, noted, sizeof noted) && !strcmp(identity, noted);
}

bool origin_is_local(struct store *s)
{
    return origin_is_file(s, s->lock_fd);
}

bool origin_inherit(struct store *s, struct store *parent, struct drd_error *e)
{
    return (parent && !origin_is_local(parent)) || origin_note(s, e);
}

bool origin_set(const char *path, bool is_local)
{
    struct store *s = store_open(path, STORE_WRITE, NULL);
    const bool is_set = s && (is_local ? origin_note(s, NULL) : store_fact_set(s, ORIGIN_FACT, "", NULL));
    store_close(s);
    return is_set;
}

/* Writing a download over the file keeps its inode and attributes, so the time of the last write counts too. */
static bool text_identity_of(const char *path, char out[2 * ORIGIN_TEXT])
{
    struct stat st;
    const int fd = open(path, O_PATH | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_known = !fstat(fd, &st) && identity_of(fd, out);
    if (is_known)
        snprintf(out + strlen(out), ORIGIN_TEXT, " %lld.%09ld", (long long)st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
    close(fd);
    return is_known;
}

void origin_text_note(const char *path)
{
    char identity[2 * ORIGIN_TEXT];
    if (text_identity_of(path, identity))
        setxattr(path, ORIGIN_ATTRIBUTE, identity, strlen(identity), 0);
}

bool origin_text_is_local(const char *path)
{
    char identity[2 * ORIGIN_TEXT];
    char noted[2 * ORIGIN_TEXT] = "";
    return text_identity_of(path, identity) && getxattr(path, ORIGIN_ATTRIBUTE, noted, sizeof noted - 1) > 0 &&
           !strcmp(identity, noted);
}
