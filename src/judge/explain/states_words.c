/* The words for differences between the nodes' data. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "explain/places.h"
#include "explain/states.h"
#include "util/alloc.h"
#include "util/text.h"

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
    static const char *const how[STATES_ORIGINS] = {
        [STATES_OTHER_CLOCK] = " with another clock", [STATES_TRIAL_RESTORE] = " after a restore"};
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

/* ---- the cause ---- */

const struct states_side *states_culprit(const struct states_difference *d)
{
    const struct states_side *first = &d->side[0];
    const struct states_side *second = &d->side[1];
    if (second->origin == STATES_OTHER_CLOCK)
        return first;
    if (second->origin != STATES_APPLIED || (second->is_outside && !first->is_outside))
        return second;
    return second->write.line && !first->write.line ? second : first;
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

void states_cause(const struct states_difference *d, char *out, size_t size)
{
    char *text = text_of(cause_write, d);
    text_copy(text, out, size);
    free(text);
    for (size_t i = 0; out[i]; i++) {
        if (out[i] == '\n')
            out[i] = out[i + 1] ? ' ' : 0;
    }
}

void states_first_cause(const struct states_difference *d, char *out, size_t size)
{
    char *text = text_of(cause_write, d);
    snprintf(out, size, "%.*s", (int)strcspn(text, "\n"), text);
    free(text);
}

enum claim_evidence states_evidence(const struct states_difference *d)
{
    const struct states_side *s = states_culprit(d);
    if (s->origin == STATES_STARTED)
        return CLAIM_POSSIBLE;
    if (s->origin != STATES_APPLIED || s->is_outside)
        return CLAIM_SEEN;
    return d->inputs && d->input->is_proved ? CLAIM_PROVED : CLAIM_POSSIBLE;
}

/* ---- sections ---- */

static void lines_print(enum section section, char *text, const char *color, const struct verdict_style *style,
                        FILE *out)
{
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL && *line; section = SECTION_CONTINUED) {
        verdict_label(section, style, out);
        fputs(color, out);
        text_plain(line, out);
        fprintf(out, "%s\n", *color ? style->plain : "");
    }
    free(text);
}

static void fingerprint_print(const char *before, const struct states_difference *d, const char *after, FILE *out)
{
    struct verdict_fingerprint f;
    states_fingerprint(d, &f);
    fprintf(out, "%s%d:%s%s", before, f.algorithm, f.value, after);
}

static void others_print(const struct compared_states *s, const struct verdict_style *style, FILE *out)
{
    for (size_t i = 1; i < s->count && i <= ALSO_SHOWN; i++) {
        char *values = text_of(values_write, s->shown[i]);
        verdict_label(i == 1 ? SECTION_ALSO : SECTION_CONTINUED, style, out);
        fingerprint_print("", s->shown[i], " ", out);
        fprintf(out, "after %s %" PRIu64 "%s: ", unit(s->shown[i]), s->shown[i]->index,
                states_culprit(s->shown[i])->origin == STATES_RESTORED ? " and a restore" : "");
        text_plain(values, out);
        fputc('\n', out);
        free(values);
        if (s->shown[i]->is_explained && states_culprit(s->shown[i])->origin == STATES_APPLIED)
            lines_print(SECTION_CONTINUED, text_of(cause_write, s->shown[i]), "", style, out);
    }
    if (s->count > ALSO_SHOWN + 1) {
        verdict_label(SECTION_CONTINUED, style, out);
        fprintf(out, "and %zu more (drd explain --json)\n", s->count - ALSO_SHOWN - 1);
    }
}

void states_print(const struct verdict *v, const char *run, const struct verdict_style *style, FILE *out)
{
    const struct compared_states *s = v->states;
    if (!s || !s->count)
        return;

    const struct states_difference *d = s->shown[0];
    lines_print(s->is_verdict ? SECTION_VERDICT : SECTION_LEAD, text_of(claim_write, d),
                s->is_verdict ? style->bad : "", style, out);
    lines_print(SECTION_CONTINUED, text_of(values_write, d), "", style, out);
    lines_print(s->is_verdict ? SECTION_CAUSE : SECTION_CONTINUED, text_of(cause_write, d), "", style, out);
    place_print_excerpt(s->excerpt, style, out);
    if (!s->is_verdict) {
        verdict_label(SECTION_CONTINUED, style, out);
        fingerprint_print("This may be unrelated to the failure (", d, "). ", out);
        fprintf(out, "See `drd explain --states`%s.\n", s->count > 1 ? " for the other differences" : "");
        return;
    }

    verdict_label(SECTION_REPRODUCE, style, out);
    fputs("drd replay ", out);
    text_shell(run, out);
    fputs(" --until ", out);
    text_shell(states_culprit(d)->event, out);
    fputs(" --gdb\n", out);
    others_print(s, style, out);
}

static void skips_print(const struct states_report *r, bool of_trees, const struct verdict_style *style, FILE *out)
{
    size_t count = 0;
    for (size_t i = 0; i < r->skips; i++) {
        if (r->skip[i].is_tree != of_trees || count++ >= SKIPS_SHOWN)
            continue;
        char values[TEXT_MAX];
        verdict_label(SECTION_CONTINUED, style, out);
        fputs(of_trees ? "skipped the links of " : "skipped ", out);
        text_plain(r->skip[i].type, out);
        fprintf(out, " (%s %s%s)\n", text_count(r->skip[i].count, values, sizeof values), of_trees ? "node" : "value",
                r->skip[i].count == 1 ? "" : "s");
    }
    if (count > SKIPS_SHOWN) {
        verdict_label(SECTION_CONTINUED, style, out);
        fprintf(out, "and %zu more (drd explain --json)\n", count - SKIPS_SHOWN);
    }
}

void states_checked_print(const struct verdict *v, const struct verdict_style *style, FILE *out)
{
    const struct states_report *r = v->states ? v->states->report : NULL;
    char indexes[TEXT_MAX], common[TEXT_MAX];
    if (!r || !r->indexes)
        return;
    verdict_label(SECTION_STATES, style, out);
    fprintf(out, "compared the data of %" PRIu64 " nodes at %s of %s common indexes", r->nodes,
            text_count(r->indexes, indexes, sizeof indexes), text_count(r->common_indexes, common, sizeof common));
    if (r->differences > v->states->count)
        fprintf(out, "; known differences: %zu", r->differences - v->states->count);
    fputc('\n', out);
    skips_print(r, false, style, out);
    skips_print(r, true, style, out);
}

/* ---- NOT SEEN ---- */

static void gap_text(enum states_gap_kind kind, const struct states_gap *gap, char *out, size_t size)
{
    char fields[STATES_PATH + 32] = "";
    snprintf(fields, sizeof fields, gap->count > 3 ? "%s and %" PRIu64 " more" : "%s", gap->detail, gap->count - 3);
    const char *const not_compared = "the nodes' data were not compared";
    switch (kind) {
    case STATES_NO_MACHINE:
        snprintf(out, size, "%s: no state machine was found. A probe file can name one (docs/different-data.md)",
                 not_compared);
        break;
    case STATES_NO_PAIR: snprintf(out, size, "%s: no two nodes applied the same entries", not_compared); break;
    case STATES_NO_REPLAY: snprintf(out, size, "some data were not compared: %s", gap->detail); break;
    case STATES_BAD_FILE: snprintf(out, size, "%s: %s", not_compared, gap->detail); break;
    case STATES_TOO_LARGE:
        snprintf(out, size,
                 "some data were not compared: the state of %s exceeds %d million values, %d MiB, or %d million keys "
                 "in a map",
                 gap->detail, STATES_VALUES_MOST / 1000000, STATES_MEBIBYTES_MOST, STATES_MAP_MOST / 1000000);
        break;
    case STATES_TOO_SLOW:
        snprintf(out, size, "some data were not compared: the replays reached their limit of %" PRIu64 " s",
                 gap->count);
        break;
    case STATES_SNAPSHOT_STUB:
        snprintf(out, size, "Snapshot is a stub: it saved nothing, so DRD cannot tell data from local fields. %s%s",
                 gap->count ? "These differ: " : "No field differs", fields);
        break;
    case STATES_SNAPSHOT_FAILS:
        snprintf(out, size, "whether these differences count, since Snapshot could not be called in a replay: %s",
                 fields);
        break;
    case STATES_LOST:
        snprintf(out, size, "whether the snapshot should hold %s: the nodes agreed until one restored it", fields);
        break;
    case STATES_DATABASE:
        snprintf(out, size, "an SQL database of %s: it is no SQLite file that the recording shows whole", gap->detail);
        break;
    default: snprintf(out, size, "differences in fields that the snapshot does not hold: %s", fields); break;
    }
}

void states_gaps_add(struct verdict *v)
{
    const struct states_report *r = v->states->report;
    size_t kept = 0;
    for (size_t i = 0; i < v->gaps; i++) {
        if (!v->gap[i].is_about_states || !r->indexes)
            v->gap[kept++] = v->gap[i];
    }
    v->gaps = kept;

    for (enum states_gap_kind kind = 0; kind < STATES_GAP_KINDS; kind++) {
        char text[sizeof v->gap->text + STATES_PATH];
        const bool is_decisive = v->states->is_asked && kind < STATES_SNAPSHOT_STUB && kind != STATES_NO_PAIR;
        if (!r->gap[kind].is_set || (!v->states->is_asked && kind <= STATES_NO_PAIR))
            continue;
        gap_text(kind, &r->gap[kind], text, sizeof text);
        v->gaps -= v->gaps == VERDICT_GAPS;
        verdict_gap_add(v, is_decisive, "%s", text);
        v->status = is_decisive ? VERDICT_UNKNOWN : v->status;
    }
}

/* ---- JSON ---- */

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
