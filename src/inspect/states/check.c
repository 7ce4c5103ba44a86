/* The search for the first index at which states differ. A difference can vanish again, so bisection would be wrong.
 * The states are compared after each restore, at the last common index, and at as many other indexes as are cheap.
 * The search then narrows the range before each finding. */
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "probe/apply.h"
#include "replay/improve.h"
#include "states/cursor.h"
#include "store/derived.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/search.h"
#include "util/text.h"

#define REPORT_FACT "states"
#define REPORT_VERSION 5 /* Raise it when the same run gives another report. */

#define VALUES_WHILE_LISTING 200000 /* per replica */
#define VALUES_PER_PASS 3000000
#define VALUES_HELD_MOST 24000000 /* about 1 GiB */
#define SAMPLES_LEAST 4
#define KINDS_NARROWED 8
#define KINDS_EXPLAINED 2 /* apart from those that a restore causes, which need no replay */
#define FIELDS_NAMED 3

void check_gap(struct check *c, enum states_gap_kind kind, uint64_t count, const char *detail)
{
    struct states_gap *gap = &c->report->gap[kind];
    if (gap->is_set)
        return;
    *gap = (struct states_gap){true, count, ""};
    text_copy(detail, gap->detail, sizeof gap->detail);
}

bool finding_is_accused(const struct finding *f)
{
    const struct anchor *a = f->anchor;
    return a->status == ANCHOR_SAVED && (!a->outer || a->outer->status == ANCHOR_SAVED) && !f->is_initial;
}

/* ---- passes ---- */

static void image_keep(struct check *c, struct cursor *cursor, struct replica *r, struct moment *m)
{
    if (c->values_held > VALUES_HELD_MOST)
        check_gap(c, STATES_TOO_LARGE, 0, r->name);
    else
        m->image = cursor_image(cursor, r);
    c->values_held += m->image ? m->image->arena.total / sizeof(struct item) : 0;
}

/* A small state is copied at every moment, which saves the second replay. Of a large one, the size is sampled. */
static void process_list(struct check *c, const struct store_process *process)
{
    struct cursor *cursor = cursor_open(c, process, false);
    for (struct replica *r; cursor && (r = cursor_advance(cursor)) != NULL;) {
        const bool is_cheap = r->values_copied < VALUES_WHILE_LISTING && c->values_held < VALUES_PER_PASS;
        const bool is_sample = !(r->moments & (r->moments - 1));
        if (is_cheap)
            image_keep(c, cursor, r, &r->moment[r->moments - 1]);
        else if (is_sample && r->moments > 2)
            image_free(cursor_image(cursor, r));
        r->values_copied += is_cheap ? r->values : 0;
    }
    cursor_close(cursor);
}

/* The events of a process's moments that are wanted and have no image, in ascending order. */
static size_t events_wanted(const struct check *c, const struct store_process *process, uint64_t **event)
{
    size_t count = 0;
    *event = NULL;
    for (size_t i = 0; i < c->replicas; i++) {
        const struct replica *r = c->replica[i];
        for (size_t k = 0; r->process == process && k < r->moments; k++) {
            if (r->moment[k].is_wanted && !r->moment[k].image)
                *ARRAY_ADD(*event, count) = r->moment[k].event;
        }
    }
    if (count)
        qsort(*event, count, sizeof **event, number_order);
    return count;
}

static void images_take(struct check *c, const struct store_process *process)
{
    uint64_t *event;
    const size_t wanted = events_wanted(c, process, &event);
    struct cursor *cursor = wanted ? cursor_open(c, process, false) : NULL;
    for (size_t taken = 0; cursor && taken < wanted;) {
        waypoint_skip(cursor, event[taken]);
        struct replica *r = cursor_advance(cursor);
        if (!r)
            break;
        struct moment *m = &r->moment[r->now.reached - 1];
        if (m->is_wanted && !m->image) {
            image_keep(c, cursor, r, m);
            taken++;
        }
    }
    cursor_close(cursor);
    free(event);
}

static void images_free(struct check *c)
{
    for (size_t i = 0; i < c->replicas; i++) {
        for (struct moment *m = c->replica[i]->moment; m < c->replica[i]->moment + c->replica[i]->moments; m++) {
            image_free(m->image);
            m->image = NULL;
            m->is_wanted = false;
        }
    }
    c->values_held = 0;
}

/* The values that must still be copied for it. */
static size_t meeting_cost(const struct meeting *m)
{
    size_t values = 0;
    for (const struct attendee *a = m->attendee; a < m->attendee + m->attendees; a++)
        values += a->replica->moment[a->moment].image ? 0 : a->replica->values + 1;
    return values;
}

/* Compares the wanted meetings, as many at a time as fit into memory, and those that cost nothing. */
static void wanted_compare(struct check *c)
{
    const struct probe_request *run = &c->request->run;
    for (size_t first = 0, end = 0; first < c->meetings; first = end) {
        for (size_t values = 0; end < c->meetings && values < VALUES_HELD_MOST / 2; end++) {
            struct meeting *m = &c->meeting[end];
            m->is_wanted = !m->is_done && (m->is_wanted || !meeting_cost(m));
            values += m->is_wanted ? meeting_cost(m) : 0;
            for (size_t i = 0; m->is_wanted && i < m->attendees; i++)
                m->attendee[i].replica->moment[m->attendee[i].moment].is_wanted = true;
        }
        for (size_t i = 0; i < run->processes; i++)
            images_take(c, &run->process[i]);
        for (struct meeting *m = c->meeting + first; m < c->meeting + end; m++) {
            if (m->is_wanted)
                meeting_compare(c, m);
            m->is_done |= m->is_wanted;
            m->is_wanted = false;
        }
        images_free(c);
    }
    anchors_try(c);
}

/* Wants evenly spaced meetings of a range, as many as `budget` values pay for. */
static bool range_sample(struct check *c, size_t first, size_t end, size_t budget)
{
    size_t cost = 0;
    for (size_t i = first; i < end; i++)
        cost += meeting_cost(&c->meeting[i]);
    const size_t widest = (end - first + SAMPLES_LEAST) / (SAMPLES_LEAST + 1);
    size_t step = cost / budget + 1;
    step = step > widest && widest ? widest : step;
    for (size_t i = first + step / 2; i < end; i += step)
        c->meeting[i].is_wanted = true;
    return first < end;
}

static void first_pass_plan(struct check *c)
{
    struct map has_last = {0};
    for (size_t i = c->meetings; i-- > 0;) {
        struct meeting *m = &c->meeting[i];
        for (const struct attendee *a = m->attendee; a < m->attendee + m->attendees; a++) {
            const bool is_apply = a->replica->moment[a->moment].origin == STATES_APPLIED;
            m->is_wanted |= !is_apply || !map_get(&has_last, (uintptr_t)a->replica);
            map_put(&has_last, (uintptr_t)a->replica, m);
        }
    }
    map_fini(&has_last);
    range_sample(c, 0, c->meetings, VALUES_PER_PASS);
}

/* The meetings just before a finding that have not been compared are those from *first to the result. */
static size_t range_before(const struct check *c, const struct finding *f, size_t *first)
{
    const size_t cluster = f->side[0].replica->cluster;
    size_t end = 0;
    while (c->meeting[end].cluster != cluster || c->meeting[end].index != f->index)
        end++;
    for (*first = end; *first && c->meeting[*first - 1].cluster == cluster && !c->meeting[*first - 1].is_done;)
        --*first;
    return end;
}

static int by_index(const void *left, const void *right)
{
    const struct finding *a = *(struct finding *const *)left;
    const struct finding *b = *(struct finding *const *)right;
    if (a->is_rehearsed != b->is_rehearsed)
        return a->is_rehearsed ? 1 : -1;
    if (a->index != b->index)
        return a->index < b->index ? -1 : 1;
    return a->number < b->number ? -1 : 1;
}

static void findings_sort(struct check *c)
{
    if (c->findings)
        qsort(c->finding, c->findings, sizeof *c->finding, by_index);
}

static bool narrowing_plan(struct check *c)
{
    bool is_open = false;
    findings_sort(c);
    for (size_t i = 0, narrowed = 0, first; i < c->findings && narrowed < KINDS_NARROWED; i++) {
        if (!finding_is_accused(c->finding[i]))
            continue;
        const size_t end = range_before(c, c->finding[i], &first);
        is_open |= range_sample(c, first, end, VALUES_PER_PASS / (narrowed ? KINDS_NARROWED : 1));
        narrowed++;
    }
    return is_open && !c->is_cut_short;
}

/* ---- the report ---- */

static void difference_set(const struct check *c, const struct finding *f, struct states_difference *d)
{
    size_t first;
    *d = (struct states_difference){.index = f->index,
                                    .is_first = f->is_rehearsed || range_before(c, f, &first) == first};
    d->is_count = f->side[0].replica->counts_commands;
    path_text(&f->path, c->request->run.store, d->path, sizeof d->path);
    text_copy(f->kind, d->kind, sizeof d->kind);
    for (int i = 0; i < 2; i++) {
        const struct finding_side *s = &f->side[i];
        const struct moment *m = &s->replica->moment[s->moment];
        text_copy(s->replica->name, d->side[i].node, sizeof d->side[i].node);
        text_copy(s->value, d->side[i].value, sizeof d->side[i].value);
        event_name(s->replica->process, m->event, d->side[i].event, sizeof d->side[i].event);
        d->side[i].process = s->replica->process->number;
        d->side[i].origin = m->origin;
    }
}

static bool is_known(const struct states_request *r, const struct states_difference *d)
{
    return r->is_known && r->is_known(r->context, d);
}

static void differences_report(struct check *c)
{
    struct states_report *report = c->report;
    size_t replayed = 0;
    for (size_t i = 0; i < c->findings && report->differences < STATES_KINDS_MOST; i++) {
        const struct finding *f = c->finding[i];
        bool is_new = finding_is_accused(f);
        for (size_t k = 0; k < report->differences; k++)
            is_new &= strcmp(report->difference[k].kind, f->kind) != 0;
        if (!is_new)
            continue;

        struct states_difference *d = ARRAY_ADD(report->difference, report->differences);
        difference_set(c, f, d);
        if (c->request->explains && replayed < KINDS_EXPLAINED && !is_known(c->request, d)) {
            finding_explain(c, f, d);
            replayed += states_come_from_apply(d);
        }
    }
}

/* The nodes agreed on the field until one of them restored a snapshot. */
static bool is_changed_by_restore(const struct finding *f)
{
    const enum states_origin origin = f->side[1].replica->moment[f->side[1].moment].origin;
    const bool is_restored = origin == STATES_RESTORED || origin == STATES_TRIAL_RESTORE;
    return is_restored && f->anchor->first_index >= f->index;
}

/* A table that the snapshot wrongly omits looks like a cache that a restore empties. */
static bool is_lost(const struct finding *f)
{
    return is_changed_by_restore(f) && (f->anchor->is_collection || f->anchor->outer);
}

/* But a snapshot that no entry changes holds no data, so the data are among what its restore lost: the tables, or else
 * the other fields. The insides of a database's library differ after any restart. */
static void empty_snapshot_accuse(struct check *c)
{
    bool is_empty = false;
    for (int is_collection = 1; is_collection >= 0 && !is_empty; is_collection--) {
        for (size_t i = 0; i < c->findings; i++) {
            const struct finding *f = c->finding[i];
            struct anchor *a = f->anchor;
            const bool may_be_data = a->status == ANCHOR_UNSAVED && !a->is_foreign && !f->is_initial;
            if (!may_be_data || a->is_collection != is_collection || !is_changed_by_restore(f))
                continue;
            if (!is_empty && !snapshot_is_constant(c, f->side[0].replica, f->side[0].moment))
                return;
            is_empty = true;
            a->status = ANCHOR_SAVED;
            c->has_stub = false;
        }
    }
}

/* Names the fields whose anchors have this status, collections first. `named` has those of earlier gaps. */
static void fields_report(struct check *c, enum states_gap_kind kind, enum anchor_status status, struct map *named)
{
    char names[STATES_PATH] = "";
    size_t count = 0;
    for (int is_collection = 1; is_collection >= 0; is_collection--) {
        for (size_t i = 0; i < c->findings; i++) {
            const struct finding *f = c->finding[i];
            const struct anchor *a = f->anchor;
            const bool is_waiting = a->outer && a->outer->status != ANCHOR_SAVED;
            const bool fits = a->status == status && a->is_collection == is_collection;
            if (f->is_initial || is_waiting || !fits || map_get(named, (uintptr_t)a) ||
                (kind == STATES_LOST && !is_lost(f)))
                continue;
            if (count++ < FIELDS_NAMED)
                text_appendf(names, sizeof names, "%s%.70s", *names ? ", " : "", strchr(f->kind, ' ') + 1);
            map_put(named, (uintptr_t)a, c);
        }
    }
    if (count || kind == STATES_SNAPSHOT_STUB)
        check_gap(c, kind, count, names);
}

static void coverage_report(struct check *c)
{
    struct states_report *report = c->report;
    for (const struct meeting *m = c->meeting; m < c->meeting + c->meetings; m++) {
        const bool is_start = m->attendee->replica->moment[m->attendee->moment].origin == STATES_STARTED;
        report->common_indexes += !is_start;
        report->indexes += !is_start && m->is_compared;
    }
    for (size_t i = 0; i < c->replicas; i++) {
        const struct replica *r = c->replica[i];
        bool is_new = r->is_compared;
        for (size_t k = 0; k < i; k++)
            is_new &= !c->replica[k]->is_compared || c->replica[k]->cluster != r->cluster ||
                      strcmp(c->replica[k]->name, r->name) != 0;
        report->nodes += is_new;
    }
    if (!report->common_indexes && !c->is_cut_short)
        check_gap(c, c->replicas ? STATES_NO_PAIR : STATES_NO_MACHINE, 0, "");

    struct map named = {0};
    if (!c->has_stub)
        fields_report(c, STATES_LOST, ANCHOR_UNSAVED, &named);
    fields_report(c, c->has_stub ? STATES_SNAPSHOT_STUB : STATES_UNSAVED, ANCHOR_UNSAVED, &named);
    if (!c->is_cut_short)
        fields_report(c, STATES_SNAPSHOT_FAILS, ANCHOR_UNTRIED, &named);
    map_fini(&named);
}

/* ---- the whole ---- */

struct file_choice {
    struct probe_file *file[FILES_MOST + 1]; /* with `state` sections: the user's, then the shipped ones */
    size_t files;
    size_t chosen; /* SIZE_MAX: none fits so far */
};

static bool program_fits(void *context, struct program *p)
{
    struct file_choice *c = context;
    for (size_t i = 0; i < c->files; i++) {
        const char *package = c->file[i]->versions ? c->file[i]->package[0] : NULL;
        const bool may_fit = !package || (p->go && program_has_package(p->go, package));
        if ((c->chosen == SIZE_MAX || c->chosen == i) && may_fit && driver_file.fits(c->file[i], p)) {
            c->chosen = i;
            return true;
        }
    }
    return driver_hashicorp.fits(NULL, p);
}

static void file_offer(struct file_choice *c, struct probe_file *file)
{
    if (file && file->states && (!file->versions || file->packages) && c->files <= FILES_MOST)
        c->file[c->files++] = file;
    else
        probe_file_free(file);
}

/* Sets `wanted` by process, and the check's file. Both may be NULL. */
static bool programs_find(const struct probe_request *run, struct check *check, bool *wanted)
{
    struct probe_request r = *run;
    struct file_choice choice = {.chosen = SIZE_MAX};
    struct probe_file *file;
    r.accepts_old_go = true;
    file_offer(&choice, run->text ? probe_file_parse(run->name, run->text, NULL) : NULL);
    const bool has_own = choice.files > 0;
    for (size_t i = 0; (file = probe_file_shipped(i)) != NULL; i++)
        file_offer(&choice, file);

    const bool exists = probe_programs_each(&r, program_fits, &choice, wanted);
    if (check && has_own && !exists) {
        char detail[STATES_PATH];
        snprintf(detail, sizeof detail, "%.60s:%u: no program has this function, or the signature does not fit",
                 run->name, choice.file[0]->state->place->line);
        check_gap(check, STATES_BAD_FILE, 0, detail);
        check->is_cut_short = true;
    }
    for (size_t i = 0; i < choice.files; i++) {
        if (check && i == choice.chosen)
            check->file = choice.file[i];
        else
            probe_file_free(choice.file[i]);
    }
    return exists;
}

bool states_may_exist(const struct probe_request *r)
{
    return programs_find(r, NULL, NULL);
}

static void check_fini(struct check *c)
{
    images_free(c);
    driver_file_forget(c);
    waypoints_free(c);
    for (size_t i = 0; i < c->replicas; i++) {
        free(c->replica[i]->moment);
        free(c->replica[i]->entry);
        free(c->replica[i]);
    }
    for (size_t i = 0; i < c->binaries; i++) {
        program_close(c->binary[i]->program);
        map_fini(&c->binary[i]->itabs);
        sites_fini(&c->binary[i]->clocks);
        free(c->binary[i]);
    }
    free(c->replica);
    free(c->binary);
    free(c->meeting);
    free(c->anchor);
    free(c->finding);
    map_fini(&c->binary_of);
    map_fini(&c->anchor_of);
    map_fini(&c->finding_of);
    map_fini(&c->initial_paths);
    map_fini(&c->tried_moments);
    probe_file_free(c->file);
    arena_fini(&c->arena);
}

static void check_run(struct check *c)
{
    const struct probe_request *run = &c->request->run;
    bool *wanted = xcalloc(run->processes + 1, sizeof *wanted);
    programs_find(run, c, wanted);
    c->is_listing = true;
    for (size_t i = 0; i < run->processes; i++) {
        if (wanted[i] && run->process[i].events)
            process_list(c, &run->process[i]);
    }
    c->is_listing = false;
    free(wanted);

    meetings_find(c);
    first_pass_plan(c);
    do
        wanted_compare(c);
    while (narrowing_plan(c));
    if (c->request->rehearses)
        rehearsals_run(c);
    findings_sort(c);
    if (c->request->explains && c->meetings)
        snapshot_check(c);
    empty_snapshot_accuse(c);
    differences_report(c);
    coverage_report(c);
}

/* The stored text is this line, and the report as JSON. */
static void stamp_make(const struct states_request *r, char *out, size_t size)
{
    const char *text = r->run.text ? r->run.text : "";
    snprintf(out, size, "%d %016llx\n", REPORT_VERSION, (unsigned long long)XXH3_64bits(text, strlen(text)));
}

static struct states_report *report_load(const struct states_request *r, const char *stamp)
{
    char *text = store_fact_text(r->run.store, REPORT_FACT);
    const char *stored = text_after(text, stamp);
    struct states_report *report = stored ? states_report_parse(stored) : NULL;
    free(text);
    if (!report || !r->explains)
        return report;

    size_t first = 0;
    while (first < report->differences && is_known(r, &report->difference[first]))
        first++;
    if (report->is_explained && (first == report->differences || report->difference[first].is_explained))
        return report;
    states_report_free(report);
    return NULL;
}

static void report_store(const struct states_report *report, struct store *s, const char *stamp)
{
    struct derived_json json;
    struct json_writer *j = derived_json_begin(&json, stamp);
    jw_object(j);
    jw_put_bool(j, "explained", report->is_explained);
    states_report_json(report, j);
    jw_put_array(j, "differences");
    for (size_t i = 0; i < report->differences; i++) {
        jw_object(j);
        states_difference_json(&report->difference[i], j);
        jw_end(j);
    }
    jw_end(j);
    jw_end(j);
    derived_json_store(&json, s, REPORT_FACT);
}

struct states_report *states_check(const struct states_request *r)
{
    char stamp[40];
    stamp_make(r, stamp, sizeof stamp);
    struct states_report *stored = report_load(r, stamp);
    if (stored && !result_can_improve(r->run.store, REPORT_FACT, NULL))
        return stored;

    const struct basis basis = basis_now();
    struct states_report *report = xcalloc(1, sizeof *report);
    report->is_explained = r->explains;
    struct check c = {r, report, .allowance = r->allowance};
    check_run(&c);
    const bool is_better = !stored || (!c.is_cut_short && basis_is_complete(basis));
    if (is_better && !c.is_cut_short)
        report_store(report, r->run.store, stamp);
    check_fini(&c);
    states_report_free(is_better ? stored : report);
    return is_better ? report : stored;
}
