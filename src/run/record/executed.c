#include "record/executed.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/commit.h"
#include "store/file_cache.h"
#include "store/pack.h"
#include "trace/handed.h"
#include "util/text.h"
#include "util/unix_socket.h"

#define HELD_MOST 1000
#define TEMPORARY_MOST (64 << 20) /* bytes of a program that is kept although it is still there */

static bool is_held(const struct executed_list *l, const struct executed *one)
{
    for (size_t i = 0; i < l->count; i++)
        if (!strcmp(l->item[i].path, one->path) && !strcmp(l->item[i].build_id, one->build_id))
            return true;
    return false;
}

/* What program_hand_over (shim/handover.c) says: a byte that is the length of the build-id, the build-id, the path. */
static bool read_words(const uint8_t *words, size_t length, struct executed *out)
{
    size_t id = length ? words[0] : 0;
    if (length < 2 + id || id > SPOOL_BUILD_ID)
        return false;
    for (size_t i = 0; i < id; i++)
        snprintf(out->build_id + 2 * i, 3, "%02x", words[1 + i]);
    out->path = strndup((const char *)words + 1 + id, length - 1 - id);
    return out->path;
}

/* Takes the descriptor and the path. */
static void hold(struct executed_list *l, struct executed one)
{
    struct executed *item =
        l->count < HELD_MOST && !is_held(l, &one) ? realloc(l->item, (l->count + 1) * sizeof *item) : NULL;
    if (item) {
        l->item = item;
        item[l->count++] = one;
        return;
    }
    close(one.fd);
    free(one.path);
}

/* What recorded the run travels in another way: store/carried.h. */
static bool is_own(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash && (!strcmp(slash, "/libdrd_shim.so") || !strcmp(slash, "/drd_loader"));
}

/* Unless it is held already, or has changed since the run began: then this may be another build. */
static void hold_path(struct executed_list *l, const struct unpack *path, const struct unpack *id, uint64_t began,
                      bool is_optional)
{
    struct stat st;
    struct executed one = {.fd = -1, .is_optional = is_optional};
    if (!began || path->type != UNPACK_STR || !path->length || path->data[0] != '/' || id->length > SPOOL_BUILD_ID)
        return;
    for (size_t i = 0; i < id->length; i++)
        snprintf(one.build_id + 2 * i, 3, "%02x", id->data[i]);
    one.path = strndup((const char *)path->data, path->length);
    if (one.path && !is_own(one.path) && !is_held(l, &one))
        one.fd = open(one.path, O_RDONLY | O_CLOEXEC);
    bool is_good = one.fd >= 0 && !fstat(one.fd, &st) &&
                   (uint64_t)st.st_ctim.tv_sec * 1000000000u + (uint64_t)st.st_ctim.tv_nsec < began;
    if (is_good) {
        hold(l, one);
        return;
    }
    if (one.fd >= 0)
        close(one.fd);
    free(one.path);
}

/* Holds the libraries of a process. In a simulation, holds its program too. */
void executed_start(struct executed_list *l, const struct trace_event *start, uint64_t began, bool is_simulated)
{
    struct unpack all, one, path, id;
    if (!trace_map_find(start->field_bytes[0], "objects", &all) || all.type != UNPACK_ARRAY || !all.data)
        return;

    const uint8_t *end = all.data + all.length, *p = unpack_next(all.data, end, &all);
    for (uint32_t i = 0; i < all.count && p; i++) { /* [path, address, id]; the program comes first */
        p = unpack_next(p, end, &one);
        p = p ? unpack_next(p, end, &path) : NULL;
        p = p ? unpack_skip(p, end) : NULL;
        p = p ? unpack_next(p, end, &id) : NULL;
        if (!p || (!i && !trace_map_find(start->field_bytes[0], "program", &path)))
            continue;
        if (is_simulated || i > 0) /* a recorded program hands itself over */
            hold_path(l, &path, &id, began, is_simulated && id.length);
    }
}

static bool is_path_held(const struct executed_list *l, const struct trace_bytes *path)
{
    for (size_t i = 0; i < l->count; i++)
        if (path->data && strlen(l->item[i].path) == path->length && !memcmp(l->item[i].path, path->data, path->length))
            return true;
    return false;
}

void executed_image(struct executed_list *l, const struct trace_event *image, uint64_t began, bool is_simulated)
{
    const struct trace_bytes *name = &image->field_bytes[0], *build = &image->field_bytes[3];
    const struct unpack path = {.type = UNPACK_STR, .data = name->data, .length = (uint32_t)name->length};
    const struct unpack id = {.type = UNPACK_BIN, .data = build->data, .length = (uint32_t)build->length};
    const bool is_library = image->field[1] != 0;
    if (is_simulated && !is_library) /* A data file would need a digest, and a JDK has one of over 100 MB. */
        return;
    /* Only the first piece of a library has its build-id. A data file has none. */
    if (id.length || !is_path_held(l, name))
        hold_path(l, &path, &id, began, is_simulated && id.length);
}

bool executed_begin(struct executed_list *l, const struct spool *spool)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s" SPOOL_PROGRAMS, spool->dir);
    l->socket = unix_socket_bind(path, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK);
    return l->socket >= 0;
}

void executed_look(struct executed_list *l)
{
    uint8_t words[1 + SPOOL_BUILD_ID + PATH_MAX];
    union {
        struct cmsghdr head;
        char room[CMSG_SPACE(sizeof(int))];
    } control;
    ssize_t n;
    for (;;) {
        struct iovec part = {words, sizeof words};
        struct msghdr message = {
            .msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
        n = l->socket <= 0 ? -1 : recvmsg(l->socket, &message, MSG_CMSG_CLOEXEC);
        if (n < 0)
            return;
        if (n > 0 && words[0] == HANDED_FAULT && l->faults < EXECUTED_FAULTS)
            l->fault[l->faults++] = strndup((const char *)words + 1, (size_t)n - 1);
        const struct cmsghdr *head = CMSG_FIRSTHDR(&message);
        if (!head || head->cmsg_type != SCM_RIGHTS || head->cmsg_len != CMSG_LEN(sizeof(int)))
            continue;
        struct executed one = {.fd = -1};
        memcpy(&one.fd, CMSG_DATA(head), sizeof one.fd);
        if (read_words(words, (size_t)n, &one))
            hold(l, one);
        else
            close(one.fd);
    }
}

static bool is_still_there(const struct executed *one)
{
    struct stat held, there;
    return !fstat(one->fd, &held) && !stat(one->path, &there) && held.st_dev == there.st_dev &&
           held.st_ino == there.st_ino;
}

/* What a test has built there will be gone soon. */
static bool is_temporary(const struct executed *one)
{
    static const char *const directory[] = {"/tmp/", "/var/tmp/", "/dev/shm/", NULL};
    struct stat st;
    if (fstat(one->fd, &st) || st.st_size > TEMPORARY_MOST)
        return false;
    return text_starts_any(one->path, directory);
}

/* Has an earlier build stood at this path? */
static bool is_taken(const struct executed_list *l, size_t item)
{
    for (size_t i = 0; i < item; i++)
        if (!strcmp(l->item[i].path, l->item[item].path))
            return true;
    return false;
}

/* False: the file contains a secret. */
static bool keep_in_run(struct executed_list *l, size_t i, struct store *s)
{
    uint64_t stored;
    char path[PATH_MAX];
    struct drd_error ignored; /* one that cannot be packed is missed by the replay, not by the run */
    snprintf(path, sizeof path, "%s", l->item[i].path);
    if (is_taken(l, i))
        pack_second_path(l->item[i].path, l->item[i].build_id, path, sizeof path);
    pack_add(s, path, l->item[i].fd, l->item[i].build_id, &stored, &ignored);
    return !pack_is_withheld(s, l->item[i].fd);
}

/* A file without a build-id is known by a digest of its contents. */
static bool key_note(const struct executed *one, struct store *s, char key[FILE_CACHE_KEY])
{
    struct drd_error ignored;
    return file_cache_key(one->fd, one->build_id, key) &&
           (*one->build_id || file_cache_note(s, one->path, key, &ignored));
}

/* What ld.so maps while it works: its length has a part in where the libraries lie. */
static void hold_linker_cache(struct executed_list *l)
{
    struct executed cache = {.fd = open("/etc/ld.so.cache", O_RDONLY | O_CLOEXEC), .path = strdup("/etc/ld.so.cache")};
    if (cache.fd >= 0 && cache.path)
        hold(l, cache);
    else
        free(cache.path);
}

static bool faults_keep(const struct executed_list *l, struct store *s, struct drd_error *e)
{
    for (size_t i = 0; i < l->faults; i++) {
        char name[32];
        char *rest = NULL;
        if (!l->fault[i])
            continue;
        snprintf(name, sizeof name, HANDED_FAULT_FACT, (unsigned)strtoul(l->fault[i], &rest, 10));
        if (!store_fact_set(s, name, rest + (*rest == ' '), e))
            return false;
    }
    return true;
}

bool executed_keep(struct executed_list *l, struct store *s, struct drd_error *e)
{
    bool any = false;
    if (!faults_keep(l, s, e))
        return false;
    bool has_required = false;
    for (size_t i = 0; i < l->count; i++)
        has_required |= !l->item[i].is_optional;
    if (has_required)
        hold_linker_cache(l);
    for (size_t i = 0; i < l->count; i++) {
        const struct executed *one = &l->item[i];
        if (one->is_optional)
            file_cache_put(one->build_id, one->fd);
        if (one->is_optional || !pack_path_good(one->path))
            continue;
        /* A file that is still there stays until `make` or a package upgrade replaces it. */
        char key[FILE_CACHE_KEY];
        bool has_key = key_note(one, s, key);
        if (is_still_there(one) && ((has_key && file_cache_put(key, one->fd)) || !is_temporary(one)))
            continue;
        if (!any && !pack_tables(s, e))
            return false;
        any = true;
        if (!keep_in_run(l, i, s) && has_key)
            file_cache_put(key, one->fd);
    }
    return true;
}

bool executed_withhold(const struct executed_list *l, struct store *s, struct drd_error *e)
{
    for (const struct executed *one = l->item; one < l->item + l->count; one++) {
        if (commit_may_build(one->path) && !pack_withhold_secret(s, one->path, one->fd, e))
            return false;
    }
    return true;
}

void executed_join(struct executed_list *l, struct executed_list *more)
{
    for (size_t i = 0; i < more->count; i++)
        hold(l, more->item[i]);
    more->count = 0;
}

void executed_fini(struct executed_list *l)
{
    while (l->faults)
        free(l->fault[--l->faults]);
    for (size_t i = 0; i < l->count; i++) {
        close(l->item[i].fd);
        free(l->item[i].path);
    }
    free(l->item);
    if (l->socket > 0)
        close(l->socket);
    *l = (struct executed_list){.socket = -1};
}
