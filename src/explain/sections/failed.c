/* FAILED: the error message, how the command ended, and which nodes and other tests failed. */
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "account/account.h"
#include "account/exit_groups.h"
#include "log/last_lines.h"
#include "sections/account.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define OTHERS_NAMED 10
#define LAST_LINES 8 /* of a node that exited; half as many for its further kinds of exits */
#define ROW_TEXT 1100
#define REASON_LONGEST 550
#define STAMP_LAG_NS 2000000 /* the shim's STAMP_INTERVAL */

static void describe_end(const struct failure_ending *end, uint64_t duration, char *out, size_t size)
{
    char after[TEXT_MAX + 8] = "", time[TEXT_MAX], signal[TEXT_MAX];
    if (duration)
        snprintf(after, sizeof after, " after %s", text_duration(duration, time, sizeof time));
    switch (end->end) {
    case FAILURE_END_EXIT: snprintf(out, size, "exited with status %d%s", end->status, after); break;
    case FAILURE_END_SIGNAL:
        snprintf(out, size, "was killed by %s%s", text_signal(end->status, signal, sizeof signal), after);
        break;
    case FAILURE_END_TIMEOUT: snprintf(out, size, "timed out%s (exit status %d)", after, end->status); break;
    case FAILURE_END_UNKNOWN: snprintf(out, size, "had not ended when the recording stopped"); break;
    }
}

void account_title(const struct account *a, char *out, size_t size)
{
    char end[160];
    *out = '\0';
    if (!a || !a->failed)
        return;
    bool has_hung = a->failure->command.end == FAILURE_END_TIMEOUT && a->item && !a->item->message[0];
    if (has_hung) {
        snprintf(out, size, "%s: did not finish", a->item->test);
        return;
    }
    if (a->is_stuck && !account_is_telling(a)) {
        snprintf(out, size, "`%s` did not finish", a->command);
        return;
    }
    if (a->item) {
        account_item(a->item, out, size);
        return;
    }
    describe_end(&a->failure->command, a->failure->duration, end, sizeof end);
    if (a->frames && a->frame[0].line)
        snprintf(out, size, "`%s` %s, in %s, %s:%u", a->command, end, a->frame[0].function,
                 text_base_name(a->frame[0].file), a->frame[0].line);
    else
        snprintf(out, size, "`%s` %s, and printed no error message", a->command, end);
}

/* The command of a named test is mostly a path and that name again, and the first screen has little room. */
static void command_say(struct doc *d, const struct account *a)
{
    char end[160];
    describe_end(&a->failure->command, a->failure->duration, end, sizeof end);
    char *program = xstrndup(a->command, strcspn(a->command, " "));
    const bool is_long = strlen(a->command) + strlen(end) + strlen("`` ") > DOC_ROW;
    const bool is_of_cargo = strstr(program, "/deps/") || !fnmatch("*/build/*/out/*", program, 0);
    const bool is_test_program = strstr(a->command, "-test.run") || is_of_cargo;
    if (is_long && is_test_program && a->item->test[0])
        doc_line(d, "`%s ...` %s", text_base_name(program), end);
    else
        doc_line(d, "`%s` %s", a->command, end);
    free(program);
}

/* ---- nodes that ended ---- */

static void how_say(struct doc *d, const struct account *a, const struct account_ending *end)
{
    char how[400];
    if (end->group) {
        exit_group_text(a->exits, end->group, how, sizeof how);
        doc_say(d, DOC_PLAIN, end->event, "%s", how);
        return;
    }

    const bool is_killed = WIFSIGNALED(end->status);
    const struct failure_ending ending = {.end = is_killed ? FAILURE_END_SIGNAL : FAILURE_END_EXIT,
                                          .status = is_killed ? WTERMSIG(end->status) : WEXITSTATUS(end->status)};
    describe_end(&ending, 0, how, sizeof how);
    doc_say(d, DOC_PLAIN, end->event, "%.100s %s%s", end->process->node, how,
            end->is_unplanned ? ", which neither DRD nor the test sent" : "");
}

/* Whether the first row has the node's reason already. */
static bool is_repeated(const struct account *a, const struct account_ending *end, const char *reason)
{
    const char *message = a->item ? a->item->message : "";
    if (a->exits->count > 1)
        return false;
    if (strstr(message, reason))
        return true;
    if (!*message || !account_is_telling(a))
        return false;

    const bool is_of_node = end->group && a->item->process != a->failure->command.process;
    const bool is_own_message = a->item->process == end->process->number || is_of_node;
    const bool has_root = end->group && *end->group->first->root;
    return is_own_message && !has_root && strstr(reason, message);
}

/* Only the first node of a group was replayed. */
static void site_say(struct doc *d, const struct account *a, const struct account_ending *end)
{
    char place[300];
    const struct replay_frame *frame = a->is_at_site ? a->frame : &end->site->place;
    account_frame_text(frame, place, sizeof place);
    if (end->group && end->group->count > 1)
        doc_append(d, ", first %s", end->process->node);
    doc_append(d, " in %s", place);
    if (frame->line)
        doc_append(d, " (%s:%u)", text_base_name(frame->file), frame->line);
}

/* A restart loop keeps only the lines of its latest starts. */
static const struct store_process *quoted_process(const struct account *a, const struct account_ending *end)
{
    const struct incident *ended = incidents_end_of(a->incidents, end->process);
    return end->group && ended && ended->is_supervised ? end->group->last->process : end->process;
}

static bool is_descendant(const struct run *run, const struct store_process *p, uint32_t ancestor)
{
    while (p && p->parent != ancestor && p->parent < p->number)
        p = store_process_find(run->process, run->processes, p->parent);
    return p && p->parent == ancestor;
}

/* Time stamps lag, so a child for which the process has waited may seem to end after it. */
static uint64_t end_with_children(const struct run *run, const struct store_process *p)
{
    uint64_t end = p->end;
    for (const struct store_process *child = run->process; child < run->process + run->processes; child++) {
        if (child->end > end && child->end <= p->end + STAMP_LAG_NS && is_descendant(run, child, p->number))
            end = child->end;
    }
    return end;
}

static void ending_say(struct doc *d, const struct account *a, const struct run *run, const struct account_ending *end)
{
    const struct store_process *p = quoted_process(a, end);
    const struct last_line *last = NULL;
    const bool is_read_to_end = end->group || p->end <= a->incidents->end;
    const size_t most = end->group && end->group != a->exits->item ? LAST_LINES / 2 : LAST_LINES;
    const uint64_t until = end_with_children(run, p);
    const size_t lines = is_read_to_end ? incidents_last_lines(a->incidents, p, until, most, &last) : 0;

    char reason[REASON_LONGEST] = "";
    const bool has_site_message = end->site && *end->site->message;
    if (has_site_message)
        text_copy(end->site->message, reason, sizeof reason);
    else if (end->is_quoted && end->group)
        exit_message_text(end->group->first, reason, sizeof reason);
    else if (end->is_quoted)
        text_copy(end->error->text, reason, sizeof reason);
    else if (lines == 1)
        last_line_quote(last, reason, INCIDENT_TEXT);

    how_say(d, a, end);
    if (end->site)
        site_say(d, a, end);
    const bool is_last_line = end->is_sudden && !end->is_quoted && !has_site_message;
    const bool is_logged = end->is_quoted && end->group && !has_site_message;
    const char *joint = is_logged ? exit_message_joint(end->group->first) : ": ";
    if (*reason && !is_repeated(a, end, reason))
        doc_append(d, "%s%s", is_last_line ? "; its last line was: " : joint, reason);
    if (lines < 2 || account_is_failed_test(a, p))
        return;

    for (const struct last_line *line = last; line < last + lines; line++) {
        char event[CLAIM_EVENT], quote[INCIDENT_TEXT];
        conclusion_name_event(run, line->at.process, line->at.sequence, event, sizeof event);
        last_line_quote(line, quote, sizeof quote);
        doc_say(d, DOC_PLAIN, event, "| %s", quote)->writer = p;
    }
}

/* ---- the section ---- */

static void other_tests_say(struct doc *d, const struct account *a)
{
    const size_t named = MIN(a->other_tests, OTHERS_NAMED);
    for (size_t i = 0; i < named; i++) {
        char text[ROW_TEXT];
        account_item(a->other_test[i].item, text, sizeof text);
        doc_say(d, DOC_PLAIN, a->other_test[i].event, "%s", text);
    }
    const uint64_t more = a->other_tests - named + a->failure->more;
    if (more)
        doc_line(d, "%" PRIu64 " more failed: drd explain --json has %s", more,
                 a->failure->more ? "the first of them" : "all of them");
}

void failed_section(struct doc *d, const struct account *a, const struct run *run)
{
    char text[ROW_TEXT];
    account_title(a, text, sizeof text);
    doc_section(d, SECTION_FAILED);
    doc_say(d, DOC_BAD, a->event, "%s", text);

    char why[400];
    const bool ends_itself = !a->is_stuck && !a->verdict->promise && !a->verdict->exhaustion;
    if (ends_itself && a->item)
        command_say(d, a);
    if (ends_itself && store_fact(run->store, "world_end_text", why, sizeof why))
        doc_line(d, "The simulator ended it: %s", why);

    for (size_t i = 0; i < a->endings; i++)
        ending_say(d, a, run, &a->ending[i]);
    if (a->other_exits)
        doc_line(d, "%zu more exit%s had another message: see drd explain --json", a->other_exits,
                 text_plural(a->other_exits));
    other_tests_say(d, a);
    if (a->disk_error) {
        incident_words(a->disk_error, text, sizeof text);
        doc_say(d, DOC_PLAIN, a->disk_event, "%s", text);
    }
}
