/* KRaft's small files, and what the names of its files say. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "protocol/adapters/kraft.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

#define SMALL_FILE_MOST 65536
#define OFFSET_DIGITS 20
#define EPOCH_DIGITS 10

/* Operators edit meta.properties, so the lines are read as Java reads them: blanks may stand around the sign. */
static void property_find(const uint8_t *data, size_t size, const char *key, char out[RAFT_NODE_NAME])
{
    char *text = xasprintf("%.*s", (int)size, (const char *)data);
    char *rest = text + textfile_mark_length(text);
    for (char *line; (line = strsep(&rest, "\r\n"));) {
        line += strspn(line, " \t");
        const size_t length = strcspn(line, " \t=:");
        if (length != strlen(key) || strncmp(line, key, length) != 0)
            continue;
        const char *value = line + length + strspn(line + length, " \t=:");
        address_name(out, (const uint8_t *)value, strcspn(value, " \t"));
    }
    free(text);
}

bool kraft_identity_parse(const uint8_t *data, size_t size, struct kraft_identity *out)
{
    *out = (struct kraft_identity){0};
    if (!data || size > SMALL_FILE_MOST)
        return false;

    property_find(data, size, "node.id", out->node);
    property_find(data, size, "cluster.id", out->cluster);
    return *out->node;
}

static void id_get(const json_t *object, const char *key, char out[RAFT_NODE_NAME])
{
    const json_t *id = json_object_get(object, key);
    kraft_id(json_is_integer(id) ? json_integer_value(id) : -1, out);
}

static void voters_get(const json_t *state, char out[KRAFT_VOTERS_TEXT])
{
    const json_t *voters = json_object_get(state, "currentVoters");
    size_t used = 0;
    for (size_t i = 0; i < json_array_size(voters) && used < KRAFT_VOTERS_TEXT; i++) {
        char id[RAFT_NODE_NAME];
        id_get(json_array_get(voters, i), "voterId", id);
        used += (size_t)snprintf(out + used, KRAFT_VOTERS_TEXT - used, "%s%s", i ? " " : "", id);
    }
    if (used >= KRAFT_VOTERS_TEXT)
        *out = '\0';
}

bool kraft_election_parse(const uint8_t *data, size_t size, struct kraft_election *out)
{
    *out = (struct kraft_election){0};
    json_t *state = data && size <= SMALL_FILE_MOST ? json_loadb((const char *)data, size, 0, NULL) : NULL;
    const json_t *epoch = json_object_get(state, "leaderEpoch");
    const bool is_state = json_is_integer(epoch) && json_integer_value(epoch) >= 0;
    if (is_state) {
        out->term = (uint64_t)json_integer_value(epoch);
        id_get(state, "votedId", out->vote);
        id_get(state, "leaderId", out->leader);
        voters_get(state, out->voters);
    }
    json_decref(state);
    return is_state;
}

/* Returns what follows exactly `digits` digits, or NULL. */
static const char *number_parse(const char *text, size_t digits, uint64_t *value)
{
    if (strspn(text, "0123456789") != digits)
        return NULL;
    *value = strtoull(text, NULL, 10);
    return *value <= INT64_MAX / 2 ? text + digits : NULL;
}

bool kraft_segment_name(const char *path, uint64_t *previous)
{
    const char *rest = number_parse(text_base_name(path), OFFSET_DIGITS, previous);
    return rest && !strcmp(rest, ".log");
}

bool kraft_snapshot_name(const char *path, struct raft_fact *snapshot)
{
    uint64_t index, term;
    const char *rest = number_parse(text_base_name(path), OFFSET_DIGITS, &index);
    rest = rest && *rest == '-' ? number_parse(rest + 1, EPOCH_DIGITS, &term) : NULL;
    if (!rest || strcmp(rest, ".checkpoint") != 0)
        return false;

    *snapshot = (struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .index = index, .term = term};
    snapshot->entry = (struct raft_entry){.index = index, .term = term};
    return true;
}
