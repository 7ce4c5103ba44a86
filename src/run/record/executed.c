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
#include "store/started_file.h"
#include "trace/handed.h"
#include "util/digits.h"
#include "util/monotonic.h"
#include "util/text.h"
#include "util/unix_socket.h"

#define HELD_MOST 1000
#define TEMPORARY_MOST (64 << 20) /* bytes of a program that is kept although it is still there */

static bool is_held(const struct executed_list *l, const struct executed *one)
{
    for (const struct executed *held = l->item; held < l->item + l->count; held++) {
        const bool is_alike = held->is_stamped == one->is_stamped && (!one->is_stamped || held->stamp == one->stamp);
        if (is_alike && !strcmp(held->path, one->path) && !strcmp(held->build_id, one->build_id))
            return true;
    }
    return false;
}

/* What hand_over (shim/handover.c) says: a byte with the length of the build-id, the build-id, the stamp, the path. */
static bool read_words(const uint8_t *words, size_t length, struct executed *out)
{
    const size_t id = length ? words[0] : 0;
    const size_t path = 1 + id + sizeof out->stamp;
    if (length <= path || id > SPOOL_BUILD_ID)
        return false;
    hex_write(words + 1, id, out->build_id);
    memcpy(&out->stamp, words + 1 + id, sizeof out->stamp);
    out->is_stamped = !id;
    out->path = strndup((const char *)words + path, length - path);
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
    return text_ends(path, "/libdrd_shim.so") || text_ends(path, "/drd_loader");
}

/* Unless it is held already, or has changed since the run began: then this may be another build. */
static void hold_path(struct executed_list *l, const struct started_file *file, uint64_t began, bool is_simulated)
{
    struct stat st;
    struct executed one = {
        .fd = -1, .stamp = file->stamp, .is_stamped = file->stamp != 0, .is_optional = is_simulated && *file->build_id};
    if (!began || *file->path != '/')
        return;
    text_copy(file->build_id, one.build_id, sizeof one.build_id);
    one.path = strdup(file->path);
    if (one.path && !is_own(one.path) && !is_held(l, &one))
        one.fd = open(one.path, O_RDONLY | O_CLOEXEC);
    bool is_good = one.fd >= 0 && !fstat(one.fd, &st) && timespec_ns(st.st_ctim) < began;
    if (is_good) {
        one.stamp = one.stamp ?: handed_stamp(&st);
        hold(l, one);
        return;
    }
    if (one.fd >= 0)
        close(one.fd);
    free(one.path);
}

/* Holds the libraries of a process. In a simulation, holds its program too: a recorded program hands itself over. */
void executed_start(struct executed_list *l, const struct trace_event *start, uint64_t began, bool is_simulated)
{
    struct started_file file;
    for (size_t i = is_simulated ? 0 : 1; started_file_read(start, i, &file); i++)
        hold_path(l, &file, began, is_simulated);
}

static bool is_path_held(const struct executed_list *l, const char *path)
{
    for (size_t i = 0; i < l->count; i++)
        if (!strcmp(l->item[i].path, path))
            return true;
    return false;
}

void executed_image(struct executed_list *l, const struct trace_event *image, uint64_t began, bool is_simulated)
{
    const struct trace_bytes *name = &image->field_bytes[0], *id = &image->field_bytes[3];
    const bool is_library = image->field[1] != 0;
    if (is_simulated && !is_library) /* A data file would need a digest, and a JDK has one of over 100 MB. */
        return;
    struct started_file file = {0};
    if (!name->data || name->length >= sizeof file.path || id->length > SPOOL_BUILD_ID)
        return;
    memcpy(file.path, name->data, name->length);
    hex_write(id->data, id->length, file.build_id);
    if (image->fields > TRACE_IMAGE_FIELDS)
        file.stamp = (uint64_t)image->field[TRACE_IMAGE_FIELDS];
    /* Only the first piece of a library has its build-id or its stamp. A data file has neither. */
    if (id->length || file.stamp || !is_path_held(l, file.path))
        hold_path(l, &file, began, is_simulated);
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
    uint8_t words[1 + SPOOL_BUILD_ID + sizeof(uint64_t) + PATH_MAX];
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

/* `cp` writes another build into the very file that is held. */
static bool is_overwritten(const struct executed *one)
{
    struct stat st;
    return one->stamp && !fstat(one->fd, &st) && handed_stamp(&st) != one->stamp;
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
static bool keep_in_run(struct executed_list *l, size_t i, const char *key, struct store *s)
{
    uint64_t stored;
    char path[PATH_MAX];
    struct drd_error ignored; /* one that cannot be packed is missed by the replay, not by the run */
    snprintf(path, sizeof path, "%s", l->item[i].path);
    if (is_taken(l, i))
        pack_second_path(l->item[i].path, key, path, sizeof path);
    pack_add(s, path, l->item[i].fd, l->item[i].build_id, &stored, &ignored);
    return !pack_is_withheld(s, l->item[i].fd);
}

/* A file without a build-id is known by a digest of its contents. */
static bool key_note(const struct executed *one, struct store *s, char key[FILE_CACHE_KEY])
{
    struct drd_error ignored;
    return file_cache_key(one->fd, one->build_id, key) &&
           (*one->build_id || file_cache_note(s, one->path, one->is_stamped ? one->stamp : 0, key, &ignored));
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
        if (is_overwritten(one))
            continue;
        if (one->is_optional)
            file_cache_put(one->build_id, one->fd);
        if (one->is_optional || !pack_path_good(one->path))
            continue;
        /* A file that is still there stays until `make` or a package upgrade replaces it. */
        char key[FILE_CACHE_KEY] = "none";
        bool has_key = key_note(one, s, key);
        if (is_still_there(one) && ((has_key && file_cache_put(key, one->fd)) || !is_temporary(one)))
            continue;
        if (!any && !pack_tables(s, e))
            return false;
        any = true;
        if (!keep_in_run(l, i, key, s) && has_key)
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
