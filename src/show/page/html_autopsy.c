/* The parts of the page about a run that was made from data directories. */
#include <inttypes.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "autopsy/report.h"
#include "doc/draw.h"
#include "page/html.h"

#define LOG_ROWS 8
#define LOG_ROWS_BEFORE 3 /* before the first index that differs */
#define TERM_COLORS 8     /* the classes t0 to t7 of page.css */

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
        html_put_between(out, "<td>", *value ? value : "–", "</td>");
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
        html_put_between(out, "<td>", *members ? members : "–", "</td>");
        free(members);
    }
    fputs("</tr>\n", out);
}

static void put_head(const struct autopsy_table *t, const char *corner, bool tags_best, FILE *out)
{
    fprintf(out, "<thead><tr><th scope=\"col\">%s</th>", corner);
    for (size_t i = 0; i < t->rows; i++) {
        fputs("<th scope=\"col\">", out);
        html_put(out, autopsy_cell(t, i, "node"));
        if (tags_best && autopsy_is_set(t, i, "most_complete"))
            fputs(" <span class=\"tag best\">best log</span>", out);
        fputs("</th>", out);
    }
    fputs("</tr></thead>\n<tbody>\n", out);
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
    put_head(&a->disks, "node", true, out);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        put_row(&a->disks, rows[i][0], rows[i][1], out);
    put_members(a, out);
    fputs("</tbody></table></div>\n<p class=\"hint limits\">", out);
    html_prose(autopsy_limits, out);
    fputs("</p>\n", out);
}

/* --- the logs, including entries that a snapshot already covers --- */

static uint64_t number_of(const struct autopsy_table *t, size_t row, const char *column)
{
    return strtoull(autopsy_cell(t, row, column), NULL, 10);
}

/* The index of the first finding about logs that differ; 0 if there is none. */
static uint64_t divergent_index(const struct autopsy_table *findings)
{
    for (size_t i = 0; i < findings->rows; i++) {
        const char *kind = autopsy_cell(findings, i, "kind");
        if (!strcmp(kind, finding_kinds[FINDING_DIVERGED].id) || !strcmp(kind, finding_kinds[FINDING_UNCOMMITTED].id))
            return number_of(findings, i, "first_index");
    }
    return 0;
}

static void put_entry(sqlite3_stmt *select, const struct autopsy_table *disks, size_t disk, uint64_t index, FILE *out)
{
    sqlite3_reset(select);
    sqlite3_bind_text(select, 1, autopsy_cell(disks, disk, "node"), -1, SQLITE_STATIC);
    sqlite3_bind_int64(select, 2, (sqlite3_int64)index);
    if (sqlite3_step(select) != SQLITE_ROW) {
        fputs(index <= number_of(disks, disk, "snapshot_index") ? "<td>(snapshot)</td>" : "<td>–</td>", out);
        return;
    }

    const uint64_t term = (uint64_t)sqlite3_column_int64(select, 0);
    fprintf(out, "<td class=\"t%" PRIu64 "\"><strong>%" PRIu64 "</strong> ", term % TERM_COLORS, term);
    html_put(out, (const char *)sqlite3_column_text(select, 1) ?: "");
    fputs("</td>", out);
}

void report_autopsy_logs(const struct report_run *run, FILE *out)
{
    static const char query[] = "SELECT term, iif(type = 'command', ifnull(text, '#' || digest), type) FROM entry"
                                " WHERE node = ?1 AND log_index = ?2";
    const struct autopsy_table *disks = &run->verdict->autopsy->disks;
    const uint64_t divergent = divergent_index(&run->verdict->autopsy->findings);
    uint64_t last = 0;
    for (size_t i = 0; i < disks->rows; i++)
        last = MAX(last, number_of(disks, i, "last_index"));
    if (divergent)
        last = MIN(last, divergent + LOG_ROWS - LOG_ROWS_BEFORE - 1);

    sqlite3_stmt *select = NULL;
    if (!last || sqlite3_prepare_v2(store_database(run->store), query, -1, &select, NULL) != SQLITE_OK)
        return;

    fputs("<div class=\"wide\" tabindex=\"0\" role=\"group\" aria-label=\"Logs\"><table class=\"logs\">", out);
    fprintf(out, "<caption>Term and entry %s</caption>\n",
            divergent ? "around the first difference (✗)" : "at the end of the logs");
    put_head(disks, "index", false, out);
    for (uint64_t left = MIN(last, LOG_ROWS); left > 0; left--) {
        const uint64_t index = last - left + 1;
        fprintf(out, "<tr%s><th scope=\"row\">%s%" PRIu64 "</th>", index == divergent ? " class=\"divergent\"" : "",
                index == divergent ? "✗ " : "", index);
        for (size_t i = 0; i < disks->rows; i++)
            put_entry(select, disks, i, index, out);
        fputs("</tr>\n", out);
    }
    fputs("</tbody></table></div>\n", out);
    sqlite3_finalize(select);
}
