/* A run does not replay without the programs that ran in it, and some are deleted while they run: each process hands
 * the recorder a descriptor of its own. The kernel keeps that open from here on, whatever happens to the file, the
 * process or the recorder's turn: unix(7), SCM_RIGHTS. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/vfs.h>

#include "shim/door.h"
#include "trace/handed.h"

static long connect_to(long fd, const char *path)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    long directory = -1;
    if (strlen(path) < sizeof to.sun_path) {
        text_copy(to.sun_path, sizeof to.sun_path, path);
    } else { /* too long for an address */
        char *end = to.sun_path + sizeof to.sun_path;
        directory = RAW(SYS_open, environment_kept(SPOOL_ENV_DIR), O_PATH | O_CLOEXEC, 0);
        text_append(text_append_int(text_append(to.sun_path, end, "/proc/self/fd/"), end, directory), end,
                    SPOOL_PROGRAMS);
    }
    const long error = RAW(SYS_connect, fd, &to, sizeof to);
    if (directory >= 0)
        RAW(SYS_close, directory);
    return error;
}

static long recorder_open(void)
{
    const struct timeval patience = {1, 0}; /* a recorder that hangs holds nobody up */
    char path[600], *end = path + sizeof path;
    text_append(text_append(path, end, environment_kept(SPOOL_ENV_DIR)), end, SPOOL_PROGRAMS);
    long fd = RAW(SYS_socket, AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return fd;
    RAW(SYS_setsockopt, fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    const char *name = path;
    const long before = reach_enter(&name);
    const long error = connect_to(fd, name);
    reach_leave(before);
    if (error)
        RAW(SYS_close, fd);
    return error ? error : fd;
}

/* Most programs of a run start many times. Without a build-id, the stamp tells the builds at one path apart. */
static uint64_t *place_of(const char *path, const uint8_t *build_id, size_t length, uint64_t stamp, uint64_t *key)
{
    uint64_t hash = 0xcbf29ce484222325u ^ (length ? 0 : stamp); /* FNV-1a */
    for (const char *c = path; *c; c++)
        hash = (hash ^ (uint8_t)*c) * 0x100000001b3u;
    for (size_t i = 0; i < length; i++)
        hash = (hash ^ build_id[i]) * 0x100000001b3u;
    *key = hash | 1;
    return stream.run ? &stream.run->handed[(hash >> 32) % SPOOL_HANDED] : NULL;
}

static bool hand_over(int fd, const char *path, const uint8_t *build_id, size_t length)
{
    struct stat file;
    uint64_t stamp = RAW(SYS_fstat, fd, &file) ? 0 : handed_stamp(&file);
    union {
        struct cmsghdr head;
        char room[CMSG_SPACE(sizeof(int))];
    } control = {.head = {.cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS}};
    uint8_t id_length = (uint8_t)(length < SPOOL_BUILD_ID ? length : SPOOL_BUILD_ID);
    struct iovec words[4] = {{&id_length, 1},
                             {(void *)(uintptr_t)build_id, id_length},
                             {&stamp, sizeof stamp},
                             {(void *)(uintptr_t)path, strlen(path)}};
    const struct msghdr message = {
        .msg_iov = words, .msg_iovlen = 4, .msg_control = &control, .msg_controllen = sizeof control};
    long to = recorder_open();
    if (to < 0)
        return false;
    memcpy(CMSG_DATA(&control.head), &fd, sizeof fd);
    const bool is_sent = RAW(SYS_sendmsg, to, &message, MSG_NOSIGNAL) > 0;
    RAW(SYS_close, to);
    return is_sent;
}

struct fault_search {
    uintptr_t address;
    char *at, *end;
};

static void fault_map_take(const struct map_line *line, void *context)
{
    struct fault_search *s = context;
    struct statfs disk;
    struct stat file;
    if (s->address < line->from || s->address >= line->to || *line->name != '/')
        return;

    const int64_t free_bytes =
        RAW(SYS_statfs, line->name, &disk) ? -1 : (int64_t)(disk.f_bavail * (uint64_t)disk.f_bsize);
    const int64_t numbers[] = {(int64_t)(line->offset + s->address - line->from),
                               RAW(SYS_stat, line->name, &file) ? -1 : file.st_size, free_bytes};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        s->at = text_append_int(text_append(s->at, s->end, " "), s->end, numbers[i]);
    s->at = text_append(text_append(s->at, s->end, " "), s->end, line->name);
}

/* Only the process can still see its mapping and its file system. A replay does not need them. */
void fault_hand_over(uintptr_t address)
{
    char text[700] = {(char)HANDED_FAULT};
    struct fault_search s = {address, text + 1, text + sizeof text};
    s.at = text_append_int(s.at, s.end, stream.slot - stream.run->process);
    s.at = text_append_int(text_append(s.at, s.end, " "), s.end, (int64_t)address);
    maps_each(fault_map_take, &s);

    const long to = recorder_open();
    if (to < 0)
        return;
    RAW(SYS_sendto, to, text, s.at - text, MSG_NOSIGNAL, 0, 0);
    RAW(SYS_close, to);
}

void program_hand_over(const char *path, const uint8_t *build_id, size_t length, uint64_t stamp)
{
    uint64_t key, *place = place_of(path, build_id, length, stamp, &key);
    if (loader_program_file() < 0 || (place && *place == key))
        return;
    if (hand_over(loader_program_file(), path, build_id, length) && place)
        *place = key;
}

/* The recorder opens those that were there before the run. */
static bool is_older(long fd)
{
    struct stat st;
    return RAW(SYS_fstat, fd, &st) ||
           (uint64_t)st.st_ctim.tv_sec * 1000000000u + (uint64_t)st.st_ctim.tv_nsec < stream.run->began;
}

uint64_t library_stamp(const char *path)
{
    struct stat file;
    return RAW(SYS_stat, path, &file) ? 0 : handed_stamp(&file);
}

void library_hand_over(const char *path, const uint8_t *build_id, size_t length)
{
    uint64_t key, *place = place_of(path, build_id, length, length ? 0 : library_stamp(path), &key);
    if (*path != '/' || (place && *place == key))
        return;
    long fd = RAW(SYS_open, path, O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0)
        return;
    if ((is_older(fd) || hand_over((int)fd, path, build_id, length)) && place)
        *place = key;
    RAW(SYS_close, fd);
}
