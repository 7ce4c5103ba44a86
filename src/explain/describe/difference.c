/* Nodes that hold different data, although their logs are equal. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "conclude/states.h"
#include "describe/beside.h"
#include "describe/describe.h"
#include "sections/account.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"

#define ALSO_SHOWN 6
#define SKIPS_SHOWN 5
#define PLACE 300

static const char *place(const struct states_line *l, char out[PLACE])
{
    snprintf(out, PLACE, "%s:%u", text_base_name(l->file), l->line);
    return out;
}

static const char *unit(const struct states_difference *d)
{
    return d->is_count ? "command" : "index";
}

/* Two dates are shown only if they differ. */
static size_t date_length(const struct states_difference *d)
{
    const size_t length = strlen("2006-01-02 ");
    const char *value = d->side[0].value;
    const bool is_time = strlen(value) > length && value[4] == '-' && value[length - 1] == ' ' && *value != '"';
    return is_time && !strncmp(value, d->side[1].value, length) ? length : 0;
}

static const char *side_name(const struct states_difference *d, int side, char out[RAFT_NODE_NAME + 32])
{
    static const char *const how[STATES_ORIGINS] = {[STATES_OTHER_CLOCK] = " with another clock",
                                                    [STATES_TRIAL_RESTORE] = " after a restore"};
    const char *suffix = how[d->side[side].origin];
    if (!suffix)
        suffix = side && !strcmp(d->side[0].node, d->side[1].node) ? " (restarted)" : "";
    snprintf(out, RAFT_NODE_NAME + 32, "%s%s", d->side[side].node, suffix);
    return out;
}

static void values_write(const struct states_difference *d, FILE *out)
{
    char name[2][RAFT_NODE_NAME + 32];
    const int has = !*d->side[0].value;
    const char *value = d->side[has].value;
    side_name(d, 0, name[0]);
    side_name(d, 1, name[1]);
    if (!*d->side[!has].value && strchr(value, '{') && *value != '"')
        fprintf(out, "%s exists on %s, and is missing on %s", d->path, name[has], name[!has]);
    else if (!*d->side[!has].value)
        fprintf(out, "%s is %s on %s, and is missing on %s", d->path, value, name[has], name[!has]);
    else if (!strcmp(value, d->side[1].value))
        fprintf(out, "%s differs between %s and %s: %s", d->path, name[0], name[1], value);
    else
        fprintf(out, "%s is %s on %s, %s on %s", d->path, value + date_length(d), name[0],
                d->side[1].value + date_length(d), name[1]);
}

static void claim_write(const struct states_difference *d, FILE *out)
{
    char name[RAFT_NODE_NAME + 32];
    if (d->side[1].origin >= STATES_OTHER_CLOCK) {
        fprintf(out, "%s would hold different data after %s %" PRIu64 ". DRD tried that in a replay.",
                side_name(d, 1, name), unit(d), d->index);
        return;
    }
    fprintf(out, "%s and %s hold different data after %s %" PRIu64 "%s. Their logs are equal.", d->side[0].node,
            side_name(d, 1, name), unit(d), d->index, d->is_first ? "" : ", perhaps earlier");
}

static void input_write(const struct states_difference *d, const struct states_input *input, FILE *out)
{
    static const char *const verbs[STATES_INPUT_KINDS] = {
        [STATES_RANDOM] = "drew a random number", [STATES_MAP_ORDER] = "iterated over a map",
        [STATES_LOCAL_FIELD] = "used ",           [STATES_ENVIRONMENT] = "read its environment",
        [STATES_CLOCK] = "read the clock",
    };
    char at[PLACE];
    fprintf(out, "%s%s at %s", verbs[input->kind], input->path, place(&input->at, at));
    if (input->kind == STATES_MAP_ORDER)
        fputs(". Go gives its keys in a random order.", out);
    else if (input->kind != STATES_LOCAL_FIELD)
        fputs(input->is_proved ? ", and the value depends on the result." : ".", out);
    else if (*input->value[0] && *input->value[1])
        fprintf(out, ". It is local: %s on %s, %s on %s.", input->value[0], d->side[0].node, input->value[1],
                d->side[1].node);
    else
        fputs(input->is_lost_by_restore ? ". The snapshot does not hold it, so a restore changed it."
                                        : ". It differs between the nodes, and the snapshot does not hold it.",
              out);
    fputc('\n', out);
}

static void restore_write(const struct states_difference *d, const struct states_side *s, FILE *out)
{
    const struct states_side *other = &d->side[s == d->side];
    if (s->origin == STATES_STARTED) {
        fprintf(out, "%s started with these data. It applied no entry that wrote them.\n", s->node);
        return;
    }
    if (s->origin == STATES_RESTORED)
        fprintf(out, "%s had just restored a snapshot. ", s->node);
    if (!*s->value)
        fputs("The snapshot lacks this, or the restore skips it.\n", out);
    else if (!*other->value)
        fputs("The restore adds this, or keeps it from before.\n", out);
    else
        fputs("Saving and restoring changes this value.\n", out);
}

static void writes_write(const struct states_difference *d, FILE *out)
{
    char at[PLACE];
    const struct states_side *a = &d->side[0];
    const struct states_side *b = &d->side[1];
    const bool is_same = a->write.line == b->write.line && !strcmp(a->write.file, b->write.file);
    if (b->origin == STATES_OTHER_CLOCK) {
        if (a->write.line)
            fprintf(out, "It wrote the value at %s.\n", place(&a->write, at));
        return;
    }
    if (is_same && a->write.line && *a->value && *b->value) {
        fprintf(out, "Both nodes wrote it at %s.\n", place(&a->write, at));
        return;
    }
    for (const struct states_side *s = a; s <= b && (a->write.line || b->write.line); s++) {
        const char *verb = *s->value ? "wrote it" : "changed the collection";
        if (s->write.line)
            fprintf(out, "%s %s at %s%s", s->node, verb, place(&s->write, at), s == a ? "; " : ".\n");
        else
            fprintf(out, "%s did not write it%s", s->node, s == a ? "; " : ".\n");
    }
}

/* Each line ends with a newline. */
static void cause_write(const struct states_difference *d, FILE *out)
{
    char at[PLACE];
    const struct states_side *s = states_culprit(d);
    if (s->origin != STATES_APPLIED) {
        restore_write(d, s, out);
        return;
    }
    if (s->is_outside) {
        fprintf(out, "%s changed it outside Apply, at %s in %s.\n", s->node, place(&s->write, at),
                text_base_name(s->write.function));
        return;
    }

    for (size_t i = 0; i < d->inputs; i++) {
        const char *subject = d->input[i].is_proved ? "Apply " : "likely: Apply ";
        fputs(i && !d->input[i].is_proved ? "It also " : subject, out);
        input_write(d, &d->input[i], out);
    }
    if (d->is_explained && !d->inputs)
        fputs("unknown: DRD saw no input that explains it. Look for a global variable, or a function in a query.\n",
              out);
    writes_write(d, out);
}

static char *text_of(void (*write)(const struct states_difference *, FILE *), const struct states_difference *d)
{
    char *text = NULL;
    size_t length;
    FILE *out = xopen_memstream(&text, &length);
    write(d, out);
    fclose(out);
    return text;
}

void states_headline(const struct states_difference *d, char *out, size_t size)
{
    char *values = text_of(values_write, d);
    snprintf(out, size, "the data differ after %s %" PRIu64 ": %s", unit(d), d->index, values);
    free(values);
}

static void states_cause(const struct states_difference *d, char *out, size_t size)
{
    char *text = text_of(cause_write, d);
    text_copy(text, out, size);
    free(text);
    for (size_t i = 0; out[i]; i++) {
        if (out[i] == '\n')
            out[i] = out[i + 1] ? ' ' : 0;
    }
}

static void states_first_cause(const struct states_difference *d, char *out, size_t size)
{
    char *text = text_of(cause_write, d);
    snprintf(out, size, "%.*s", (int)strcspn(text, "\n"), text);
    free(text);
}

/* ---- the first screen ---- */

static struct replay_frame frame_of(const struct states_line *line)
{
    return replay_frame_at(line->function, line->file, line->line);
}

static struct states_difference short_difference(const struct verdict *v)
{
    struct states_difference renamed = *v->states->shown[0];
    for (size_t i = 0; i < 2; i++)
        text_copy(verdict_short_name(v, v->states->shown[0]->side[i].node), renamed.side[i].node, RAFT_NODE_NAME);
    return renamed;
}

static void difference_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct verdict *v = x->verdict;
    const struct compared_states *states = v->states;
    const struct states_difference renamed = short_difference(v);
    const struct states_difference *difference = &renamed;
    const struct states_side *culprit = states_culprit(difference);
    const enum claim_evidence evidence = states_evidence(difference);
    char headline[DIAGNOSTIC_TEXT];
    char cause[DIAGNOSTIC_TEXT];
    states_headline(difference, headline, sizeof headline);
    states_first_cause(difference, cause, sizeof cause);
    d->class = RAFT_T24;
    d->names_nodes = true;
    d->stop_label = "stop after the write";

    const struct replay_frame written = frame_of(&culprit->write);
    if (difference->inputs) {
        const struct replay_frame input = frame_of(&difference->input->at);
        diagnostic_place(d, &input, states->excerpt, "this input is not in the log");
    }
    diagnostic_place(d, &written, difference->inputs ? NULL : states->excerpt, "%s wrote %s here", culprit->node,
                     difference->path);
    diagnostic_note(d, NOTE_RULE, "%s", raft_classes[RAFT_T24].rule);
    if (evidence == CLAIM_POSSIBLE) {
        diagnostic_title(d, evidence, "%s", headline);
        diagnostic_note(d, NOTE_HARM, "The nodes' logs are equal. DRD found no cause.");
        if (difference->inputs)
            diagnostic_note(d, NOTE_POSSIBLE, "%s", cause);
        return;
    }

    diagnostic_title(d, evidence, "%s", cause);
    diagnostic_note(d, NOTE_HARM, "So %s", headline);
    if (evidence == CLAIM_PROVED)
        diagnostic_note(d, NOTE_EVIDENCE, "a replay with another input wrote another value");
    else
        diagnostic_note(d, NOTE_EVIDENCE, "the nodes' logs are equal, and their data differ after that step");
}

void difference_aside(struct diagnostic *d, const struct verdict *v)
{
    char headline[DIAGNOSTIC_TEXT];
    states_headline(v->states->shown[0], headline, sizeof headline);
    diagnostic_note(d, NOTE_ASIDE, "%s", headline);
}

/* ---- the sections ---- */

/* Adds a row for each line, and frees the text. */
static void lines_say(struct doc *d, enum doc_style style, char *text)
{
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL && *line;)
        doc_say(d, style, NULL, "%s", line);
    free(text);
}

static void others_section(struct doc *d, const struct compared_states *s)
{
    doc_section(d, SECTION_ALSO);
    for (size_t i = 1; i < s->count && i <= ALSO_SHOWN; i++) {
        const struct states_difference *other = s->shown[i];
        struct verdict_fingerprint f;
        states_fingerprint(other, &f);
        char *values = text_of(values_write, other);
        doc_line(d, "%d:%s after %s %" PRIu64 "%s: %s", f.algorithm, f.value, unit(other), other->index,
                 states_culprit(other)->origin == STATES_RESTORED ? " and a restore" : "", values);
        free(values);
        if (other->is_explained && states_culprit(other)->origin == STATES_APPLIED)
            lines_say(d, DOC_PLAIN, text_of(cause_write, other));
    }
    if (s->count > ALSO_SHOWN + 1)
        doc_line(d, "and %zu more (drd explain --json)", s->count - ALSO_SHOWN - 1);
}

static void first_difference_say(struct doc *d, const struct compared_states *s)
{
    doc_section(d, s->is_verdict ? SECTION_VERDICT : SECTION_POSSIBLE);
    lines_say(d, s->is_verdict ? DOC_BAD : DOC_PLAIN, text_of(claim_write, s->shown[0]));
    lines_say(d, DOC_PLAIN, text_of(values_write, s->shown[0]));

    char *cause = text_of(cause_write, s->shown[0]);
    if (s->is_verdict && *cause)
        doc_section(d, SECTION_CAUSE);
    lines_say(d, DOC_PLAIN, cause);
    doc_excerpt(d, s->excerpt);
}

void states_lead_section(struct doc *d, const struct verdict *v)
{
    const struct compared_states *s = v->states;
    if (!s || !s->count)
        return;

    struct verdict_fingerprint f;
    states_fingerprint(s->shown[0], &f);
    first_difference_say(d, s);
    doc_line(d, "This may be unrelated to the failure (%d:%s). See `drd explain --states`%s.", f.algorithm, f.value,
             s->count > 1 ? " for the other differences" : "");
}

static void difference_sections(struct doc *d, const struct explanation *x)
{
    const struct compared_states *s = x->verdict->states;
    first_difference_say(d, s);
    doc_section(d, SECTION_REPRODUCE);
    replay_row(d, x, states_culprit(s->shown[0])->event);
    others_section(d, s);
    doc_copy(d, &x->failure, 0, failure_details(x));
    doc_copy_extra(d, &x->failure, failure_details(x), x->failure.rows);
    said_section(d, x);
}

static void skips_say(struct doc *d, const struct states_report *r, bool of_trees)
{
    size_t count = 0;
    for (size_t i = 0; i < r->skips; i++) {
        if (r->skip[i].is_tree != of_trees)
            continue;
        char values[TEXT_MAX];
        if (count++ < SKIPS_SHOWN)
            doc_line(d, "skipped %s%s (%s %s%s)", of_trees ? "the links of " : "", r->skip[i].type,
                     text_count(r->skip[i].count, values, sizeof values), of_trees ? "node" : "value",
                     text_plural(r->skip[i].count));
    }
    if (count > SKIPS_SHOWN)
        doc_line(d, "and %zu more (drd explain --json)", count - SKIPS_SHOWN);
}

void states_checked_section(struct doc *d, const struct verdict *v)
{
    const struct states_report *r = v->states ? v->states->report : NULL;
    if (!r || !r->indexes)
        return;

    char indexes[TEXT_MAX], common[TEXT_MAX];
    doc_section_continue(d, SECTION_CHECKED);
    doc_line(d, "compared the data of %" PRIu64 " nodes at %s of %s common indexes", r->nodes,
             text_count(r->indexes, indexes, sizeof indexes), text_count(r->common_indexes, common, sizeof common));
    if (r->differences > v->states->count)
        doc_append(d, "; known differences: %zu", r->differences - v->states->count);
    skips_say(d, r, false);
    skips_say(d, r, true);
}

/* ---- JSON and the summary ---- */

void states_json(const struct verdict *v, struct json_writer *j)
{
    if (!v->states)
        return;
    jw_put_object(j, "states");
    jw_put_bool(j, "is_verdict", v->states->is_verdict);
    states_report_json(v->states->report, j);
    jw_put_array(j, "differences");
    for (size_t i = 0; i < v->states->count; i++) {
        const struct states_difference *d = v->states->shown[i];
        struct verdict_fingerprint f;
        char text[1024];
        jw_object(j);
        states_difference_json(d, j);
        states_fingerprint(d, &f);
        snprintf(text, sizeof text, "%d:%s", f.algorithm, f.value);
        jw_put_string(j, "fingerprint", text);
        states_cause(d, text, sizeof text);
        jw_put_text(j, "cause", text);
        jw_end(j);
    }
    jw_end(j);
    jw_end(j);
}

void states_verdict_json(const struct verdict *v, struct json_writer *j)
{
    const struct states_difference *d = v->states->shown[0];
    char text[1024];
    states_headline(d, text, sizeof text);
    jw_put_string(j, "property", "State machine determinism");
    jw_put_string(j, "reference", raft_classes[RAFT_T24].reference);
    jw_put_string(j, "text", text);
    jw_put_bool(j, "seen", true);
    jw_put_known(j, "index", d->is_count ? 0 : d->index);
    jw_put_known(j, "term", 0);
    jw_put_array(j, "nodes");
    jw_string(j, d->side[0].node);
    if (strcmp(d->side[0].node, d->side[1].node) != 0)
        jw_string(j, d->side[1].node);
    jw_end(j);
    jw_put_array(j, "entries");
    jw_end(j);
    jw_put_array(j, "events");
    for (unsigned i = 0; i < 2; i++) {
        jw_object(j);
        jw_put_string(j, "event", d->side[i].event);
        jw_put_string(j, "node", d->side[i].node);
        jw_put_uint(j, "side", i);
        jw_put_bool(j, "seen", true);
        jw_put_string(j, "text", "its memory holds this value");
        jw_end(j);
    }
    jw_end(j);
}

void difference_summarize(struct summary *out, const struct states_difference *d)
{
    const struct states_side *culprit = states_culprit(d);
    snprintf(out->title, sizeof out->title, "nodes hold different data: %.220s", d->kind);
    states_headline(d, out->story, sizeof out->story);
    states_cause(d, out->cause, sizeof out->cause);
    snprintf(out->reference, sizeof out->reference, "T24, %s", raft_classes[RAFT_T24].reference);
    text_copy(culprit->node, out->node, sizeof out->node);
    text_copy(culprit->event, out->event, sizeof out->event);
}

static void difference_summary(struct summary *out, const struct conclusion *c, const struct run *run)
{
    (void)run;
    out->word = "violated";
    difference_summarize(out, c->verdict.states->shown[0]);
}

const struct describer difference_describer = {
    .screen = difference_screen,
    .summary = difference_summary,
    .sections = difference_sections,
    .badge = "Violated",
};
