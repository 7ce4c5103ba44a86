/* The findings in data directories that nobody recorded. */
#include <stdlib.h>
#include <string.h>

#include "autopsy/listing.h"
#include "autopsy/report.h"
#include "describe/describe.h"
#include "util/alloc.h"
#include "util/text.h"

#define SAME_KIND_SHOWN 6

static enum section section_of(enum finding_kind kind)
{
    static const enum section sections[FINDING_KIND_COUNT] = {
        [FINDING_DAMAGED] = SECTION_FILES,
        [FINDING_FOREIGN] = SECTION_CLUSTER,
        [FINDING_DUPLICATE] = SECTION_CLUSTER,
        [FINDING_INCOMPLETE] = SECTION_FILES,
        [FINDING_DIVERGED] = SECTION_FILES,
        [FINDING_DATABASES] = SECTION_FILES,
        [FINDING_MEMBERS] = SECTION_CLUSTER,
        [FINDING_APPLY_FAILED] = SECTION_FAILED,
        [FINDING_OLD_COPY] = SECTION_FILES,
        [FINDING_LOST] = SECTION_FILES,
        [FINDING_MEMBER_TWICE] = SECTION_CLUSTER,
        [FINDING_NO_MAJORITY] = SECTION_CLUSTER,
        [FINDING_UNREACHABLE] = SECTION_CLUSTER,
        [FINDING_NEWER_DATA] = SECTION_CLUSTER,
        [FINDING_CRASH_LOOP] = SECTION_FAILED,
        [FINDING_FATAL] = SECTION_FAILED,
        [FINDING_UNREADABLE] = SECTION_FILES,
        [FINDING_OUTLIVED] = SECTION_CLUSTER,
        [FINDING_ADDRESS] = SECTION_CLUSTER,
        [FINDING_VERSIONS] = SECTION_CLUSTER,
        [FINDING_VERSION_CHANGED] = SECTION_CLUSTER,
        [FINDING_SETTINGS_CHANGED] = SECTION_CLUSTER,
        [FINDING_FILES] = SECTION_FILES,
        [FINDING_RESTARTED] = SECTION_SAID,
        [FINDING_SAID] = SECTION_SAID,
        [FINDING_WARNING] = SECTION_SAID,
        [FINDING_MORE_WARNING] = SECTION_SAID,
    };
    return kind < FINDING_KIND_COUNT && sections[kind] ? sections[kind] : SECTION_NOTE;
}

/* Adds the warnings of one kind, which begin at `first`. Returns their number. */
static size_t warnings_say(struct doc *d, const struct autopsy_table *t, size_t first, bool is_short)
{
    const char *kind = autopsy_cell(t, first, "kind");
    const bool is_counted = is_short && autopsy_kind_of(kind) == FINDING_MORE_WARNING;
    size_t end = first;
    doc_section_continue(d, SECTION_SAID);
    for (; end < t->rows && text_is(kind, autopsy_cell(t, end, "kind")); end++) {
        if (!is_counted)
            doc_line(d, "%s", autopsy_cell(t, end, "text"));
    }
    if (is_counted)
        doc_line(d, "and %zu more (drd explain -v)", end - first);
    return end - first;
}

static bool repeats(const struct autopsy_table *t, size_t row, const char *column)
{
    return row && text_is(autopsy_cell(t, row, column), autopsy_cell(t, row - 1, column));
}

static void findings_say(struct doc *d, const struct explanation *x, bool problems)
{
    const struct autopsy_table *t = &x->verdict->autopsy->findings;
    size_t same = 0;
    for (size_t i = 0; i < t->rows; i++) {
        const enum finding_kind kind = autopsy_kind_of(autopsy_cell(t, i, "kind"));
        const bool is_warning = kind >= FINDING_SAID && kind <= FINDING_MORE_WARNING;
        if (!problems && is_warning) {
            i += warnings_say(d, t, i, x->is_short) - 1;
            continue;
        }
        same = repeats(t, i, "kind") && repeats(t, i, "node") ? same + 1 : 0;
        if (autopsy_is_set(t, i, "problem") != problems || same > SAME_KIND_SHOWN)
            continue;
        doc_section_continue(d, section_of(kind));
        doc_say(d, problems ? DOC_BAD : DOC_PLAIN, NULL, "%s",
                same < SAME_KIND_SHOWN ? autopsy_cell(t, i, "text") : "and more (see --json)");
    }
}

static void best_log_section(struct doc *d, const struct autopsy_table *t)
{
    size_t count = 0;
    size_t last = 0;
    doc_section(d, SECTION_BEST_LOG);
    for (size_t i = 0; i < t->rows; i++) {
        if (!autopsy_is_set(t, i, "most_complete"))
            continue;
        if (count++)
            doc_append(d, ", %s", autopsy_cell(t, i, "node"));
        else
            doc_line(d, "%s", autopsy_cell(t, i, "node"));
        last = i;
    }
    if (count)
        doc_append(d, ": the most complete log ends at index %llu of term %llu.",
                   strtoull(autopsy_cell(t, last, "last_index"), NULL, 10),
                   strtoull(autopsy_cell(t, last, "last_term"), NULL, 10));
}

static void nodes_section(struct doc *d, const struct autopsy_table *t)
{
    static const char *const columns[][2] = {{"node", "node"},
                                             {"id", "id"},
                                             {"term", "term"},
                                             {"vote", "vote"},
                                             {"snapshot_index", "snapshot"},
                                             {"first_index", "first"},
                                             {"last_index", "last"},
                                             {"commit_index", "commit"},
                                             {"applied_index", "applied"}};
    enum { COLUMNS = sizeof columns / sizeof *columns };
    size_t width[COLUMNS] = {0}; /* 0: no node has a value */
    for (size_t i = 0; i < t->rows * COLUMNS; i++) {
        const size_t column = i % COLUMNS;
        const char *value = autopsy_cell(t, i / COLUMNS, columns[column][0]);
        char *text = autopsy_short_id(value);
        const size_t least = strlen(columns[column][1]);
        const size_t needed = text_columns(text) > least ? text_columns(text) : least;
        if (*value && needed > width[column])
            width[column] = needed;
        free(text);
    }

    doc_section(d, SECTION_NODES);
    for (size_t row = 0; row <= t->rows; row++) {
        int padding = 0;
        doc_say(d, DOC_GRID, NULL, "%s", "");
        for (size_t column = 0; column < COLUMNS; column++) {
            char *text = autopsy_short_id(row ? autopsy_cell(t, row - 1, columns[column][0]) : columns[column][1]);
            if (width[column]) {
                doc_append(d, "%*s%s", padding, "", text);
                padding = (int)(width[column] + 2 - text_columns(text));
            }
            free(text);
        }
    }
}

/* "n1, n2, n3; cluster id 4f2a". To be freed. */
static char *members_words(const struct autopsy_report *r, size_t disk)
{
    const char *cluster = autopsy_cell(&r->disks, disk, "cluster_id");
    char *members = autopsy_members(r, disk);
    if (!*cluster)
        return members;

    char *text = xasprintf("%s%scluster id %s", members, *members ? "; " : "", cluster);
    free(members);
    return text;
}

/* Nodes with the same members share a row. */
static void members_section(struct doc *d, const struct autopsy_report *r)
{
    const size_t count = r->disks.rows;
    char **line = xcalloc(count, sizeof *line);
    for (size_t i = 0; i < count; i++)
        line[i] = members_words(r, i);

    doc_section(d, SECTION_NODES);
    for (size_t i = 0; i < count; i++) {
        if (!*line[i])
            continue;
        doc_line(d, "members on %s", autopsy_cell(&r->disks, i, "node"));
        for (size_t k = i + 1; k < count; k++) {
            if (text_is(line[i], line[k])) {
                doc_append(d, ", %s", autopsy_cell(&r->disks, k, "node"));
                *line[k] = '\0';
            }
        }
        doc_append(d, ": %s", line[i]);
    }
    if (!r->members.rows)
        doc_line(d, "The files hold no configuration that DRD can read.");
    for (size_t i = 0; i < count; i++)
        free(line[i]);
    free(line);
}

static void autopsy_sections(struct doc *d, const struct explanation *x)
{
    const struct autopsy_report *r = x->verdict->autopsy;
    doc_section(d, SECTION_VERDICT);
    doc_line(d, "%s", r->headline);
    findings_say(d, x, true);
    best_log_section(d, &r->disks);
    findings_say(d, x, false);
    if (!text_is(r->system, LISTING_UNKNOWN)) {
        nodes_section(d, &r->disks);
        members_section(d, r);
    }
    doc_section(d, SECTION_NOT_SEEN);
    doc_line(d, "%s", autopsy_limits);
}

static void autopsy_title(const struct verdict *v, char out[DIAGNOSTIC_TEXT])
{
    text_copy(v->autopsy->headline, out, DIAGNOSTIC_TEXT);
}

static void autopsy_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    (void)run;
    const struct autopsy_report *r = c->verdict.autopsy;
    out->word = "problems";
    snprintf(out->title, sizeof out->title, "data directories: %s", r->kind);
    for (char *underscore; (underscore = strchr(out->title, '_'));)
        *underscore = ' ';
    snprintf(out->story, sizeof out->story, "%s", r->text);
}

const struct describer autopsy_describer = {
    .summary = autopsy_summary,
    .sections = autopsy_sections,
    .title = autopsy_title,
    .badge = "Problems",
};
