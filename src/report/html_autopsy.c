/* The parts of the page about a run that was made from data directories. */
#include <stdlib.h>
#include <string.h>

#include "autopsy/finding.h"
#include "autopsy/report.h"
#include "report/html.h"

#define FINDINGS_SHOWN 12 /* in one card */

static const char *const problem_titles[FINDING_KIND_COUNT] = {
    [FINDING_DAMAGED] = "Damaged files",
    [FINDING_FOREIGN] = "A node of a different cluster",
    [FINDING_DUPLICATE] = "Two copies of one node",
    [FINDING_INCOMPLETE] = "Incomplete data",
    [FINDING_DIVERGED] = "The logs diverge",
    [FINDING_DATABASES] = "The databases differ",
    [FINDING_OLD_COPY] = "An old copy",
    [FINDING_LOST] = "Lost entries",
    [FINDING_MEMBER_TWICE] = "A node is a member twice",
    [FINDING_NO_MAJORITY] = "No majority",
};

/* Lists the findings of one kind, or all notes if `kind` is NULL. Writes nothing if there are none. */
static void put_card(const struct autopsy_table *t, const char *kind, const char *title, FILE *out)
{
    size_t count = 0;
    for (size_t i = 0; i < t->rows; i++) {
        const bool is_wanted = kind ? !strcmp(autopsy_cell(t, i, "kind"), kind) : !autopsy_is_set(t, i, "problem");
        if (!is_wanted || count++ >= FINDINGS_SHOWN)
            continue;
        if (count == 1)
            fprintf(out, "<div class=\"card%s\"><h3>%s</h3>\n", kind ? " problem" : "", title);
        fputs("<p>", out);
        html_put(out, autopsy_cell(t, i, "text"));
        fputs("</p>\n", out);
    }
    if (count > FINDINGS_SHOWN)
        fprintf(out, "<p class=\"hint\"><code>drd explain --json</code> lists %zu more.</p>\n", count - FINDINGS_SHOWN);
    fputs(count ? "</div>\n" : "", out);
}

void report_autopsy_findings(const struct autopsy_report *a, FILE *out)
{
    for (size_t kind = 0; kind < FINDING_KIND_COUNT; kind++) {
        if (finding_kinds[kind].heading)
            put_card(&a->findings, finding_kinds[kind].id, problem_titles[kind] ?: finding_kinds[kind].heading, out);
    }
    put_card(&a->findings, NULL, "Notes", out);
}

/* One row of the table. A row that is empty for every node is left out. */
static void put_row(const struct autopsy_table *t, const char *column, const char *title, FILE *out)
{
    bool has_value = false;
    for (size_t i = 0; i < t->rows; i++)
        has_value |= *autopsy_cell(t, i, column) != '\0';
    if (!has_value)
        return;

    fprintf(out, "<tr><th scope=\"row\">%s</th>", title);
    for (size_t i = 0; i < t->rows; i++) {
        const char *value = autopsy_cell(t, i, column);
        fputs("<td>", out);
        html_put(out, *value ? value : "–");
        fputs("</td>", out);
    }
    fputs("</tr>\n", out);
}

static void put_members(const struct autopsy_report *a, FILE *out)
{
    if (!a->members.rows)
        return;

    fputs("<tr><th scope=\"row\">members</th>", out);
    for (size_t i = 0; i < a->disks.rows; i++) {
        char *members = autopsy_members(a, i);
        fputs("<td>", out);
        html_put(out, *members ? members : "–");
        fputs("</td>", out);
        free(members);
    }
    fputs("</tr>\n", out);
}

static void put_head(const struct autopsy_table *t, FILE *out)
{
    fputs("<thead><tr><th scope=\"col\">node</th>", out);
    for (size_t i = 0; i < t->rows; i++) {
        fputs("<th scope=\"col\">", out);
        html_put(out, autopsy_cell(t, i, "node"));
        if (autopsy_is_set(t, i, "most_complete"))
            fputs(" <span class=\"tag best\">most complete log</span>", out);
        fputs("</th>", out);
    }
    fputs("</tr></thead>\n", out);
}

void report_disks(const struct report *r, size_t run, FILE *out)
{
    static const char *const rows[][2] = {{"term", "term"},
                                          {"vote", "voted for"},
                                          {"snapshot_index", "snapshot index"},
                                          {"first_index", "first index"},
                                          {"last_index", "last index"},
                                          {"last_term", "last log term"},
                                          {"commit_index", "commit index"},
                                          {"applied_index", "applied index"},
                                          {"revision", "revision"},
                                          {"id", "id"},
                                          {"cluster_id", "cluster id"},
                                          {"path", "path"}};
    const struct autopsy_report *a = r->run[run].verdict->autopsy;
    if (!a)
        return;

    fputs("<div class=\"wide\" tabindex=\"0\" role=\"group\" aria-label=\"Nodes\"><table class=\"disks\">", out);
    put_head(&a->disks, out);
    fputs("<tbody>\n", out);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        put_row(&a->disks, rows[i][0], rows[i][1], out);
    put_members(a, out);
    fputs("</tbody></table></div>\n", out);
}
