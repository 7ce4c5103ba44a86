/* Finds the outlet through which a node applies its entries. A trial file reads each outlet in every way, and a replay
 * shows in which reading the number is the index of the content. No test asks that the entries come once, in order or
 * on all nodes, because a bug would then hide the apply. */
#include <stdlib.h>
#include <string.h>

#include "guess/outlets.h"
#include "probe/sends.h"
#include "util/alloc.h"
#include "util/text.h"

#define EVIDENCE_LEAST 2 /* indexes */
#define SHIFTS 2         /* The program counts from 1, or from 0. */
/* In the short part of a run. Five nodes and twenty readings make these 80 entries. */
#define SHORT_DELIVERIES 8000
#define APPLY_NAME "appl[yi]|commit|fsm|machine"

struct score {
    size_t rows, matches;      /* A match has the content that the node's log has at its index. */
    size_t indexes, coverage;  /* distinct among the matches: indexes; pairs of a node and an index */
    size_t contents, placed;   /* distinct contents; those that ever match */
    size_t led, led_committed; /* matches of a leader; those that it had committed */
    size_t first;              /* the place of its first match among all rows */
};

/* One line of the trial file. A reading with a flag follows the same reading without one. */
struct reading {
    const struct outlet *outlet;
    const char *channel, *number, *content; /* `channel` may be NULL */
    const char *flag;                       /* may be NULL */
    bool is_blob;
    struct score score[SHIFTS];
};

struct trial {
    struct reading *reading;
    size_t readings;
    size_t rows;
    bool is_short;
    struct map seen; /* what the scores have counted */
};

struct choice {
    const struct reading *reading; /* NULL: none */
    int shift;
};

/* ---- lines ---- */

static char *flag_text(const struct reading *r, bool holds)
{
    if (r->is_blob)
        return xasprintf("len(%s) %s 0", r->flag, holds ? ">" : "==");
    return xasprintf("%s%s", holds ? "" : "!", r->flag);
}

/* `content` and `condition` may be NULL. */
static void statement_write(const struct reading *r, const char *number, int shift, const char *content,
                            const char *condition, FILE *out)
{
    char *channel = r->channel ? xasprintf(SENDS_CHANNEL " == %s", r->channel) : NULL;
    const char *const part[] = {r->outlet->guard, channel, condition};
    const char *joint = "  if ";
    fprintf(out, "    %s %s", content ? "delivers" : "restores", number);
    guess_shift_write(shift, out);
    if (content)
        fprintf(out, ", %s", content);
    if (r->outlet->list)
        fprintf(out, "  for e in %s", r->outlet->list);
    for (size_t i = 0; i < sizeof part / sizeof *part; i++) {
        if (part[i])
            fprintf(out, "%s%s", joint, part[i]);
        joint = part[i] ? " && " : joint;
    }
    fputc('\n', out);
    free(channel);
}

static void owns_write(const struct outlet *o, FILE *out)
{
    for (size_t i = 0; i < o->fields.count; i++)
        fprintf(out, "    owns       %s\n", o->fields.text[i]);
}

static void lines_free(struct guessed_applies *a)
{
    free(a->node_lines);
    free(a->places);
    *a = (struct guessed_applies){0};
}

/* ---- the trial ---- */

static void flags_add(struct trial *t, struct reading r)
{
    const struct outlet *o = r.outlet;
    *ARRAY_ADD(t->reading, t->readings) = r;
    for (size_t i = 0; i < o->flags.count + o->blobs.count; i++) {
        r.is_blob = i >= o->flags.count;
        r.flag = r.is_blob ? o->blobs.text[i - o->flags.count] : o->flags.text[i];
        if (!text_is(r.flag, r.content))
            *ARRAY_ADD(t->reading, t->readings) = r;
    }
}

static void readings_add(struct trial *t, const struct outlet *o)
{
    const size_t channels = o->is_channel ? o->fields.count : 0;
    for (size_t c = 0; c <= channels; c++) {
        const char *channel = c < channels ? o->fields.text[c] : NULL;
        for (size_t n = 0; n < o->numbers.count; n++) {
            for (size_t k = 0; k < o->contents.count; k++)
                flags_add(t, (struct reading){o, channel, o->numbers.text[n], .content = o->contents.text[k]});
        }
    }
}

/* The file ends with a `delivers` for each reading. They add 1, since an index 0 is not reported. */
static struct probe_file *trial_file(struct guess *g, const struct trial *t)
{
    size_t size[2];
    FILE *node_lines = xopen_memstream(&g->applies.node_lines, &size[0]);
    FILE *places = xopen_memstream(&g->applies.places, &size[1]);
    for (const struct reading *r = t->reading; r < t->reading + t->readings; r++) {
        if (r == t->reading || r[-1].outlet != r->outlet) {
            owns_write(r->outlet, node_lines);
            fprintf(places, "optional at %s\n", r->outlet->place);
        }
        char *condition = r->flag ? flag_text(r, true) : NULL;
        statement_write(r, r->number, 1, r->content, condition, places);
        free(condition);
    }
    fclose(node_lines);
    fclose(places);

    char *text = guess_file_write(g);
    struct probe_file *file = probe_file_parse("the guess", text, NULL);
    free(text);
    lines_free(&g->applies);
    return file;
}

enum counted { INDEX, PAIR, CONTENT, PLACED };

static bool is_new(struct trial *t, const struct score *s, enum counted what, uint64_t value)
{
    const uint64_t key = map_key((uint64_t[]){(uintptr_t)s, what, value}, 3 * sizeof value);
    const bool is_known = map_get(&t->seen, key);
    map_put(&t->seen, key, t);
    return !is_known;
}

static void row_count(struct trial *t, struct score *s, const struct table_delivery *row, int shift)
{
    const uint64_t index = row->index - 1 + (uint64_t)shift;
    s->rows++;
    if (!row->held[shift] || !row->digest)
        return;
    s->contents += is_new(t, s, CONTENT, row->digest);
    if (row->held[shift] != row->digest)
        return;

    s->first = s->matches++ ? s->first : t->rows;
    s->placed += is_new(t, s, PLACED, row->digest);
    s->indexes += is_new(t, s, INDEX, index);
    s->coverage += is_new(t, s, PAIR, map_pair_key(row->life, index));
    s->led += row->is_leader != 0;
    s->led_committed += row->is_leader && index <= row->commit;
}

/* A trial file that does not fit only shows no apply. An interrupted replay shows nothing. */
static bool trial_replay(struct trial *t, struct probe_file *file, const struct probe_request *r, struct drd_error *e)
{
    struct map by_line = {0};
    struct reading *next = t->reading;
    for (const struct probe_block *b = file->place; b < file->place + file->places; b++) {
        for (size_t i = 0; block_find(b, WORD_delivers) && i < b->statements; i++)
            map_put(&by_line, b->statement[i].line, next++);
    }

    struct table table = {.bytes_enough = t->is_short ? SHORT_DELIVERIES * sizeof(struct table_delivery) : 0};
    struct nodes n;
    struct drd_error why = {0};
    const bool is_interrupted = !guess_replay(file, r, &table, &n, &why) && why.exit_code > DRD_EXIT_FATAL;
    const struct table_delivery *row = (const void *)table.deliveries.data;
    for (size_t i = 0; !*why.message && i < table.deliveries.length / sizeof *row; i++, t->rows++) {
        struct reading *reading = map_get(&by_line, row[i].line);
        for (int shift = 0; reading && shift < SHIFTS; shift++)
            row_count(t, &reading->score[shift], &row[i], shift);
    }
    table_fini(&table);
    nodes_fini(&n);
    map_fini(&by_line);
    return !is_interrupted || error_set(e, DRD_EXIT_CANNOT, "%s", why.message);
}

/* ---- the choice ---- */

static const struct score *score_of(struct choice c)
{
    return &c.reading->score[c.shift];
}

static bool follows_commit(struct choice c)
{
    return 2 * score_of(c)->led_committed > score_of(c)->led;
}

static bool is_named(struct choice c)
{
    const struct outlet *o = c.reading->outlet;
    const char *field = o->is_channel ? c.reading->channel : o->fields.text[0];
    char *names = xasprintf("%.*s %s %s", (int)(o->is_channel ? strlen(o->place) : place_name_length(o->place)),
                            o->place, field ? field : "", o->list ? o->list : "");
    const bool has_name = name_matches(names, APPLY_NAME);
    free(names);
    return has_name;
}

/* A leader alone hands entries to its clients and peers. All nodes hand them to their storage, before the commit: only
 * a name tells that from a node that always applies too early. */
static bool is_apply(struct choice c)
{
    const struct score *s = score_of(c);
    const bool carries_entries = s->indexes >= EVIDENCE_LEAST && 2 * s->placed > s->contents;
    return carries_entries && s->led < s->matches && (follows_commit(c) || is_named(c));
}

/* In this order. An entry may pass a queue inside the node, so the later of two equal outlets is the apply. */
enum rank { COMMITTED, NAMED, COVERAGE, IN_FIELD, INDEX_NAME, LATENESS, RANKS };

static void rank(struct choice c, size_t out[RANKS])
{
    out[COMMITTED] = follows_commit(c);
    out[NAMED] = is_named(c);
    out[COVERAGE] = score_of(c)->coverage;
    out[IN_FIELD] = c.reading->channel || !c.reading->outlet->is_channel;
    out[INDEX_NAME] = name_matches(c.reading->number, "index|idx");
    out[LATENESS] = score_of(c)->first;
}

static bool is_better(struct choice c, struct choice best)
{
    size_t own[RANKS];
    size_t other[RANKS];
    if (!best.reading)
        return true;
    rank(c, own);
    rank(best, other);
    for (size_t i = 0; i < RANKS; i++) {
        if (own[i] != other[i])
            return own[i] > other[i];
    }
    return false;
}

/* A reading of any channel would see an entry twice if it passes two of the node's own channels. */
static bool is_in_field(const struct trial *t, const struct reading *any)
{
    for (const struct reading *r = t->reading; !any->channel && r < any; r++) {
        if (r->outlet == any->outlet && r->channel && (r->score[0].matches || r->score[1].matches))
            return true;
    }
    return false;
}

static struct choice apply_choose(const struct trial *t)
{
    struct choice best = {0};
    for (const struct reading *r = t->reading; r < t->reading + t->readings; r++) {
        for (struct choice c = {r, 0}; !r->flag && c.shift < SHIFTS; c.shift++) {
            if (is_apply(c) && !is_in_field(t, r) && is_better(c, best))
                best = c;
        }
    }
    return best;
}

/* The flag that all entries have, or that all lack. The best one keeps out most other values. NULL: there is none. */
static const struct reading *flag_choose(const struct trial *t, struct choice c, bool *holds)
{
    const struct score *all = score_of(c);
    const struct reading *best = NULL;
    size_t most = 0;
    for (const struct reading *r = c.reading + 1; r < t->reading + t->readings && r->flag; r++) {
        const struct score *with = &r->score[c.shift];
        const bool is_had = with->matches == all->matches;
        const size_t kept_out = is_had ? all->rows - with->rows : with->rows;
        const bool is_constant = (is_had && !r->is_blob) || !with->matches;
        if (is_constant && (!best || kept_out > most)) {
            best = r;
            most = kept_out;
            *holds = is_had;
        }
    }
    return best;
}

/* Runs may lack snapshots, so the name suggests the field. The engine believes a value only if the log agrees. */
static const char *snapshot_index(const struct reading *r)
{
    for (size_t i = 0; i < r->outlet->numbers.count; i++) {
        const char *number = r->outlet->numbers.text[i];
        if (number != r->number && name_matches(number, "snap|included"))
            return number;
    }
    return NULL;
}

static void apply_write(struct guess *g, const struct trial *t, struct choice c)
{
    const struct reading *r = c.reading;
    bool holds = false;
    const struct reading *flag = flag_choose(t, c, &holds);
    char *is_entry = flag ? flag_text(flag, holds) : NULL;
    char *is_other = flag ? flag_text(flag, !holds) : NULL;
    size_t size;
    FILE *out = xopen_memstream(&g->applies.node_lines, &size);
    owns_write(r->outlet, out);
    fclose(out);

    out = xopen_memstream(&g->applies.places, &size);
    fprintf(out, "\n# The node hands its entries to the state machine here.\noptional at %s\n", r->outlet->place);
    statement_write(r, r->number, c.shift, r->content, is_entry, out);
    if (flag && snapshot_index(r))
        statement_write(r, snapshot_index(r), c.shift, NULL, is_other, out);
    fclose(out);
    free(is_entry);
    free(is_other);
}

bool guess_applies_learn(struct guess *g, const struct probe_request *run, size_t runs, bool is_short,
                         struct drd_error *e)
{
    struct trial t = {.is_short = is_short};
    struct choice best = {0};
    for (size_t i = 0; g->outlets && i < g->outlets->count; i++)
        readings_add(&t, &g->outlets->one[i]);
    struct probe_file *file = t.readings ? trial_file(g, &t) : NULL;
    bool is_replayed = true;
    for (size_t i = 0; file && is_replayed && i < runs && !best.reading; i++) {
        is_replayed = trial_replay(&t, file, &run[i], e);
        best = apply_choose(&t);
    }
    if (best.reading)
        apply_write(g, &t, best);
    else
        g->applies.places = xstrdup("\n# No apply was found, so applies are not checked. Add `delivers`.\n");
    probe_file_free(file);
    map_fini(&t.seen);
    free(t.reading);
    return is_replayed;
}

void guess_applies_fini(struct guess *g)
{
    outlets_free(g->outlets);
    lines_free(&g->applies);
    g->outlets = NULL;
}
