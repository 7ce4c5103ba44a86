/* The files of raftkv/wire.h, and one for the commit index. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lawful.h"

struct record {
    struct file_record head;
    char text[CONTENT];
};

static char buffer[LOG_MOST * sizeof(struct record)];

static void put(int file, void *bytes, size_t length)
{
    scramble(bytes, length, setup.shows_files);
    need(write(file, bytes, length) == (ssize_t)length && !fdatasync(file), "write");
}

/* Returns the new file. */
static int replace(const struct server *s, const char *name, void *bytes, size_t length)
{
    char temporary[32];
    snprintf(temporary, sizeof temporary, "%s.tmp", name);
    unlinkat(s->directory, temporary, 0);
    const int file = openat(s->directory, temporary, O_RDWR | O_CREAT | O_TRUNC, 0600);
    put(file, bytes, length);
    need(!renameat(s->directory, temporary, s->directory, name) && !fsync(s->directory), "rename");
    return file;
}

/* The server may have been killed before its sync, so it syncs what it reads. */
static size_t get(int file, void *bytes, size_t size)
{
    if (file < 0)
        return 0;
    const ssize_t length = read(file, bytes, size);
    need(length >= 0 && !fdatasync(file), "read");
    scramble(bytes, (size_t)length, setup.shows_files);
    return (size_t)length;
}

static bool is_intact(const void *bytes, size_t length, uint64_t *checksum)
{
    const uint64_t stored = *checksum;
    *checksum = 0;
    return drd_digest(bytes, length) == stored;
}

void store_vote(struct server *s)
{
    struct file_vote v = {
        .version = WIRE_VERSION, .sequence = ++s->vote_sequence, .term = s->term, .voted_for = s->vote};
    memcpy(v.magic, FILE_VOTE_MAGIC, sizeof v.magic);
    v.checksum = drd_digest(&v, sizeof v);
    lseek(s->vote_file, (off_t)(v.sequence % 2 * FILE_VOTE_SLOT), SEEK_SET);
    put(s->vote_file, &v, sizeof v);
}

static size_t record_add(size_t used, uint64_t index, const struct entry *e)
{
    struct record r = {.head = {0, index, e->term, e->type, (uint32_t)strlen(e->text)}};
    const size_t length = sizeof r.head + r.head.length;
    memcpy(r.text, e->text, sizeof r.text);
    r.head.checksum = drd_digest(&r, length);
    memcpy(buffer + used, &r, length);
    return used + length;
}

static size_t records_add(struct server *s, size_t used)
{
    for (; s->stored < s->last; s->stored++)
        used = record_add(used, s->stored + 1, &s->log[s->stored + 1]);
    return used;
}

void store_entries(struct server *s)
{
    if (s->stored < s->last)
        put(s->log_file, buffer, records_add(s, 0));
}

void store_truncation(struct server *s, uint64_t last)
{
    s->last = s->stored = last;
    put(s->log_file, buffer, record_add(0, last, &(struct entry){.type = FILE_TRUNCATE}));
}

void store_snapshot(struct server *s)
{
    struct file_snapshot *head = &s->snapshot.head;
    const size_t length = sizeof *head + strlen(s->snapshot.members);
    memcpy(head->magic, FILE_SNAPSHOT_MAGIC, sizeof head->magic);
    head->version = WIRE_VERSION;
    head->configuration_length = (uint32_t)(length - sizeof *head);
    head->checksum = 0;
    head->checksum = drd_digest(&s->snapshot, length);
    close(replace(s, "snapshot", memcpy(buffer, &s->snapshot, length), length));
}

/* Figure 13, receiver 6 and 7. */
void store_compaction(struct server *s)
{
    const struct file_snapshot *end = &s->snapshot.head;
    if (s->last < end->last_index || s->log[end->last_index].term != end->last_term)
        s->last = end->last_index;
    s->base = s->stored = end->last_index;
    s->log[s->base].term = end->last_term;

    struct file_log head = {.version = WIRE_VERSION, .base_index = s->base, .base_term = end->last_term};
    memcpy(head.magic, FILE_LOG_MAGIC, sizeof head.magic);
    head.checksum = drd_digest(&head, sizeof head);
    memcpy(buffer, &head, sizeof head);
    close(s->log_file);
    s->log_file = replace(s, "log", buffer, records_add(s, sizeof head));
}

void store_commit(struct server *s)
{
    uint64_t commit = MIN(s->commit, s->stored);
    close(replace(s, "commit", &commit, sizeof commit));
}

static void vote_load(struct server *s)
{
    s->vote_file = openat(s->directory, "vote", O_RDWR | O_CREAT, 0600);
    const size_t length = get(s->vote_file, buffer, sizeof buffer);
    struct file_vote v;
    for (size_t at = 0; at + sizeof v <= length; at += FILE_VOTE_SLOT) {
        memcpy(&v, buffer + at, sizeof v);
        if (is_intact(&v, sizeof v, &v.checksum) && v.sequence > s->vote_sequence) {
            s->vote_sequence = v.sequence;
            s->term = v.term;
            s->vote = v.voted_for;
        }
    }
}

static void log_load(struct server *s)
{
    const size_t length = get(s->log_file, buffer, sizeof buffer);
    struct file_log head;
    memcpy(&head, buffer, sizeof head);
    s->base = s->last = head.base_index;
    s->log[s->base].term = head.base_term;

    size_t at = sizeof head;
    for (struct record r; at + sizeof r.head <= length; at += sizeof r.head + r.head.length) {
        memcpy(&r, buffer + at, sizeof r);
        const size_t size = sizeof r.head + r.head.length;
        if (size >= sizeof r || at + size > length || !is_intact(&r, size, &r.head.checksum))
            break;
        s->last = r.head.index;
        if (r.head.type == FILE_TRUNCATE)
            continue;
        s->log[s->last] = (struct entry){.term = r.head.term, .type = r.head.type};
        memcpy(s->log[s->last].text, r.text, r.head.length);
    }
    s->stored = s->last;
    need(at == length || (!ftruncate(s->log_file, (off_t)at) && !fsync(s->log_file)), "ftruncate");
    lseek(s->log_file, (off_t)at, SEEK_SET);
}

static void log_create(struct server *s)
{
    const unsigned voters = 3 + (unsigned)(setup.seed % 3);
    s->last = s->is_emptied ? 0 : 1;
    s->log[1] = (struct entry){.term = 1, .type = WIRE_CONFIGURATION};
    members_write((struct members){.voters = BIT(voters + 1) - BIT(1)}, s->log[1].text);
    store_compaction(s);
}

static void file_load(const struct server *s, const char *name, void *out, size_t size)
{
    const int file = openat(s->directory, name, O_RDONLY);
    get(file, out, size);
    close(file);
}

/* These directories stand for an operator, who knows when the server is removed and when it is empty. */
static const char *const orders[GROUPS] = {"order0", "order1"};
static const char *const new_directories[GROUPS] = {"new0", "new1"};

void storage_order_emptying(const struct server *leader)
{
    mkdir(orders[leader->group], 0700);
}

bool storage_is_emptied(const struct server *leader)
{
    return !access(new_directories[leader->group], F_OK);
}

void storage_load(struct server *s)
{
    char usual[16];
    snprintf(usual, sizeof usual, "data%u", s->id + s->group * SERVERS);
    if (allows(REPLACE_EMPTIED) && s->id == REPLACED)
        s->is_emptied = storage_is_emptied(s) || !access(orders[s->group], F_OK);
    const char *name = s->is_emptied ? new_directories[s->group] : usual;
    mkdir(name, 0700);
    s->directory = open(name, O_RDONLY | O_DIRECTORY);
    vote_load(s);
    const int parent = open(".", O_RDONLY | O_DIRECTORY);
    need(!fsync(parent) && !fsync(s->directory), "fsync");
    close(parent);

    file_load(s, "snapshot", &s->snapshot, sizeof s->snapshot);
    file_load(s, "commit", &s->commit, sizeof s->commit);
    s->log_file = openat(s->directory, "log", O_RDWR);
    if (s->log_file < 0)
        log_create(s);
    else
        log_load(s);
    if (s->base < s->snapshot.head.last_index)
        store_compaction(s);
}

void storage_close(struct server *s)
{
    close(s->log_file);
    close(s->vote_file);
    close(s->directory);
}
