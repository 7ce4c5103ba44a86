/* A node's files: its state, the segments of its log, and a snapshot.
 *
 * Segments only grow: a record replaces the entries from its index on. A snapshot has the records of the whole log, so
 * loading the segment that it replaces changes nothing. The state names the files to load, and changes by a rename. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control.h"

struct record {
    unsigned index;
    struct entry entry;
    uint32_t checksum;
};

struct name {
    char text[2 * WORD];
};

struct saved saved;
unsigned restored;
static struct record records[ENTRIES_MOST];
static unsigned segment, segment_records;
static int segment_fd = -1;

static bool has_segments(void)
{
    return takes(SEGMENTS_ROTATE) || takes(SNAPSHOT_DELETES_SEGMENT);
}

static struct name name_of(const char *kind, unsigned format, unsigned number)
{
    struct name name;
    snprintf(name.text, sizeof name.text, "n%u-%06u.%s%s", self, number, kind, format ? "2" : "");
    return name;
}

static struct name snapshot_name(const struct saved *s)
{
    return name_of("image", s->format, takes(SNAPSHOT_TRUNCATES_LOG) ? 0 : s->snapshot);
}

static struct name snapshot_file(struct name name)
{
    const size_t length = strlen(name.text);
    if (takes(SNAPSHOT_IN_DIRECTORY))
        snprintf(name.text + length, sizeof name.text - length, "/data");
    return name;
}

static void path_sync(const char *path)
{
    const int fd = open(path, O_RDONLY);
    need(!fsync(fd) && !close(fd), path);
}

static void file_write(struct name name, const void *bytes, size_t size)
{
    const int fd = open(name.text, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    need(write(fd, bytes, size) == (ssize_t)size && !fsync(fd) && !close(fd), name.text);
}

static void file_replace(struct name name, const void *bytes, size_t size)
{
    const struct name temporary = name_of("new", 0, 0);
    file_write(temporary, bytes, size);
    need(!rename(temporary.text, name.text), name.text);
    path_sync(".");
}

void disk_save_state(void)
{
    file_replace(name_of("state", 0, 0), &saved, sizeof saved);
}

/* ---- records ---- */

static uint32_t checksum_of(const struct record *r)
{
    return hash(r, offsetof(struct record, checksum)) + saved.format;
}

/* Fills `records` with the end of the log, and returns their size. */
static size_t records_make(unsigned first)
{
    for (unsigned index = first; index < raft_log.count; index++) {
        struct record *r = &records[index - first];
        *r = (struct record){index, raft_log.entry[index], 0};
        r->checksum = checksum_of(r);
    }
    return (raft_log.count - first) * sizeof *records;
}

/* Returns the number of records before a torn end. */
static unsigned records_load(struct name name)
{
    const int fd = open(name.text, O_RDONLY);
    const ssize_t size = read(fd, records, sizeof records);
    need(size >= 0 && !close(fd), name.text);
    const struct record *r = records;
    for (; r < records + (size_t)size / sizeof *r && r->checksum == checksum_of(r); r++)
        log_put(r->index, &r->entry);
    return (unsigned)(r - records);
}

static void segment_open(unsigned number, unsigned kept)
{
    const struct name name = name_of("log", saved.format, number);
    if (segment_fd >= 0)
        close(segment_fd);
    if (takes(SEGMENTS_RENAMED) && !kept)
        file_replace(name, "", 0);
    segment = number;
    segment_records = kept;
    segment_fd = open(name.text, O_WRONLY | O_CREAT | O_APPEND, 0600);
    need(!ftruncate(segment_fd, (off_t)(kept * sizeof *records)) && !fsync(segment_fd), name.text);
    path_sync(".");
}

/* ---- snapshots ---- */

static void snapshot_remove(const struct saved *s)
{
    unlink(snapshot_file(snapshot_name(s)).text);
    if (takes(SNAPSHOT_IN_DIRECTORY))
        rmdir(snapshot_name(s).text);
}

static void snapshot_write_directory(void)
{
    const struct name temporary = name_of("partial", 0, 0);
    snapshot_remove(&saved); /* A kill may have left it. */
    mkdir(temporary.text, 0700);
    file_write(snapshot_file(temporary), records, records_make(0));
    path_sync(temporary.text);
    need(!rename(temporary.text, snapshot_name(&saved).text), temporary.text);
    path_sync(".");
}

static void snapshot_take(void)
{
    const struct saved old = saved;
    fprintf(stderr, "snapshot of %u entries\n", raft_log.count);
    saved.snapshot = raft_log.count;
    if (takes(SNAPSHOT_IN_DIRECTORY))
        snapshot_write_directory();
    else
        file_replace(snapshot_name(&saved), records, records_make(0));
    if (has_segments())
        segment_open(segment + 1, 0);
    saved.first_segment = segment;
    disk_save_state();

    if (takes(SNAPSHOT_TRUNCATES_LOG))
        segment_open(segment, 0);
    else
        snapshot_remove(&old);
    for (unsigned number = old.first_segment; number < segment; number++)
        unlink(name_of("log", saved.format, number).text);
}

static unsigned threshold(void)
{
    if (takes(EVERY_100))
        return 100;
    return takes(EVERY_1000) ? 1000 : 8192;
}

void disk_save_log(void)
{
    const size_t size = records_make(raft_log.synced);
    if (!size)
        return;
    need(write(segment_fd, records, size) == (ssize_t)size && !fdatasync(segment_fd), "append");
    segment_records += raft_log.count - raft_log.synced;
    raft_log.synced = raft_log.count;

    const bool takes_snapshots = !takes(ONE_LOG) && !takes(SEGMENTS_ROTATE);
    if (takes_snapshots && saved.commit >= saved.snapshot + threshold())
        snapshot_take();
    else if (takes(SEGMENTS_ROTATE) && segment_records >= threshold())
        segment_open(segment + 1, 0);
}

/* ---- the start ---- */

static void format_convert(void)
{
    const struct saved old = saved;
    saved.format++;
    saved.snapshot = saved.first_segment = 0;
    file_replace(name_of("log", saved.format, 0), records, records_make(0));
    disk_save_state();
    snapshot_remove(&old);
    for (unsigned number = old.first_segment; number <= segment; number++)
        unlink(name_of("log", old.format, number).text);
    segment_open(0, raft_log.count);
}

static void directory_enter(void)
{
    const struct name name = name_of("data", 0, 0);
    mkdir(name.text, 0700);
    path_sync(".");
    need(!chdir(name.text), name.text);
}

/* A kill may have interrupted a sync, so the node syncs all that it loads. */
void disk_load(void)
{
    const unsigned format = is_upgraded() && takes(UPGRADE_CONVERTS_FILES);
    if (takes(OWN_DIRECTORY))
        directory_enter();
    saved = (struct saved){.id = member_new_id(), .format = format};
    const int fd = open(name_of("state", 0, 0).text, O_RDONLY);
    need(fd < 0 || (read(fd, &saved, sizeof saved) == sizeof saved && !close(fd)), "state");
    need(saved.format <= format, "the files are of a later release");
    disk_save_state();

    if (saved.snapshot)
        restored = records_load(snapshot_file(snapshot_name(&saved)));
    segment = saved.first_segment;
    for (unsigned number = segment; !access(name_of("log", saved.format, number).text, F_OK); number++) {
        segment = number;
        segment_records = records_load(name_of("log", saved.format, number));
    }
    need(raft_log.count >= saved.commit, "the log lacks committed entries");
    raft_log.synced = raft_log.count;
    segment_open(segment, segment_records);
    if (saved.format < format)
        format_convert();
}
