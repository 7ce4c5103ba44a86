/* A node's term, vote and log, in one file that is replaced as a whole. */
#include "message.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

void storage_load(struct raft *r)
{
    char path[32];
    snprintf(path, sizeof path, "n%d.state", r->id);
    FILE *file = fopen(path, "rb");
    if (!file && errno == ENOENT)
        return; /* This is the node's first start. */
    if (!file)
        err(1, "cannot open %s", path);
    char bytes[4096];
    size_t size = fread(bytes, 1, sizeof bytes, file);
    fclose(file);

    msgpack_unpacked state;
    msgpack_unpacked_init(&state);
    if (msgpack_unpack_next(&state, bytes, size, NULL) != MSGPACK_UNPACK_SUCCESS)
        errx(1, "%s is corrupt", path);
    r->current_term = unpack_int(&state.data, "current_term");
    r->voted_for = unpack_int(&state.data, "voted_for");
    r->last_index = unpack_entries(&state.data, &r->log[1]);
    msgpack_unpacked_destroy(&state);
}

void storage_save(const struct raft *r)
{
    msgpack_sbuffer bytes;
    msgpack_sbuffer_init(&bytes);
    msgpack_packer out;
    msgpack_packer_init(&out, &bytes, msgpack_sbuffer_write);
    msgpack_pack_map(&out, 3);
    pack_int(&out, "current_term", r->current_term);
    pack_int(&out, "voted_for", r->voted_for);
    pack_entries(&out, &r->log[1], r->last_index);

    char path[32], temporary[32];
    snprintf(path, sizeof path, "n%d.state", r->id);
    snprintf(temporary, sizeof temporary, "n%d.new", r->id);
    int file = open(temporary, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    if (file < 0 || write(file, bytes.data, bytes.size) != (ssize_t)bytes.size || fsync(file) < 0)
        err(1, "cannot write %s", temporary);
    close(file);
    msgpack_sbuffer_destroy(&bytes);

    /* The new name is durable only after a sync of the directory. */
    int directory = open(".", O_RDONLY);
    if (directory < 0 || rename(temporary, path) < 0 || fsync(directory) < 0)
        err(1, "cannot replace %s", path);
    close(directory);
}
