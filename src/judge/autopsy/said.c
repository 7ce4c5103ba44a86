/* The digest of the logs, as findings. */
#include "autopsy/node_logs.h"

#include <stdlib.h>
#include <time.h>

#include "log/compare.h"
#include "log/digest.h"
#include "util/text.h"
#include "util/units.h"

const char *say_log_time(struct autopsy *a, const struct node_logs *logs, const char *word,
                         const struct complaint_place *at)
{
    if (!logs->file[at->process].has_times)
        return "";
    struct tm parts;
    char text[TEXT_MAX];
    const time_t seconds = (time_t)(at->time / SECOND);
    const bool is_last_day = at->time / SECOND / 86400 == logs->end / SECOND / 86400;
    gmtime_r(&seconds, &parts);
    strftime(text, sizeof text, is_last_day ? "%H:%M:%S" : "%b %d %H:%M:%S", &parts);
    return say(a, " %s %s", word, text);
}

static uint64_t nodes_of(const struct autopsy *a, const struct log_row *row)
{
    uint64_t nodes = 0;
    for (size_t i = 0; i < a->disks; i++) {
        for (size_t k = 0; k < row->nodes; k++)
            nodes |= text_is(a->disk[i].name, row->node[k]) ? NODE(i) : 0;
    }
    return nodes;
}

static enum finding_kind kind_of(const struct log_row *row)
{
    if (!row->is_shown)
        return FINDING_MORE_WARNING;
    return row->kind == LOG_ROW_USUAL ? FINDING_WARNING : FINDING_SAID;
}

static void row_report(struct autopsy *a, const struct node_logs *logs, const struct log_row *row)
{
    char text[COMPLAINT_TEXT], number[TEXT_MAX];
    const struct node_log *file = &logs->file[row->line->at.process];
    log_compare_quote(&logs->complaints, row->complaint, row->line->raw, text,
                      row->kind <= LOG_ROW_ERROR ? sizeof text : LOG_DIGEST_QUOTE);
    const bool differs = row->nodes > 1 && log_compare_nodes_differ(&logs->complaints, row->complaint, row->line->raw);
    finding_add(a, (struct finding){.kind = kind_of(row), .node = file->node, .file = file->name},
                "%s logged \"%s\" %s%s, in %s%s%s.", say_nodes(a, nodes_of(a, row)), text,
                row->count > 1 ? say(a, "%s times", text_count(row->count, number, sizeof number)) : "once",
                say_log_time(a, logs, row->count > 1 ? "since" : "at", &row->line->at), file->name,
                differs ? say(a, " (values from %s)", a->disk[file->node].name) : "",
                row->kind == LOG_ROW_LASTING ? ". The line repeats until the log ends" : "");
}

void said_report(struct autopsy *a, const struct node_logs *logs)
{
    const struct log_digest d = log_digest_make(&logs->complaints, NULL, 0, LOG_DIGEST_END);
    for (enum finding_kind kind = FINDING_SAID; kind <= FINDING_MORE_WARNING; kind++) {
        for (const struct log_row *row = d.row; row < d.row + d.count; row++) {
            if (kind_of(row) == kind && !map_get(&logs->quoted, row->complaint->template.shape))
                row_report(a, logs, row);
        }
    }
    if (d.left_out)
        finding_add(a, (struct finding){.kind = FINDING_UNREAD},
                    "DRD left out %zu kinds of log lines. Search the logs for them.", d.left_out);
    free(d.row);
}
