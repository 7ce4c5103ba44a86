#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "doc/fold.h"
#include "store/commit.h"
#include "store/hosts.h"
#include "store/missing.h"
#include "util/term.h"
#include "util/text.h"
#include "views/host_table.h"
#include "views/show.h"
#include "views/text_table.h"

#define COUNT 12 /* characters for a count, before its word */
#define WIDE 100   /* A narrower screen has no room for PID and STREAM. */

static void print_fact(struct run_view *v, const char *label, const char *key)
{
    char value[1024];
    if (store_fact(v->store, key, value, sizeof value) && *value)
        printf("%-11s%s\n", label, value);
}

/* The first line of them. */
static void print_notes(struct run_view *v)
{
    char value[1024];
    if (!store_fact(v->store, "notes", value, sizeof value) || !*value)
        return;
    size_t line = strcspn(value, "\n");
    printf("%-11s%.*s%s\n", "notes", (int)line, value, value[line] ? " ..." : "");
}

static void print_head(struct run_view *v, const struct census *census, bool color)
{
    char id[REFS_ID + 1], text[TEXT_MAX], count[TEXT_MAX], state[64] = "";
    store_fact(v->store, "state", state, sizeof state);
    const char *name = refs_name(v->path, id);
    printf("%-11s%s%s%s%s%s%s\n", "run", term_code(color, TERM_STRONG), name, term_code(color, TERM_PLAIN),
           name == id ? "  (" : "", name == id ? v->path : "", name == id ? ")" : "");
    char *command = service_command_text(v->store);
    if (*command) {
        printf("%-11s", "command");
        text_plain(command, stdout);
        putchar('\n');
    }
    free(command);
    char commit[COMMIT_SIZE];
    if (commit_of_run(v->store, commit))
        printf("%-11s%s%s\n", "commit", commit, commit_is_head(v->store) ? " (HEAD; may have had edits)" : "");
    char base[COMMIT_SIZE], merged[COMMIT_SIZE];
    if (commit_parents(v->store, base, merged))
        printf("%-11s%s\n%-11s%s\n", "merge of", merged, "into", base);
    print_fact(v, "recorded", "started");
    print_fact(v, "host", "host");
    print_fact(v, "kernel", "kernel");
    print_fact(v, "drd", "drd_version");
    printf("%-11s%s%s%s\n", "state", term_code(color, strcmp(state, "complete") ? TERM_WARN : TERM_GOOD), state,
           term_code(color, TERM_PLAIN));
    print_fact(v, "exit", "exit_status");
    print_notes(v);
    printf("%-11s%s\n", "duration", text_duration(v->end - v->begin, text, sizeof text));
    printf("%-11s%s, %s events\n", "size", text_size(show_file_size(v->path), text, sizeof text),
           text_count(census->events, count, sizeof count));
}

static size_t count_helpers(const struct run_view *v)
{
    size_t n = 0;
    for (size_t i = 0; i < v->count; i++)
        n += store_process_is_helper(&v->process[i]);
    return n;
}

enum { NODE, INCARNATION, PROGRAM, PID, START, DURATION, EVENTS, STREAM, END, CELLS };

static bool is_narrow(void)
{
    return verdict_width() && verdict_width() < WIDE;
}

static void row_put(struct text_table *t, const char *const cell[CELLS])
{
    for (int i = 0; i < CELLS; i++)
        if ((i != PID && i != STREAM) || !is_narrow())
            text_table_put(t, cell[i], i != NODE && i != PROGRAM && i != END);
}

static void process_put(struct text_table *t, const struct run_view *v, const struct store_process *p)
{
    char text[CELLS][SHOW_STATUS];
    text_number(p->incarnation, text[INCARNATION], TEXT_MAX);
    snprintf(text[PID], TEXT_MAX, "%d", p->pid);
    const char *const cell[CELLS] = {
        p->node, text[INCARNATION], text_base_name(p->exe), text[PID],
        text_duration(run_view_since(v, p->start), text[START], TEXT_MAX),
        p->end ? text_duration(p->end > p->start ? p->end - p->start : 0, text[DURATION], TEXT_MAX) : "?",
        text_count(p->events, text[EVENTS], TEXT_MAX), text_size(p->bytes, text[STREAM], TEXT_MAX),
        show_is_killed(v, p) ? "killed by DRD" : show_status(v, p, text[END])};
    row_put(t, cell);
}

static void print_processes(const struct run_view *v, bool color, bool all)
{
    size_t helpers = count_helpers(v);
    all = all || helpers == v->count;
    struct text_table *t = text_table_create(is_narrow() ? CELLS - 2 : CELLS, 0, color, stdout);
    text_table_fit(t, verdict_width());
    putchar('\n');
    row_put(t, (const char *[]){"NODE", "#", "PROGRAM", "PID", "START", "DURATION", "EVENTS", "STREAM", "END"});
    for (size_t i = 0; i < v->count; i++)
        if (all || !store_process_is_helper(&v->process[i]))
            process_put(t, v, &v->process[i]);
    text_table_finish(t);
    if (!all && helpers)
        printf("and %zu other process%s (--all lists them)\n", helpers, helpers == 1 ? "" : "es");
}

/* In columns, downwards: the kinds of a run fit on a screen. */
static void print_tallies(const char *title, const struct tally *t, size_t n, bool color)
{
    size_t longest = 0;
    for (size_t i = 0; i < n; i++)
        longest = MAX(longest, strlen(t[i].name));
    size_t columns = MAX(1, (size_t)term_width() / (COUNT + longest));
    size_t lines = (n + columns - 1) / columns;
    printf("\n%s%s%s\n", term_code(color, TERM_STRONG), title, term_code(color, TERM_PLAIN));
    for (size_t line = 0; line < lines; line++) {
        for (size_t i = line; i < n; i += lines) {
            char count[TEXT_MAX];
            bool last = i + lines >= n;
            printf("%10s  %-*s", text_count(t[i].count, count, sizeof count), last ? 0 : (int)longest, t[i].name);
        }
        putchar('\n');
    }
    if (!n)
        puts("      none");
}

static void print_message_type(void *context, const char *type, uint64_t count)
{
    char text[TEXT_MAX];
    *(bool *)context = true;
    printf("%10s  %s\n", text_count(count, text, sizeof text), type);
}

static void print_completeness(const struct run_view *v, bool color)
{
    printf("\n%sINCOMPLETE%s\n", term_code(color, TERM_STRONG), term_code(color, TERM_PLAIN));
    size_t shown = 0;
    for (size_t i = 0; i < v->count; i++) {
        const struct store_process *p = &v->process[i];
        char name[128];
        if (p->complete)
            continue;
        shown++;
        event_name(p, p->event_base + p->events, name, sizeof name);
        printf("      %s (process %" PRIu32 ") is recorded only up to %s: %s\n", p->node, p->number, name,
               p->incomplete_reason ? p->incomplete_reason : "its recording ends there");
    }
    if (!shown)
        puts("      none");
}

static void print_preemptions(const struct census *census, bool color)
{
    if (!census->unverified && !census->timed && !census->polling)
        return;
    printf("\n%sINEXACT PREEMPTIONS%s\n", term_code(color, TERM_STRONG), term_code(color, TERM_PLAIN));
    if (census->unverified)
        printf("      %" PRIu64 " at a point that was not verified as unique\n", census->unverified);
    if (census->timed)
        printf("      %" PRIu64 " at a point that a replay finds by time\n", census->timed);
    if (census->polling)
        printf("      %" PRIu64 " in a loop whose rounds the simulator could not count\n", census->polling);
    puts("      A replay may diverge after them. See docs/limits.md.");
}

static void print_missing(const struct missing_list *l, bool color)
{
    char text[512];
    if (!l->count)
        return;
    printf("\n%sMISSING%s\n", term_code(color, TERM_STRONG), term_code(color, TERM_PLAIN));
    for (size_t i = 0; i < l->count; i++) {
        missing_text(&l->item[i], text, sizeof text);
        printf("      %s\n", text);
    }
}

/* Not the bytes of clients and others whose protocol nobody knows. */
static void print_understood(struct run_view *v)
{
    uint64_t read, all;
    show_understood(v, &read, &all);
    if (all && read == all)
        puts("      all bytes of known protocols were read");
    else if (all)
        printf("      %.1f %% of the bytes of known protocols were read\n", 100.0 * (double)read / (double)all);
}

bool show_text(struct cmd_context *c, struct run_view *v, const struct census *census, bool helpers)
{
    bool any = false;
    uint64_t raft;
    char count[TEXT_MAX];
    struct missing_list missing;
    if (!missing_read(v->store, &missing, &c->error))
        return false;
    print_head(v, census, c->color);
    if (hosts_are_merged(v->store))
        putchar('\n');
    host_table_print(v, c->color);
    print_processes(v, c->color, helpers);
    print_missing(&missing, c->color);
    missing_fini(&missing);
    print_tallies("EVENTS BY KIND", census->kind, census->kinds, c->color);
    printf("\n%sMESSAGES BY TYPE%s\n", term_code(c->color, TERM_STRONG), term_code(c->color, TERM_PLAIN));
    if (!show_message_types(v, print_message_type, &any, &raft, &c->error))
        return false;
    if (!any)
        puts("      none");
    if (raft)
        printf("      in all, %s Raft message%s\n", text_count(raft, count, sizeof count), text_plural(raft));
    print_understood(v);
    print_tallies("UNHANDLED CALLS", census->unhandled, census->unhandleds, c->color);
    print_preemptions(census, c->color);
    print_completeness(v, c->color);
    return true;
}
