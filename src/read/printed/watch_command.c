#include "printed/watch_command.h"

#include <stdlib.h>

#include "printed/state_command.h"
#include "printed/watch_value.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/text.h"

#define PARTS_MOST 32

struct command_part {
    char *name;
    size_t equal, unequal;             /* the first two copies of the entries */
    size_t marks_equal, marks_unequal; /* all copies that are equal but for the texts of their marks */
    bool has_value, has_unknown, has_difference;

    /* A hook doubts a part that may say what one node has done with the entry, such as a flag. */
    bool is_undoubted;
    uint64_t first_value; /* a key */
    size_t usual, other;  /* the entries that begin with that value, and with another */
    bool changes;         /* in the first copy of an entry */
    size_t rewritten;     /* the entries in which the first holder and another have each changed their own copy */
};

struct copies {
    uint64_t first_holder;
    size_t holders;
    json_t *parts;               /* of each different copy, in an array */
    uint32_t by_first, by_other; /* the parts that holders have changed, one bit for each */
};
_Static_assert(PARTS_MOST <= 32, "struct copies has too few bits");

/* A doubted part is in an array. */
static const char *text_of(const json_t *parts, const struct command_part *part)
{
    const json_t *value = json_object_get(parts, part->name);
    return json_string_value(json_array_get(value, 0) ?: value) ?: "";
}

static uint64_t entry_key(uint64_t index, const json_t *entry)
{
    return map_pair_key(index, (uint64_t)json_integer_value(json_array_get(entry, 0)));
}

/* ---- the entries ---- */

static void part_add(struct watch_commands *all, const char *name)
{
    for (size_t i = 0; i < all->parts; i++) {
        if (text_is(all->part[i].name, name))
            return;
    }
    if (all->parts < PARTS_MOST)
        *ARRAY_ADD(all->part, all->parts) = (struct command_part){.name = xstrdup(name)};
}

static void first_copy_see(struct command_part *part, const json_t *parts)
{
    const char *text = text_of(parts, part);
    if (!json_object_get(parts, part->name))
        return;
    part->is_undoubted |= json_is_string(json_object_get(parts, part->name));
    part->has_value |= !text_is(text, WATCH_MARK WATCH_MARK_END);
    part->has_unknown |= strstr(text, WATCH_MARK WATCH_MARK_END) != NULL;
    part->first_value = part->first_value ?: map_text_key(text);
    part->usual += part->first_value == map_text_key(text);
    part->other += part->first_value != map_text_key(text);
}

static void later_copy_see(struct command_part *part, const struct copies *c, const json_t *parts)
{
    const char *first = text_of(json_array_get(c->parts, 0), part), *now = text_of(parts, part);
    const bool is_alike = watch_values_may_be_equal(first, now, true);
    part->has_difference |= !text_is(first, now);
    if (c->holders == 2) {
        part->equal += is_alike && json_object_get(parts, part->name);
        part->unequal += !is_alike;
    }
    if (!is_alike || !(strstr(first, WATCH_MARK) || strstr(now, WATCH_MARK)))
        return;
    const bool may_be_equal = watch_values_may_be_equal(first, now, false);
    part->marks_equal += may_be_equal;
    part->marks_unequal += !may_be_equal;

    char *one = watch_value_plain(first, false), *other = watch_value_plain(now, false);
    part->has_unknown |= may_be_equal && !text_is(one, other);
    free(one);
    free(other);
}

/* `own` is the first copy that this holder had. */
static void rewrites_count(struct watch_commands *all, struct copies *c, uint64_t holder, const json_t *own,
                           const json_t *parts)
{
    uint32_t *changed = holder == c->first_holder ? &c->by_first : &c->by_other;
    for (size_t i = 0; i < all->parts; i++) {
        struct command_part *part = &all->part[i];
        if (*changed >> i & 1 || text_is(text_of(own, part), text_of(parts, part)))
            continue;
        *changed |= UINT32_C(1) << i;
        part->rewritten += (c->by_first & c->by_other) >> i & 1;
    }
}

void watch_commands_see(struct watch_commands *all, uint64_t holder, uint64_t index, const json_t *entry)
{
    const char *name;
    json_t *value, *parts = json_array_get(entry, 1);
    json_object_foreach(parts, name, value) part_add(all, name);
    if (json_integer_value(json_array_get(entry, 0)) <= 0) /* All logs may begin with the same placeholder. */
        return;

    const uint64_t key = entry_key(index, entry);
    struct copies *c = map_get(&all->copies, key);
    if (!c) {
        c = xmemdup(&(struct copies){holder, .parts = json_array()}, sizeof *c);
        map_put(&all->copies, key, c);
    }
    const json_t *own = map_get(&all->holders, map_pair_key(key, holder));
    const bool is_new_holder = !own;
    c->holders += is_new_holder;
    for (struct command_part *part = all->part; part < all->part + all->parts; part++) {
        if (!json_array_size(c->parts))
            first_copy_see(part, parts);
        else if (is_new_holder)
            later_copy_see(part, c, parts);
        else if (holder == c->first_holder)
            part->changes |= !text_is(text_of(json_array_get(c->parts, 0), part), text_of(parts, part));
    }

    size_t known = 0;
    while (known < json_array_size(c->parts) && !json_equal(json_array_get(c->parts, known), parts))
        known++;
    if (known == json_array_size(c->parts))
        json_array_append(c->parts, parts);
    if (is_new_holder)
        map_put(&all->holders, map_pair_key(key, holder), json_array_get(c->parts, known));
    else
        rewrites_count(all, c, holder, own, parts);
}

void watch_commands_fini(struct watch_commands *all)
{
    for (size_t i = 0; i < all->parts; i++)
        free(all->part[i].name);
    for (size_t i = 0; i < all->copies.capacity; i++) {
        const struct copies *c = all->copies.slot[i].value;
        json_decref(c ? c->parts : NULL);
    }
    map_free(&all->copies);
    map_fini(&all->holders);
    free(all->part);
}

/* ---- the commands ---- */

/* A client's socket or a local time differs between the nodes in most entries. A bug changes only some entries. */
static bool is_local(const struct command_part *part)
{
    return part->unequal > part->equal;
}

/* A count of acknowledgements begins with one value in most entries, and both the leader and a follower change it in
 * most of them. One entry or one side cannot show that: a bug may have overwritten the command. */
static bool is_progress(const struct command_part *part)
{
    const size_t shared = part->equal + part->unequal;
    return part->usual > part->other && part->rewritten > 1 && 2 * part->rewritten > shared;
}

/* A flag such as `applied` begins with one value in all entries, and the hook may miss its change. */
static bool is_compared(const struct watch_commands *all, const struct command_part *part)
{
    if (all->is_given)
        return true;
    if (is_local(part) || is_progress(part))
        return false;
    return part->is_undoubted || (part->other && !part->changes);
}

/* The program's encoding rounds its dates, or each node sets them. */
static bool is_loose(const struct command_part *part)
{
    return part->marks_unequal > part->marks_equal;
}

bool watch_commands_are_read(const struct watch_commands *all)
{
    for (const struct command_part *part = all->part; part < all->part + all->parts; part++) {
        if (is_compared(all, part) && part->has_value)
            return true;
    }
    return false;
}

/* An empty mark counts twice. */
static size_t vagueness_of(const char *text)
{
    size_t count = 0;
    for (; (text = strchr(text, *WATCH_MARK)); text++)
        count += 1 + (text[1] == *WATCH_MARK_END);
    return count;
}

/* A text with marks must differ from no copy that it may equal. So it takes the text of the clearer copy, or is unknown
 * if there is no single such copy. The result is to be freed. */
static char *marks_resolve(const struct command_part *part, const char *text, const struct copies *c)
{
    char *own = watch_value_plain(text, is_loose(part)), *match = NULL;
    bool is_unknown = false, is_confirmed = false;
    for (size_t i = 0; c && i < json_array_size(c->parts); i++) {
        const char *copy = text_of(json_array_get(c->parts, i), part);
        if (vagueness_of(copy) > vagueness_of(text) || !watch_values_may_be_equal(text, copy, is_loose(part)))
            continue;
        char *plain = watch_value_plain(copy, is_loose(part));
        is_confirmed |= text_is(copy, own); /* The program's encoding keeps the texts of the marks. */
        if (!text_is(plain, own)) {
            is_unknown |= vagueness_of(copy) == vagueness_of(text) || (match && !text_is(match, plain));
            match = match ?: xstrdup(plain);
        }
        free(plain);
    }
    const char *known = match && !is_confirmed ? match : own;
    char *resolved = is_unknown && !is_confirmed ? xasprintf("%s" STATE_COMMAND_UNKNOWN, own) : xstrdup(known);
    free(own);
    free(match);
    return resolved;
}

json_t *watch_commands_apply(const struct watch_commands *all, uint64_t index, const json_t *entry)
{
    struct buffer command = {0};
    for (const struct command_part *part = all->part; part < all->part + all->parts; part++) {
        const char *text = is_compared(all, part) ? text_of(json_array_get(entry, 1), part) : "";
        const bool has_mark = strstr(text, WATCH_MARK);
        char *resolved = has_mark ? marks_resolve(part, text, map_get(&all->copies, entry_key(index, entry))) : NULL;
        text = resolved ?: text;
        if (*text && command.length)
            buffer_add(&command, " ", 1);
        if (*text)
            buffer_add(&command, text, strlen(text));
        free(resolved);
    }
    const json_int_t term = json_integer_value(json_array_get(entry, 0));
    json_t *applied = json_pack("[Is%]", term, command.data ? (const char *)command.data : "", command.length);
    free(command.data);
    return applied;
}

char *watch_commands_text(const struct watch_commands *all)
{
    char *list = xstrdup("");
    size_t count = 0;
    for (const struct command_part *part = all->part; part < all->part + all->parts; part++) {
        if (!is_compared(all, part))
            continue;
        char *longer = xasprintf("%s%s%s", list, count++ ? ", " : "", part->name);
        free(list);
        list = longer;
    }
    char *text = count > 1 ? xasprintf(", join(%s)", list) : xasprintf("%s%s", count ? ", " : "", list);
    free(list);
    return text;
}

void watch_commands_print_omissions(const struct watch_commands *all, const char *prefix, FILE *out)
{
    for (const struct command_part *part = all->part; part < all->part + all->parts; part++) {
        if (!is_compared(all, part) && (part->has_difference || is_progress(part)))
            fprintf(out, "%s%s is not compared: %s\n", prefix, part->name,
                    is_local(part) ? "it differs between the nodes in most entries"
                                   : "it may say what one node has done with the entry");
        else if (is_compared(all, part) && (part->has_unknown || is_loose(part)))
            fprintf(out, "%s%s is compared only in part: DRD could not read or compare some of its values\n", prefix,
                    part->name);
    }
}
