/* The directory that the shards of a search write to.
 *
 *   OUT/3-of-8/            a part: the result of a finished shard. It appears by one rename and never changes.
 *     part.json            the search, the builds of its programs, and totals
 *     journal, NAME.plan   as in .drd/explore/NAME/
 *     runs/                the kept runs, packed
 *   OUT/.3-of-8.Ab12Cd/    an attempt: the same files while a shard runs, or after it was killed
 *
 * No file has two writers and nothing is locked, so OUT may be on NFS. */
#ifndef DRD_EXPLORE_PART_H
#define DRD_EXPLORE_PART_H

#include <jansson.h>

#include "explore/search.h"

#define PART_SHARDS_MOST 100000

struct part {
    char *path;
    unsigned index, count; /* of its shard; the first has index 1 */
    bool is_finished;      /* otherwise it is an attempt */
    json_t *head;          /* part.json, or NULL before part_read_head */
};

struct parts {
    struct part *part; /* by index */
    size_t count;
};

/* Lists the parts and attempts in a directory. */
bool parts_list(struct parts *list, const char *directory, struct drd_error *e);
void parts_fini(struct parts *list);

/* Returns part.json for a new attempt. Its member "search" holds all that the shards of one search have in common. */
json_t *part_head_create(const struct search_options *options);
/* Adds the totals of the search that has ended. */
void part_head_finish(json_t *head, const struct search *s);
bool part_head_write(const json_t *head, const char *directory, struct drd_error *e);
bool part_read_head(struct part *p, struct drd_error *e);

/* Returns in what the searches of two heads differ, such as "command", or NULL. */
const char *part_difference(const json_t *head, const json_t *other);

/* Finds the file name of a kept run in the part's runs/. */
bool part_find_run(const struct part *p, const char *id, char name[NAME_MAX + 1]);

#endif
