#include "autopsy/report.h"

#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "autopsy/finding.h"
#include "autopsy/listing.h"
#include "util/alloc.h"
#include "util/text.h"

#define ROWS_MAX 20000
#define UUID_LENGTH 36
#define UUID_SHOWN 8

const char autopsy_limits[] = "Only a recording shows messages, timing, responses to clients, and the event and "
                              "source line of a fault. If the problem recurs, start the nodes under `drd record`.";

/* The first character of a column is its type: t text, n number, b truth value. */
static const char *const disk_columns[] = {
    "tnode",           "tpath",          "tsystem",     "tid",        "tcluster_id",   "nterm",          "tvote",
    "nsnapshot_index", "nfirst_index",   "nlast_index", "nlast_term", "ncommit_index", "napplied_index", "nrevision",
    "brunning",        "bmost_complete", NULL};
static const char *const member_columns[] = {"tnode", "tid", "tname", "taddress", "bvoter", NULL};
static const char *const finding_columns[] = {"tkind",        "bproblem",    "tnode", "tfile", "noffset",
                                              "nfirst_index", "nlast_index", "ttext", NULL};

/* --- reading --- */

static bool table_read(struct autopsy_table *t, struct store *run, const char *name, const char *const *column)
{
    char sql[400] = "SELECT ";
    for (t->column = column; column[t->columns]; t->columns++)
        text_appendf(sql, sizeof sql, "%s%s", t->columns ? "," : "", column[t->columns] + 1);
    text_appendf(sql, sizeof sql, " FROM %s ORDER BY rowid LIMIT %d", name, ROWS_MAX);

    sqlite3_stmt *select = NULL;
    size_t cells = 0;
    int status = sqlite3_prepare_v2(store_database(run), sql, -1, &select, NULL);
    for (; select && (status = sqlite3_step(select)) == SQLITE_ROW; t->rows++) {
        for (size_t i = 0; i < t->columns; i++) {
            const char *text = (const char *)sqlite3_column_text(select, (int)i);
            *ARRAY_ADD(t->cell, cells) = text ? xstrdup(text) : NULL;
        }
    }
    sqlite3_finalize(select);
    return status == SQLITE_DONE;
}

const char *autopsy_cell(const struct autopsy_table *t, size_t row, const char *column)
{
    size_t i = 0;
    while (strcmp(t->column[i] + 1, column) != 0)
        i++;
    const char *text = t->cell[row * t->columns + i];
    return text ? text : "";
}

bool autopsy_is_set(const struct autopsy_table *t, size_t row, const char *column)
{
    return *autopsy_cell(t, row, column) == '1';
}

enum finding_kind autopsy_kind_of(const char *id)
{
    size_t kind = 0;
    while (kind < FINDING_KIND_COUNT && strcmp(finding_kinds[kind].id, id) != 0)
        kind++;
    return (enum finding_kind)kind;
}

static bool has_kind(const struct autopsy_report *r, enum finding_kind kind)
{
    for (size_t i = 0; i < r->findings.rows; i++) {
        if (autopsy_kind_of(autopsy_cell(&r->findings, i, "kind")) == kind)
            return true;
    }
    return false;
}

/* Scripts read the count at the start of the line, so the first problem follows it. */
static void headline_make(struct autopsy_report *r)
{
    static const struct {
        const char *before, *after; /* the node's name; NULL: it is left out */
    } titles[FINDING_KIND_COUNT + 1] = {
        [FINDING_DAMAGED] = {"", " has a damaged file"},
        [FINDING_FOREIGN] = {"", " is of another cluster"},
        [FINDING_DUPLICATE] = {"", " is a copy of another node"},
        [FINDING_INCOMPLETE] = {"", " lacks data"},
        [FINDING_DIVERGED] = {"the log of ", " diverges"},
        [FINDING_DATABASES] = {"the database of ", " differs"},
        [FINDING_MEMBERS] = {"the database of ", " has different members"},
        [FINDING_APPLY_FAILED] = {"", " failed to apply an entry"},
        [FINDING_OLD_COPY] = {"", " may be an old copy"},
        [FINDING_LOST] = {"a majority has lost entries", NULL},
        [FINDING_MEMBER_TWICE] = {"", " is a member twice"},
        [FINDING_NO_MAJORITY] = {"they cannot form a majority", NULL},
        [FINDING_UNREACHABLE] = {"the stored address of ", " is outdated"},
        [FINDING_NEWER_DATA] = {"", " is older than its database"},
        [FINDING_CRASH_LOOP] = {"", " keeps failing"},
        [FINDING_FATAL] = {"", " ended with a fatal error"},
        [FINDING_UNREADABLE] = {"the data of ", " cannot be read"},
    };
    const enum finding_kind kind = autopsy_kind_of(r->kind);
    const char *before = titles[kind].before;
    const char *after = titles[kind].after;
    char count[TEXT_MAX] = "no";
    if (r->problems)
        text_count(r->problems, count, sizeof count);
    snprintf(r->headline, sizeof r->headline, "%.12s problem%s in the files of %zu node%s (%.30s)%s%.40s%.64s%.40s",
             count, r->problems > 1 ? "s" : "", r->disks.rows, r->disks.rows > 1 ? "s" : "",
             has_kind(r, FINDING_UNCHECKED) ? "Raft's data was not checked" : r->system, before ? ": " : "",
             before ? before : "", after ? r->node : "", after ? after : "");
}

struct autopsy_report *autopsy_report_read(struct store *run, struct drd_error *e)
{
    struct autopsy_report *r = xcalloc(1, sizeof *r);
    if (!table_read(&r->disks, run, "disk", disk_columns) || !table_read(&r->members, run, "member", member_columns) ||
        !table_read(&r->findings, run, "finding", finding_columns) || !r->disks.rows) {
        error_set(e, DRD_EXIT_FATAL, "%s: damaged: the results of its autopsy cannot be read", store_path(run));
        autopsy_report_free(r);
        return NULL;
    }

    for (size_t i = 0; i < r->findings.rows; i++)
        r->problems += autopsy_is_set(&r->findings, i, "problem");
    r->kind = r->problems ? autopsy_cell(&r->findings, 0, "kind") : "";
    r->text = r->problems ? autopsy_cell(&r->findings, 0, "text") : "";
    r->node = r->problems ? autopsy_cell(&r->findings, 0, "node") : "";
    size_t known = 0;
    while (known + 1 < r->disks.rows && text_is(autopsy_cell(&r->disks, known, "system"), LISTING_UNKNOWN))
        known++;
    r->system = autopsy_cell(&r->disks, known, "system");
    headline_make(r);
    return r;
}

static void table_fini(struct autopsy_table *t)
{
    for (size_t i = 0; i < t->rows * t->columns; i++)
        free(t->cell[i]);
    free(t->cell);
}

void autopsy_report_free(struct autopsy_report *r)
{
    if (!r)
        return;
    table_fini(&r->disks);
    table_fini(&r->members);
    table_fini(&r->findings);
    free(r);
}

/* --- text --- */

char *autopsy_short_id(const char *text)
{
    const size_t length = strlen(text);
    const bool is_uuid = length == UUID_LENGTH && text[UUID_SHOWN] == '-';
    return length ? text_visible(text, is_uuid ? UUID_SHOWN : length, 0) : xstrdup("-");
}

char *autopsy_members(const struct autopsy_report *r, size_t disk)
{
    const struct autopsy_table *t = &r->members;
    char **member = NULL;
    size_t count = 0;
    for (size_t i = 0; i < t->rows; i++) {
        if (strcmp(autopsy_cell(t, i, "node"), autopsy_cell(&r->disks, disk, "node")) != 0)
            continue;
        const char *name = autopsy_cell(t, i, "name");
        const char *address = *name ? "" : autopsy_cell(t, i, "address");
        char *id = autopsy_short_id(*name ? name : autopsy_cell(t, i, "id"));
        *ARRAY_ADD(member, count) = xasprintf("%s%s%s%s", id, *address ? " at " : "", address,
                                              autopsy_is_set(t, i, "voter") ? "" : " (no vote)");
        free(id);
    }
    if (count)
        qsort(member, count, sizeof *member, text_version_order);

    char *text = NULL;
    size_t length;
    FILE *out = xopen_memstream(&text, &length);
    for (size_t i = 0; i < count; i++) {
        fprintf(out, "%s%s", i ? ", " : "", member[i]);
        free(member[i]);
    }
    fclose(out);
    free(member);
    return text;
}

/* --- JSON --- */

static void table_json(const struct autopsy_table *t, const char *key, struct json_writer *j)
{
    jw_put_array(j, key);
    for (size_t row = 0; row < t->rows; row++) {
        jw_object(j);
        for (size_t i = 0; i < t->columns; i++) {
            const char *text = t->cell[row * t->columns + i];
            jw_key(j, t->column[i] + 1);
            if (!text || *t->column[i] == 't')
                jw_string(j, text);
            else if (*t->column[i] == 'b')
                jw_bool(j, *text == '1');
            else
                jw_uint(j, strtoull(text, NULL, 10));
        }
        jw_end(j);
    }
    jw_end(j);
}

void autopsy_report_json(const struct autopsy_report *r, struct json_writer *j)
{
    table_json(&r->findings, "findings", j);
    table_json(&r->disks, "nodes", j);
    table_json(&r->members, "members", j);
}
