#include "printed/state.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "printed/state_copies.h"
#include "printed/state_node.h"
#include "printed/state_output.h"
#include "printed/state_tails.h"
#include "printed/watch.h"
#include "sources/facts.h"
#include "store/redact.h"
#include "store/watch_setting.h"
#include "suite/suite.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define VERSION "4." FACTS_VERSION " " /* Raise it when the reader changes: runs are then read again. */
#define WARNINGS_FACT "state_warnings"
#define OMISSIONS_FACT "watch_omissions"
#define GAP_LINES 3   /* Two threads that print at once spoil two lines, and the next line makes up for those. */
#define IDS_MOST 2000 /* The model's time grows with the square of the nodes: 12,000 of them take eight seconds. */
#define TOO_MANY_IDS "the run has more than 2,000 ids; print the node's own id, which never changes"

enum summary_flag {
    HAS_FACTS = 1,
    IS_BUFFERED = 2,
    COUNTS_FROM_ZERO = 4,
    HAS_GAPS = 8,
    HAS_TERM_ZERO = 16,
    IS_WATCHED = 32,
    IS_GUESSED = 64,
    IS_UNFIT = 128,
};

struct warning {
    const struct store_process *process;
    uint64_t sequence, count;
    bool is_skipped;
    char problem[STATE_PROBLEM_SIZE];
};

/* The bad lines that a process has printed since its latest good line. */
struct gap {
    size_t lines;
    bool has_state; /* One of them was a whole line with an id. */
};

struct pass {
    const struct run *run;
    const struct suite *suite; /* NULL until a process has several nodes */
    struct state_tails tails;
    bool knows_tails; /* All lines were seen once. */
    struct state_survey survey;
    struct state_nodes nodes; /* It gets its survey for the last reading. */
    struct watch watch;
    struct state_line line;
    struct warning *warning;
    size_t warnings;
    struct map senders; /* processes */
    struct map gaps;    /* by process */
    bool has_gaps;

    /* Each reading starts these again. */
    struct map readers; /* by process, and by process and id: it has read such a line */
    struct state_copies copies;
};

/* ---- copies ---- */

/* A test may pass its nodes' output on, or print their logs at its end. A shell does that in a forked child. */
static bool has_read(const struct pass *p, uint32_t number, const char *id)
{
    const struct store_process *own = store_process_find(p->run->process, p->run->processes, number);
    const bool is_subshell = own && own->forked && !map_get(&p->senders, number);
    return map_get(&p->readers, map_pair_key(number, map_text_key(id))) ||
           (is_subshell && map_get(&p->readers, map_pair_key(own->parent, map_text_key(id))));
}

/* ---- warnings ---- */

/* Other processes may write the program's source, or a trace of a script. */
static bool may_be_node(const struct pass *p, const struct store_process *process)
{
    if (map_get(&p->survey.processes, process->number))
        return true;
    const bool is_server = !store_process_is_helper(process) || map_get(&p->senders, process->number);
    return is_server && !map_get(&p->readers, process->number);
}

static void warning_add(struct pass *p, const struct store_process *process, const struct flow_at *at,
                        const char *problem, bool is_skipped)
{
    size_t i = 0;
    while (i < p->warnings && !text_is(p->warning[i].process->node, process->node))
        i++;
    if (i == p->warnings)
        *ARRAY_ADD(p->warning, p->warnings) = (struct warning){0};

    struct warning *w = &p->warning[i];
    if (!w->count || is_skipped > w->is_skipped) {
        *w = (struct warning){process, at->sequence, .is_skipped = is_skipped};
        text_copy(problem, w->problem, sizeof w->problem);
    }
    w->count += is_skipped == w->is_skipped;
}

static char *warnings_text(const struct pass *p, struct store *s)
{
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    if (watch_setting_is_carried(s))
        watch_warnings_print(&p->watch, out);
    for (size_t i = 0; i < p->warnings; i++) {
        const struct warning *w = &p->warning[i];
        fprintf(out, "DRD skipped %s%" PRIu64 " state line%s of %s, first at %s@%" PRIu64 ": %s\n",
                w->is_skipped ? "" : "a part of ", w->count, text_plural(w->count), w->process->node, w->process->node,
                w->process->event_base + w->sequence, w->problem);
    }
    fclose(out);
    return text;
}

static void gap_follow(struct pass *p, const struct output_line *out, bool is_usable)
{
    struct gap *gap = map_remove(&p->gaps, out->at.process);
    if (is_usable) {
        free(gap);
        return;
    }
    gap = gap ?: xcalloc(1, sizeof *gap);
    map_put(&p->gaps, out->at.process, gap);
    gap->has_state |= !out->is_cut && *p->line.id;
    p->has_gaps |= ++gap->lines >= GAP_LINES;
}

/* No later line makes up for the last one. */
static void gaps_finish(struct pass *p)
{
    for (size_t i = 0; i < p->gaps.capacity; i++) {
        const struct gap *gap = p->gaps.slot[i].value;
        p->has_gaps |= gap && gap->has_state;
    }
}

/* ---- lines ---- */

/* Reads the line into `p->line`. Returns why none of it can be used, or NULL. */
static const char *line_read(struct pass *p, const struct output_line *out)
{
    if (out->is_cut && out->length > STATE_LINE_MOST)
        return "it is longer than 16 MiB; print only the end of the log, with first=";
    if (out->is_cut)
        return "it does not end; print a newline after it";

    const bool is_read = state_line_read(&p->line, out->text, out->length);
    if (state_line_is_wrapped(&p->line, out->next, out->next_length))
        return "it goes on in the next line; print it without a logger that wraps lines";

    const uint64_t output = map_pair_key(out->at.process, out->output);
    if (!p->knows_tails && !out->is_read && (is_read || p->line.has_affix))
        state_tails_see(&p->tails, output, &p->line);
    if (!is_read)
        return p->line.problem;
    if (p->knows_tails && state_tails_spoil_end(&p->tails, output, &p->line))
        return "its logger adds text to its last entry; print the state as JSON";
    if (p->line.tail.is_present && !(p->knows_tails && state_tails_are_fields(&p->tails, output, &p->line)))
        return p->line.tail.problem;
    return NULL;
}

/* Returns what is left out of a line that is used, or "". */
static const char *omission_of(const struct pass *p)
{
    if (!*p->line.problem && p->line.members && !state_survey_has_member(&p->survey, &p->line))
        return "members= has no node's id; print the same words as in id=";
    return p->line.problem;
}

/* The last reading. `refusal` is that of line_read. */
static void line_use(struct pass *p, const struct output_line *out, const char *refusal)
{
    if (!refusal && p->survey.ids.count > IDS_MOST)
        refusal = TOO_MANY_IDS;

    const struct store_process *process = store_process_find(p->run->process, p->run->processes, out->at.process);
    if (process && process->node && may_be_node(p, process)) {
        const char *problem = refusal ?: omission_of(p);
        if (*problem)
            warning_add(p, process, &out->at, problem, refusal != NULL);
        gap_follow(p, out, !refusal);
    }
    if (refusal)
        return;
    state_survey_renumber(&p->survey, &p->line);
    state_nodes_see(&p->nodes, &out->at, &p->line);
}

/* Only a process with several nodes can hold the clusters of several tests. */
static void survey_see(struct pass *p, const struct flow_at *at, const struct state_line *line)
{
    if (!p->suite && map_get(&p->survey.shared, at->process))
        p->suite = suite_of(p->run->store);
    const struct suite_test *test = p->suite ? suite_test_at(p->suite, at->process, at->sequence) : NULL;
    if (test)
        generations_see_test(&p->survey.generations, at->process, test->number);
    state_survey_see(&p->survey, at->process, line);
}

static void line_see(void *context, const struct output_line *out)
{
    struct pass *p = context;
    const uint32_t process = out->at.process;
    if (watch_see(&p->watch, out) || p->watch.has_nodes) /* A print and a hook give one command different texts. */
        return;

    const char *refusal = line_read(p, out);
    const bool has_id = !out->is_cut && *p->line.id;
    if (out->is_read) {
        map_put(&p->readers, process, p);
        if (has_id)
            map_put(&p->readers, map_pair_key(process, map_text_key(p->line.id)), p);
        return;
    }
    if (has_id && has_read(p, process, p->line.id))
        return;
    if (state_copies_see(&p->copies, process, out->output, refusal ? NULL : &p->line))
        return;

    if (p->nodes.survey) {
        line_use(p, out, refusal);
    } else if (!refusal) {
        survey_see(p, &out->at, &p->line);
        p->survey.is_buffered |= out->is_buffered;
    }
}

static void watched_line_see(void *context, const struct flow_at *at, struct state_line *line, bool is_usable)
{
    struct pass *p = context;
    const struct store_process *process = store_process_find(p->run->process, p->run->processes, at->process);
    if (!p->nodes.survey) {
        if (is_usable)
            survey_see(p, at, line);
        return;
    }

    const bool has_too_many = p->survey.ids.count > IDS_MOST;
    if (!is_usable || has_too_many) {
        if (process && process->node)
            warning_add(p, process, at, has_too_many ? TOO_MANY_IDS : line->problem, true);
        p->has_gaps = true;
        return;
    }
    line->lacks_commands = !watch_guess_reads_commands(p->watch.guess);
    state_survey_renumber(&p->survey, line);
    state_nodes_see(&p->nodes, at, line);
}

/* ---- the run ---- */

static void call_see(void *context, const struct flow_at *at, enum output_call call)
{
    struct pass *p = context;
    watch_steps_see_call(&p->watch.steps, at, call);
    if (call == OUTPUT_SENDS)
        state_nodes_see_watched_send(&p->nodes, at);
}

static void send_see(void *context, uint32_t process)
{
    struct pass *p = context;
    map_put(&p->senders, process, p);
    state_nodes_see_send(&p->nodes, process);
}

static bool lines_read(struct pass *p, struct store *s)
{
    const struct output_listener listener = {p, line_see, send_see, p->watch.has_nodes ? call_see : NULL};
    const bool is_read = state_output_read(s, &listener);
    watch_reading_end(&p->watch);
    map_fini(&p->readers);
    p->readers = (struct map){0};
    state_copies_fini(&p->copies);
    return is_read;
}

/* The first reading leaves out the lines with a tail, and those of hooks. If there are any, or affixes, the survey
 * begins again. */
static bool lines_survey(struct pass *p, struct store *s)
{
    const bool is_read = lines_read(p, s);
    p->knows_tails = true;
    if (p->survey.has_entries && !watch_guess_reads_log(p->watch.guess)) /* The printed lines show more. */
        p->watch.has_nodes = false;
    if (!is_read || !(p->tails.names.count + p->tails.affixed.count + p->watch.has_nodes))
        return is_read;
    state_survey_fini(&p->survey);
    p->survey = (struct state_survey){.has_late_line = p->watch.problems > 0};
    return lines_read(p, s);
}

/* A silent node has a name (DRD_NODE), or runs the program of a node that prints. A test that has started such a node
 * is no node itself. */
static bool has_silent_node(const struct pass *p)
{
    struct map ancestors = {0}, names = {0}, programs = {0};
    for (const struct store_process *own = p->run->process; own < p->run->process + p->run->processes; own++) {
        if (!map_get(&p->survey.processes, own->number))
            continue;
        map_put(&names, map_text_key(own->node), &names);
        map_put(&programs, map_text_key(own->exe), &programs);
        const struct store_process *up = own;
        for (; up && !map_get(&ancestors, up->number);
             up = store_process_find(p->run->process, p->run->processes, up->parent))
            map_put(&ancestors, up->number, &ancestors);
    }

    bool has_one = false;
    for (const struct store_process *own = p->run->process; own < p->run->process + p->run->processes; own++) {
        const bool may_hide_node =
            map_get(&programs, map_text_key(own->exe)) && !map_get(&p->watch.loaded, own->number);
        if (!map_get(&ancestors, own->number) && !map_get(&names, map_text_key(own->node)))
            has_one |= !store_process_is_helper(own) || may_hide_node;
    }
    map_fini(&ancestors);
    map_fini(&names);
    map_fini(&programs);
    return has_one;
}

static int by_process(const void *one, const void *other)
{
    const struct derived_record *a = one, *b = other;
    if (a->process != b->process)
        return a->process < b->process ? -1 : 1;
    if (a->sequence != b->sequence) /* The steps of two watched nodes may end in another order than their writes. */
        return a->sequence < b->sequence ? -1 : 1;
    return NUMBER_ORDER(a->position, b->position);
}

/* Returns the records that are not withdrawn, in the order of the store; to be freed. */
static struct derived_record *records_sort(const struct derived_record *made, size_t *count)
{
    struct derived_record *record = xcalloc(*count + 1, sizeof *record);
    size_t kept = 0;
    for (size_t i = 0; i < *count; i++) {
        if (!made[i].length)
            continue;
        record[kept] = made[i];
        record[kept++].position = i;
    }
    qsort(record, kept, sizeof *record, by_process);
    *count = kept;
    return record;
}

/* The caller frees the text. */
static char *omissions_text(const struct pass *p)
{
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    watch_guess_print_omissions(p->watch.guess, "a part of the entries: ", out);
    fclose(out);
    return text;
}

static bool results_store(const struct pass *p, struct store *s)
{
    size_t count = p->nodes.records;
    struct derived_record *record = records_sort(p->nodes.record, &count);
    const bool is_guess = watch_setting_is_guess(s);
    unsigned flags = count ? HAS_FACTS : 0;
    flags |= p->survey.is_buffered ? IS_BUFFERED : 0;
    flags |= state_survey_counts_from_zero(&p->survey) ? COUNTS_FROM_ZERO : 0;
    flags |= p->has_gaps ? HAS_GAPS : 0;
    flags |= p->survey.leads_term_zero ? HAS_TERM_ZERO : 0;
    flags |= p->watch.has_nodes ? IS_WATCHED : 0;
    flags |= p->watch.has_nodes && is_guess ? IS_GUESSED : 0;
    flags |= p->watch.problems && !is_guess ? IS_UNFIT : 0;
    char *summary = xasprintf(VERSION "%u", flags);
    char *warnings = warnings_text(p, s);
    char *file = p->watch.has_nodes ? watch_guess_file(p->watch.guess) : NULL;
    char *omissions = p->watch.has_nodes ? omissions_text(p) : NULL;
    size_t places = p->nodes.places.records;
    struct derived_record *place = records_sort(p->nodes.places.record, &places);
    const struct derived_result result = {
        .records = {{DERIVED_STATE, record, count}, {places ? DERIVED_PLACE : DERIVED_NONE, place, places}},
        .fact = {{STATE_FACT, summary},
                 {STATE_PLACES_FACT, places ? "1" : NULL},
                 {WATCH_FILE_FACT, file},
                 {OMISSIONS_FACT, omissions},
                 {WARNINGS_FACT, warnings}},
    };
    const bool is_stored = derived_store(s, &result, NULL);
    free(place);
    free(omissions);
    free(file);
    free(warnings);
    free(summary);
    free(record);
    return is_stored;
}

/* False: this version of the reader has not read the run. */
static bool flags_load(struct store *s, unsigned long *flags)
{
    char text[TEXT_MAX] = "";
    store_fact(s, STATE_FACT, text, sizeof text);
    /* A run without bytes keeps the records of a former version. */
    const bool is_final = (text_starts(text, "1.3 ") || text_starts(text, "2.3 ")) && !store_has(s, STORE_STREAMS);
    const bool is_read = !derived_is_hidden(s) && (text_starts(text, VERSION) || is_final);
    *flags = is_read ? strtoul(strchr(text, ' '), NULL, 10) : 0;
    return is_read;
}

bool state_derive(struct store *s)
{
    unsigned long flags;
    struct pass p = {.run = run_of(s, NULL)};
    assert(!derived_is_hidden(s));
    if (flags_load(s, &flags) || !p.run)
        return false;

    p.watch = (struct watch){p.run->process, p.run->processes, .steps = {.context = &p, .step = watched_line_see}};
    watch_begin(&p.watch, s);
    const bool is_surveyed = lines_survey(&p, s);
    p.nodes.survey = &p.survey;
    p.nodes.do_all_print = !has_silent_node(&p);
    const bool is_read = is_surveyed && lines_read(&p, s);
    gaps_finish(&p);
    p.has_gaps |= p.watch.steps.has_twins;
    const bool is_stored = is_read && results_store(&p, s);

    state_nodes_fini(&p.nodes);
    state_survey_fini(&p.survey);
    state_line_fini(&p.line);
    watch_fini(&p.watch);
    map_fini(&p.senders);
    map_free(&p.gaps);
    state_tails_fini(&p.tails);
    free(p.warning);
    return is_stored;
}

struct state_summary state_summary_load(struct store *s)
{
    unsigned long flags;
    flags_load(s, &flags);
    return (struct state_summary){flags & HAS_FACTS,     flags & IS_BUFFERED, flags & COUNTS_FROM_ZERO,
                                  flags & HAS_TERM_ZERO, flags & HAS_GAPS,    flags & IS_WATCHED,
                                  flags & IS_GUESSED,    flags & IS_UNFIT};
}

char *state_warnings_load(struct store *s)
{
    return store_fact_text(s, WARNINGS_FACT);
}

char *state_omissions_load(struct store *s)
{
    return store_fact_text(s, OMISSIONS_FACT);
}

bool state_is_printed_at(struct store *s, uint32_t process, uint64_t sequence)
{
    if (!state_summary_load(s).has_facts || !store_has(s, STORE_STREAMS))
        return false;
    struct trace_event event;
    struct stream *stream = stream_open(s, process, NULL);
    const bool is_read = stream && stream_seek(stream, sequence, NULL) > 0 && stream_next(stream, &event, NULL) > 0;
    bool is_printed = is_read && state_output_is_in(&event);
    stream_close(stream);

    struct derived_record r;
    struct derived *facts = derived_open(s, DERIVED_STATE);
    while (facts && derived_next(facts, process, sequence, &r) > 0)
        is_printed |= r.sequence == sequence;
    derived_close(facts);
    return is_printed;
}
