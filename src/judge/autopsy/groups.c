/* Servers that keep several Raft groups. Each group is examined by itself, and one of them is the result. */
#include <stdlib.h>
#include <string.h>

#include "autopsy/check.h"
#include "autopsy/log_files.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define NAMES_SHOWN 10

/* The directory of one group on one server. */
struct replica {
    char *path;
    size_t input;
    bool is_main;
};

struct survey {
    const struct autopsy_input *inputs;
    struct replica *replica; /* sorted by group, the main group first */
    size_t replicas;
    uint64_t bare; /* servers that have logs, but no groups */

    struct autopsy *result;
    const char *result_group;
    size_t groups;
    const char **troubled; /* the groups with problems */
    size_t troubled_count;
};

static const char *group_of(const struct replica *r)
{
    return text_base_name(r->path);
}

static int by_group(const void *a, const void *b)
{
    const struct replica *left = a;
    const struct replica *right = b;
    if (left->is_main != right->is_main)
        return left->is_main ? -1 : 1;

    const int order = strcmp(group_of(left), group_of(right));
    return order ? order : NUMBER_ORDER(left->input, right->input);
}

static bool has_logs(const struct autopsy_input *input)
{
    struct log_files files = {0};
    log_files_find(&files, input->path, input->name);
    const bool has_any = files.count;
    log_files_fini(&files);
    return has_any;
}

/* Returns how many inputs have groups, and sets `bare` to one that has neither groups nor logs. */
static size_t replicas_find(struct survey *s, size_t count, size_t *bare)
{
    size_t servers = 0;
    for (size_t i = 0; i < count; i++) {
        struct listed_groups found;
        listing_groups(s->inputs[i].path, &found);
        for (size_t k = 0; k < found.count; k++) {
            const bool is_main = !strcmp(text_base_name(found.path[k]), found.format->main_group);
            *ARRAY_ADD(s->replica, s->replicas) = (struct replica){found.path[k], i, is_main};
        }
        free(found.path);
        servers += found.count > 0;
        if (!found.count && has_logs(&s->inputs[i]))
            s->bare |= NODE(i);
        else if (!found.count)
            *bare = i;
    }
    if (s->replicas)
        qsort(s->replica, s->replicas, sizeof *s->replica, by_group);
    return servers;
}

/* The result is the first group with a problem, or else the first group. */
static bool group_examine(struct survey *s, const struct replica *replica, size_t count, struct progress *progress,
                          struct drd_error *e)
{
    struct autopsy_input inputs[AUTOPSY_NODES_MAX];
    count = count < AUTOPSY_NODES_MAX ? count : AUTOPSY_NODES_MAX;
    for (size_t i = 0; i < count; i++)
        inputs[i] = (struct autopsy_input){s->inputs[replica[i].input].name, replica[i].path};
    size_t all = count;
    EACH_NODE (i, replica->is_main ? s->bare : 0) {
        if (all < AUTOPSY_NODES_MAX)
            inputs[all++] = s->inputs[i];
    }
    struct autopsy *a = autopsy_create(inputs, all, progress, e);
    if (!a)
        return false;
    for (size_t i = 0; i < count; i++)
        a->disk[i].home = s->inputs[replica[i].input].path;

    s->groups++;
    const bool is_troubled = autopsy_has_problem(a) || a->unread;
    if (is_troubled)
        *ARRAY_ADD(s->troubled, s->troubled_count) = group_of(replica);
    if (s->result && !(is_troubled && s->troubled_count == 1)) {
        autopsy_destroy(a);
        return true;
    }
    autopsy_destroy(s->result);
    s->result = a;
    s->result_group = group_of(replica);
    return true;
}

static void groups_report(struct survey *s)
{
    struct autopsy *a = s->result;
    const char *others = "";
    for (size_t i = 1; i < s->troubled_count && i <= NAMES_SHOWN; i++)
        others = say(a, "%s%s%s", others, i > 1 ? ", " : "", s->troubled[i]);

    const char *rest = "";
    if (s->troubled_count > 1)
        rest = say(a, " %zu of the %zu groups have problems; see the others with --group NAME: %s%s.",
                   s->troubled_count, s->groups, others, s->troubled_count > NAMES_SHOWN + 1 ? " and more" : "");
    else if (s->groups == 2)
        rest = " The other group has no problem.";
    else if (s->groups > 2)
        rest = say(a, " The %zu other groups have no problem.", s->groups - 1);
    finding_add(a, (struct finding){.kind = FINDING_GROUP}, "This is the Raft group %s.%s", s->result_group, rest);
}

static bool groups_examine(struct survey *s, const char *wanted, struct progress *progress, struct drd_error *e)
{
    for (size_t first = 0, end = 0; first < s->replicas; first = end) {
        const char *group = group_of(&s->replica[first]);
        while (end < s->replicas && !strcmp(group_of(&s->replica[end]), group))
            end++;
        const bool is_wanted = !wanted || !strcmp(wanted, group);
        if (is_wanted && !group_examine(s, &s->replica[first], end - first, progress, e))
            return false;
    }
    if (!s->result)
        return error_set(e, DRD_EXIT_FATAL, "no PATH holds a Raft group named '%s'; omit --group to examine all",
                         wanted);

    groups_report(s);
    return true;
}

struct autopsy *autopsy_of_servers(const struct autopsy_input *inputs, size_t count, const char *group,
                                   struct progress *progress, struct drd_error *e)
{
    struct survey s = {.inputs = inputs};
    size_t bare = 0;
    const size_t servers = replicas_find(&s, count, &bare);
    if (!servers && !group)
        return autopsy_create(inputs, count, progress, e);

    if (servers && servers + (size_t)__builtin_popcountll(s.bare) < count) {
        error_set(e, DRD_EXIT_FATAL, "%s: no Raft groups found, unlike in %s; give each server's store directory",
                  inputs[bare].path, inputs[s.replica[0].input].path);
    } else if (!groups_examine(&s, group, progress, e)) {
        autopsy_destroy(s.result);
        s.result = NULL;
    }
    for (size_t i = 0; i < s.replicas; i++)
        free(s.replica[i].path);
    free(s.replica);
    free(s.troubled);
    return s.result;
}
