#include "conclude/probing.h"

#include <stdlib.h>
#include <string.h>

#include "checks/checked.h"
#include "fingerprint/fingerprint.h"
#include "printed/state.h"
#include "printed/watch.h"
#include "probe/decrypt.h"
#include "probe/origins_stored.h"
#include "probe/probe.h"
#include "raft/read.h"
#include "raft/rule.h"
#include "replay/improve.h"
#include "sources/plain_text.h"
#include "sources/probed.h"
#include "sources/source_join.h"
#include "sources/sources.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"

#define FORMER_NAMES "probes_aliases" /* of the run: its fingerprints with probed facts that were replaced */
#define UNFIT_FACT "probes_unfit_3"   /* of the run: why no file for C applied. Raise the number with those files. */
#define WATCH_IN_VAIN                                                                                                  \
    "--watch-state found no object with a term and a vote or a log; name the fields in drd.probes (docs/own-raft.md)"

static struct progress bar = {.what = "probing"};

static void bar_step(uint64_t done, uint64_t total)
{
    progress_step(&bar, done, total);
}

/* Adapters have read the messages of a node that has this process to itself. */
static bool is_read_alone(const struct raft_model *m, uint32_t process)
{
    for (size_t i = 0; m->messages && !raft_shared_is(&m->shared, process) && i < m->processes; i++) {
        if (m->process[i].number == process && m->process[i].node >= 0)
            return true;
    }
    return false;
}

static bool has_led(const struct raft_model *m)
{
    for (size_t i = 0; i < m->nodes; i++) {
        if (m->node[i].leading)
            return true;
    }
    return false;
}

static bool can_replay(struct store *s)
{
    return !derived_is_hidden(s) && store_has(s, STORE_STREAMS) && !store_is_unfinished(s);
}

static struct probe_request request_of(const struct run *run)
{
    return (struct probe_request){run->store, run->process, run->processes, .progress = bar_step, .is_implicit = true};
}

/* The facts will show which entry has the value that a workload lost. */
static struct probe_request request_for(const struct conclusion *c, const struct run *run,
                                        const struct probing *probing)
{
    struct probe_request r = request_of(run);
    r.sought = c->failure.workload.broken ? c->failure.workload.broken->line.data : NULL;
    r.keeps_origins = probing->keeps_origins;
    return r;
}

static bool is_probed_cluster(const struct raft_cluster *c)
{
    return c->protocol && !strcmp(c->protocol, PROBED_PROTOCOL);
}

/* Whether the process has a node that adapters read, so that probes only added its applies. */
static bool has_adapted_node(const struct raft_model *m, uint32_t process)
{
    for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
        if (p->number == process && p->node >= 0 && !is_probed_cluster(&m->cluster[m->node[p->node].cluster]))
            return m->messages != 0;
    }
    return false;
}

/* Lists of known failures may hold the fingerprint that the run had with its old facts. */
static void former_names_keep(struct conclusion *c, struct store *s)
{
    fingerprint_alias_add(c, &c->verdict.fingerprint);
    if (*c->aliases && !own_probes_is_trial(s))
        derived_fact_store(s, FORMER_NAMES, c->aliases);
}

/* Makes the user's file that of the request, if it is meant for one of the run's programs. A file with a syntax error
 * counts too, so that the error is reported. */
static void own_file_set(struct probe_request *r, struct own_probes *own)
{
    own_probes_find(r->store, own);
    r->name = text_without(own->name, PROBED_GUESSED);
    r->text = own->text;
    if (r->text && probe_text_check(r->name, r->text, NULL) && !probe_has_file(r, PROBE_NEEDS_NODES, NULL))
        r->text = NULL;
}

/* A run also carries the file that DRD has guessed for it. */
static bool is_own_file(const struct probe_request *r)
{
    return r->text && !strstr(r->name, OWN_PROBES_GUESS);
}

static bool has_own_facts(struct store *s)
{
    char *name = store_fact_text(s, OWN_PROBES_NAME_FACT);
    const bool is_own = *name && !text_is(name, OWN_PROBES_GUESS);
    free(name);
    return is_own;
}

/* If the run cannot be replayed here, it keeps its old facts. */
static bool facts_read(struct conclusion *c, const struct probe_request *r)
{
    struct probe_summary summary = {0};
    struct drd_error why = {0};
    const bool had_facts = store_fact(r->store, PROBED_FACT, NULL, 0);
    const bool is_applied = probe_apply(r, &summary, &why);
    progress_finish(&bar);
    if (summary.has_failed_replay && !had_facts)
        c->probe_error = why;
    if (is_applied && had_facts)
        former_names_keep(c, r->store);
    if (is_applied || (had_facts && !r->text))
        return is_applied;

    /* An old run may keep the facts of the file that it was made with, after the project has moved on. */
    const bool keeps_own_facts = had_facts && has_own_facts(r->store);
    if (is_own_file(r) && summary.is_unfit && !keeps_own_facts)
        verdict_gap_set(&c->verdict, GAP_PROBE_FILE, why.message);
    else if (is_own_file(r) && !summary.has_failed_replay && !c->model->nodes)
        verdict_gap_set(&c->verdict, GAP_NODES_MISSED, why.message);
    else
        verdict_gap_add(&c->verdict, GAP_PROBES_UNUSED, "%s", why.message);
    return false;
}

/* Adapters cannot see where one cluster of a test program ends and the next begins, nor a restart inside it. If marks
 * name its nodes, they may state what probes would hide. */
static bool is_test_program(const struct raft_model *m, uint32_t process)
{
    for (size_t i = 0; i < m->shared.members; i++) {
        if (m->shared.member[i].process == process && text_is(m->shared.member[i].protocol, "mark"))
            return false;
    }
    return raft_shared_is(&m->shared, process);
}

static bool has_test_program(const struct raft_model *m)
{
    for (size_t i = 0; i < m->shared.processes; i++) {
        if (is_test_program(m, m->shared.process[i]))
            return true;
    }
    return false;
}

static bool verifies_leader(const struct raft_model *m)
{
    for (size_t i = 0; i < m->clusters; i++) {
        if (raft_dialect_of(m->cluster[i].protocol)->verifies_leader)
            return true;
    }
    return false;
}

/* ---- why a run is worth a replay ---- */

static bool has_possible_violation(const struct raft_model *m)
{
    const struct raft_finding *f = raft_finding_first(m);
    return f && raft_finding_grade(m, f) == GRADE_POSSIBLE;
}

/* Beside a violation that DRD has seen, only its cause matters. */
static bool has_possible_finding(const struct conclusion *c)
{
    const struct raft_model *m = c->model;
    const struct raft_break *cause = c->verdict.cause.rule_break;
    if (c->verdict.status == VERDICT_VIOLATED)
        return cause && raft_break_grade(m, cause) == GRADE_POSSIBLE;
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        if (raft_break_grade(m, b) == GRADE_POSSIBLE)
            return true;
    }
    return has_possible_violation(m);
}

/* The nodes' memory may show the fact that a possible finding lacks. It may also show a violation behind a failed test
 * or a broken rule, because a partitioned node sends nothing. */
static bool is_suspect(const struct conclusion *c)
{
    const bool may_hide_violation = conclusion_is_red(c) || c->model->breaks;
    return has_possible_finding(c) || (may_hide_violation && c->verdict.status != VERDICT_VIOLATED);
}

/* Files show a node's log, term and members, so such a node lacks only its applies. They also lag behind its memory,
 * which the rules about durability would take for a bug. */
static bool lacks_whole_state(const struct conclusion *c, const struct probe_request *r)
{
    bool has_adapter = false;
    for (size_t i = 0; i < r->processes; i++)
        has_adapter |= has_adapted_node(c->model, r->process[i].number);
    const bool has_state = c->verdict.record.evidence.writes || c->hint.has_marks || sources_use_lines(r->store);
    const bool can_join = has_adapter && !c->model->shared.processes;
    return can_join && !has_state && has_possible_finding(c) && !store_fact(r->store, JOIN_ASKED_FACT, NULL, 0);
}

/* ---- which file, and how much of it ---- */

/* Marks and printed lines show the state without a replay. */
static bool wants_c_library(const struct conclusion *c, struct store *s)
{
    return !c->hint.has_marks && !state_summary_load(s).has_facts;
}

static bool unfit_load(struct store *s, struct drd_error *why)
{
    return !result_can_improve(s, UNFIT_FACT, NULL) && store_fact(s, UNFIT_FACT, why->message, sizeof why->message);
}

/* If the file cannot be applied, the run keeps its answer. Debug information may be installed later, and the run may
 * replay on another machine, so only other failures are stored. */
static bool c_library_extend(struct conclusion *c, const struct probe_request *r)
{
    struct probe_summary summary = {0};
    struct drd_error why = {0}, lack = {0};
    const bool is_stripped = !probe_debug_information_check(r, &lack);
    /* The types of a header may suffice. An adapter checks a passing run, so that attempt is for suspect runs. */
    if (is_stripped && c->hint.has_wire && !conclusion_is_red(c) && !is_suspect(c))
        return false;
    if (conclusion_is_red(c) && sources_derive(r->store, &c->hint)) /* The messages give the former fingerprint. */
        return true;

    const bool is_unfit = unfit_load(r->store, &why);
    const bool is_applied = !is_unfit && probe_apply(r, &summary, &why);
    progress_finish(&bar);
    if (is_applied) {
        if (c->kind != CONCLUSION_HEALTHY)
            former_names_keep(c, r->store);
        return true;
    }

    if (is_stripped && !summary.has_failed_replay) {
        verdict_gap_add(&c->verdict, GAP_DEBUG_INFORMATION, "%s", lack.message);
        return false;
    }
    if (!is_unfit && !summary.has_failed_replay)
        derived_store(r->store, &(struct derived_result){UNFIT_FACT, .fact = {{UNFIT_FACT, why.message}}}, NULL);
    verdict_gap_add(&c->verdict, GAP_C_LIBRARY, "%s", why.message);
    return false;
}

/* Joins the nodes' whole state with the messages on the wire. The probes' own messages would replace those, and would
 * hide a bug in the transport. False: the nodes do not match, so the stored facts must be replaced. */
static bool state_join(const struct conclusion *c, struct store *s)
{
    struct source_hint hint = c->hint;
    hint.has_probed_state = true;
    derived_fact_store(s, JOIN_ASKED_FACT, "tried");
    sources_derive(s, &hint);
    return sources_are_joined(s);
}

/* `is_blind`: probes read the whole of each process, unless adapters have read it well. */
static bool rest_read(struct conclusion *c, struct probe_request r, bool is_probed, bool is_blind, bool is_generic)
{
    const struct raft_model *m = c->model;
    bool *is_read = xcalloc(r.processes + 1, sizeof *is_read);
    for (size_t i = 0; i < r.processes; i++) {
        const uint32_t number = r.process[i].number;
        if (is_probed)
            is_read[i] = has_adapted_node(m, number);
        else
            is_read[i] = !is_blind || is_read_alone(m, number);
        is_read[i] &= !is_generic && !is_test_program(m, number);
    }
    r.is_read = is_read;
    const bool is_applied = facts_read(c, &r);
    free(is_read);
    return is_applied;
}

static bool shipped_extend(struct conclusion *c, struct probe_request r, enum probing_depth depth)
{
    struct verdict *v = &c->verdict;
    const struct raft_model *m = c->model;
    const bool is_probed = store_fact(r.store, PROBED_FACT, NULL, 0);
    const bool is_unseen = !m->messages && !has_led(m);
    const bool is_generic = sources_lack_state(r.store); /* Probes see more. */
    const bool is_blind =
        is_generic || (v->status == VERDICT_UNKNOWN && !m->findings && (is_unseen || m->shared.processes));
    const bool wants_more = depth == PROBING_FOR_APPLIES || (depth == PROBING_FOR_READS && verifies_leader(m));
    const bool lacks_applies = (is_suspect(c) || (wants_more && !m->findings)) && !v->record.evidence.applies;
    const bool lacks_state = !is_generic && lacks_whole_state(c, &r);
    if (is_probed && !lacks_state && !probe_is_stale(&r))
        return false;
    const bool wants_nodes = is_probed || is_blind || lacks_state || has_test_program(m);
    const bool wants_files = wants_nodes || lacks_applies;
    const bool wants_c = wants_c_library(c, r.store);
    if ((wants_files || wants_c) && probe_has_file(&r, PROBE_NEEDS_C_LIBRARY, NULL))
        return wants_c && (!is_probed || probe_is_stale(&r)) && c_library_extend(c, &r);
    if (!wants_files || !probe_has_file(&r, wants_nodes ? PROBE_NEEDS_NODES : PROBE_NEEDS_APPLIES, NULL))
        return false;

    if (lacks_state || (store_fact(r.store, JOIN_ASKED_FACT, NULL, 0) && sources_are_joined(r.store))) {
        struct probe_request of_state = r;
        of_state.omits_messages = true;
        const bool is_applied = facts_read(c, &of_state);
        if (!is_applied || state_join(c, r.store))
            return is_applied;
    }
    return rest_read(c, r, is_probed, is_blind, is_generic);
}

/* The project's file may be a draft. If it loses the run's violation, it changes only the answers that it is there for.
 */
static bool facts_replace(struct conclusion *c, const struct probe_request *r)
{
    char *stored = store_fact_text(r->store, OWN_PROBES_FACT);
    const bool is_trial = c->model->findings && !text_is(stored, r->text);
    free(stored);
    if (!is_trial)
        return facts_read(c, r);

    derived_trial_begin(r->store);
    const bool is_applied = facts_read(c, r);
    struct raft_model *m = is_applied ? raft_read(&(struct raft_reading){.run = run_of(r->store, NULL)}, NULL) : NULL;
    const bool is_good = !is_applied || (m && m->findings);
    if (is_good && derived_trial_accept(r->store))
        derived_store(r->store, &(struct derived_result){.rows_write = origins_stored_drop}, NULL);
    raft_model_destroy(m);
    return is_applied;
}

/* The user's own file always applies. If it does not fit, a run without probed facts still gets the shipped files. */
static bool files_extend(struct conclusion *c, const struct run *run, const struct probing *probing)
{
    struct probe_request r = request_for(c, run, probing);
    struct own_probes own;
    own_file_set(&r, &own);
    if (r.text && *own.far_path)
        verdict_gap_add(&c->verdict, GAP_FAR_PROBE_FILE,
                        "whether the probe file %s is meant for this module, which lies below it", own.far_path);

    const bool is_probed = store_fact(run->store, PROBED_FACT, NULL, 0);
    const bool keeps_facts = is_probed && r.text;
    const bool is_applied = r.text && (is_probed ? probe_is_stale(&r) && facts_replace(c, &r) : facts_read(c, &r));
    free(own.text);
    r.text = NULL;
    return is_applied || (!keeps_facts && shipped_extend(c, r, probing->depth));
}

static bool guess_extend(struct conclusion *c, const struct run *run, struct probing *probing)
{
    const struct probe_request r = request_for(c, run, probing);
    /* An adapter may take a project's own protobuf messages for those of a library. */
    const bool lacks_state = !c->model->nodes || has_test_program(c->model) || sources_lack_state(run->store);
    /* The guess does not know a library's habits. So it replaces a shipped file only if a failure has no cause, or if
     * a violation is only possible. */
    const bool is_unexplained = conclusion_is_red(c) && !c->verdict.cause.rule_break;
    const bool is_undecided = is_unexplained || has_possible_violation(c->model);
    const bool is_needed = lacks_state || (is_undecided && verdict_gap(&c->verdict, GAP_C_LIBRARY));
    const bool is_applied = guessing_extend(c, &r, is_needed, &probing->guessing);
    progress_finish(&bar);
    if (is_applied && probing->guessing.is_first_native)
        former_names_keep(c, run->store);
    return is_applied;
}

/* A finding may rest on a state that the test has set by hand. */
static bool test_writes_extend(struct conclusion *c, const struct run *run, const struct probing *probing)
{
    const struct raft_model *m = c->model;
    if ((!m->findings && !m->breaks) || !sources_use_probes(run->store))
        return false;

    bool *is_accused = xcalloc(run->processes + 1, sizeof *is_accused);
    for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
        const struct store_process *recorded = store_process_find(run->process, run->processes, p->number);
        if (recorded && p->node >= 0 && raft_cluster_is_accused(m, m->node[p->node].cluster))
            is_accused[recorded - run->process] = true;
    }

    struct probe_request r = request_for(c, run, probing);
    char *name = store_fact_text(run->store, OWN_PROBES_NAME_FACT);
    char *text = *name ? probe_text_in_use(run->store) : NULL;
    r.name = name;
    r.text = text;
    r.is_accused = is_accused;
    const bool is_applied = probe_finds_test_writes(&r) && facts_read(c, &r);
    progress_finish(&bar);
    free(is_accused);
    free(name);
    free(text);
    return is_applied;
}

/* Whether the probed facts are from a guess that was made because a shipped file for C did not fit. */
static bool has_guessed_library(struct store *s, struct drd_error *misfit)
{
    return probed_is_guessed(s) && store_fact(s, UNFIT_FACT, misfit->message, sizeof misfit->message);
}

/* Probes give way to the other sources if they found no node, or if a guess found no leader or no log. */
static bool sources_extend(struct conclusion *c, struct store *s)
{
    if (!sources_use_probes(s))
        return sources_derive(s, &c->hint);
    const bool is_of_library = probe_has_read_c_library(s) || has_guessed_library(s, &(struct drd_error){0});
    if (probe_has_read_c_library(s) && c->model->shared.processes) /* No join could match these nodes. */
        return false;
    if (c->hint.has_wire && is_of_library) /* An adapter's messages and files must stay. */
        return sources_derive(s, &c->hint) || sources_drop_unjoined_probes(s);
    const bool lacks_leader = c->model->has_wrong_roles || !checked_reach(&c->verdict).led;
    const bool is_idle_guess = verdict_is_guessed(&c->verdict) && !c->verdict.finding;
    const bool is_poor = !c->model->nodes || (is_idle_guess && (lacks_leader || guessing_lacks_entries(s)));
    if (is_poor)
        c->hint.has_probed_state = c->hint.has_probed_messages = false;
    else if (c->model->shared.processes && !c->hint.has_lines) /* No join could match these nodes. */
        return false;

    const bool has_new_facts = sources_derive(s, &c->hint);
    if (!has_new_facts && !(is_poor && sources_drop_probes(s)))
        return false;
    former_names_keep(c, s);
    return true;
}

static void library_report(struct verdict *v, const struct run *run)
{
    const struct probe_request r = request_of(run);
    char package[RAFT_NODE_NAME];
    if (probe_has_file(&r, PROBE_NEEDS_LINK, package))
        verdict_gap_add(v, GAP_LIBRARY, "a program links %s, but no node of it was read", package);
}

static bool needs_decryption(struct store *s)
{
    return !store_fact(s, PLAIN_TEXT_FACT, NULL, 0) && plain_text_is_needed(s);
}

static bool decrypt(const struct run *run, struct drd_error *e)
{
    const struct probe_request r = {run->store, run->process, run->processes, .progress = bar_step};
    bar = (struct progress){.what = "decrypting TLS"};
    const bool is_stored = probe_decrypt(&r, e);
    progress_finish(&bar);
    bar = (struct progress){.what = "probing"};
    return is_stored;
}

static bool tls_extend(struct conclusion *c, const struct run *run)
{
    struct drd_error why = {0};
    const bool was_decrypted = store_fact(run->store, PLAIN_TEXT_FACT, why.message, sizeof why.message);
    if (!was_decrypted && c->has_tls && decrypt(run, &why))
        return true;
    if (*why.message)
        verdict_gap_add(&c->verdict, GAP_TLS, "%s", why.message);
    return false;
}

bool probing_decrypt(const struct run *run, struct drd_error *e)
{
    return !can_replay(run->store) || !needs_decryption(run->store) || decrypt(run, e);
}

/* Samples at calls have no messages, so the join need not wait until another pass has shown that. */
static bool probes_extend(struct conclusion *c, const struct run *run, struct probing *probing)
{
    const struct probe_request r = request_for(c, run, probing);
    const bool is_renewed = guessing_renew(c, &r, &probing->guessing);
    progress_finish(&bar);
    if (!is_renewed && !files_extend(c, run, probing) && !guess_extend(c, run, probing) &&
        !test_writes_extend(c, run, probing))
        return false;
    struct source_hint hint = c->hint;
    hint.has_probed_state = true;
    if (probe_has_sampled_at_calls(run->store))
        sources_derive(run->store, &hint);
    return true;
}

bool probing_extend(struct conclusion *c, const struct run *run, struct probing *probing)
{
    char former[FINGERPRINT_ALIASES];
    if (!derived_is_hidden(run->store) && store_fact(run->store, FORMER_NAMES, former, sizeof former))
        fingerprint_aliases_add(c, former);
    if (guessing_hide(c, run->store, &probing->guessing))
        return true;
    if (sources_may_have_lines(run->store, &c->hint) &&
        sources_derive(run->store, &c->hint)) /* Printed lines cost no replay. */
        return true;
    const bool is_unchecked = c->verdict.is_service && !c->model->nodes;
    if (probing->depth == PROBING_IF_FAILED && c->kind == CONCLUSION_HEALTHY && !is_unchecked && !is_suspect(c))
        return false;
    if (can_replay(run->store) &&
        (tls_extend(c, run) || probes_extend(c, run, probing) || sources_extend(c, run->store)))
        return true;
    const bool has_traffic = verdict_gap(&c->verdict, GAP_UNREAD_NODES) || c->model->shared.nobodys;
    if (!c->model->nodes && !has_traffic && store_has(run->store, STORE_STREAMS))
        library_report(&c->verdict, run);
    return false;
}

static bool shipped_may_extend(const struct probe_request *r)
{
    struct drd_error lack = {0};
    if (unfit_load(r->store, &(struct drd_error){}))
        return false;
    return probe_has_file(r, PROBE_NEEDS_NODES, NULL) && probe_debug_information_check(r, &lack);
}

bool probing_may_extend(const struct run *run)
{
    struct probe_request r = {.store = run->store, .process = run->process, .processes = run->processes};
    struct own_probes own;
    if (!can_replay(run->store))
        return false;
    own_file_set(&r, &own);
    const bool is_unprobed = !store_fact(run->store, PROBED_FACT, NULL, 0);
    const bool may_probe =
        is_unprobed ? r.text || shipped_may_extend(&r) || guessing_may_extend(&r) : probe_is_stale(&r);
    free(own.text);
    return may_probe || needs_decryption(run->store);
}

/* Frees `notes`, which has one on each line. */
static void notes_add(struct verdict *v, enum gap_kind kind, char *notes)
{
    for (char *rest = notes, *line; (line = strsep(&rest, "\n")) != NULL && *line;)
        verdict_gap_add(v, kind, "%s", line);
    free(notes);
}

static void watched_guess_note(struct verdict *v, struct store *s)
{
    char *file = store_fact_text(s, WATCH_FILE_FACT);
    watch_file_class(file, v->record.guessed, sizeof v->record.guessed);
    free(file);
    v->record.probes = PROBES_GUESSED;
    verdict_gap_add(v, GAP_GUESSED,
                    "whether DRD guessed the fields of %s right: `drd probe --guess > " OWN_PROBES_NAME
                    "` keeps the guess for you to correct, and the next watched run uses it",
                    v->record.guessed);
}

static void lines_note(struct verdict *v, struct store *s)
{
    char **warning = sources_warnings(s);
    for (size_t i = 0; warning && warning[i]; i++)
        verdict_gap_add(v, GAP_LINE_WARNING, "%s", warning[i]);

    const struct state_summary lines = state_summary_load(s);
    if (lines.counts_from_zero || lines.has_term_zero)
        snprintf(v->numbers_legend, sizeof v->numbers_legend,
                 "the program counts its %s%s%s from 0; each is 1 higher here", lines.counts_from_zero ? "indexes" : "",
                 lines.counts_from_zero && lines.has_term_zero ? " and " : "", lines.has_term_zero ? "terms" : "");

    if (lines.is_guessed && sources_use_lines(s))
        watched_guess_note(v, s);
    const bool has_missed_nodes =
        v->record.is_watched && !lines.has_facts && !warning && checked_has_watchable_process(v);
    if (has_missed_nodes && v->model->nodes)
        verdict_gap_add(v, GAP_SOURCE_NOTE, "the nodes' state: " WATCH_IN_VAIN);
    if (lines.is_unfit && warning)
        verdict_gap_set(v, GAP_PROBE_FILE, warning[0]);
    else if (has_missed_nodes && !v->model->nodes)
        verdict_gap_set(v, GAP_WATCH_IN_VAIN, WATCH_IN_VAIN);
    else if (lines.has_gaps && v->model->nodes)
        verdict_gap_add(v, GAP_STATE_LINES, "some state lines were unreadable, so DRD missed what the nodes did then");
    else if (warning && !lines.has_facts && !v->model->nodes)
        verdict_gap_add(v, GAP_STATE_LINES, "no state line could be read: %s", warning[0]);
    words_free(warning);
}

static enum probe_origin origin_of(struct store *s)
{
    if (derived_is_hidden(s) || !store_fact(s, PROBED_FACT, NULL, 0))
        return PROBES_NONE;
    if (!has_own_facts(s)) /* guessing_note corrects this. */
        return PROBES_SHIPPED;

    struct own_probes own;
    own_probes_find(s, &own);
    free(own.text);
    return own.is_copy ? PROBES_OWN_COPY : PROBES_OWN;
}

void probing_note(struct conclusion *c, struct store *s)
{
    struct verdict *v = &c->verdict;
    notes_add(v, GAP_SOURCE_NOTE, sources_notes(s));
    lines_note(v, s);
    struct drd_error misfit = {0};
    if (has_guessed_library(s, &misfit))
        verdict_gap_add(v, GAP_PROBE_NOTE, "what the library's probe file would add: %s", misfit.message);
    if (!sources_use_probes(s))
        return;
    v->record.probes = origin_of(s);
    notes_add(v, GAP_PROBE_NOTE, probe_notes(s, PROBE_NOTES_OTHER));
    notes_add(v, GAP_PROBES_GAVE_UP, probe_notes(s, PROBE_NOTES_UNWATCHED));
    store_fact(s, PROBE_LEGEND_FACT, v->numbers_legend, sizeof v->numbers_legend);
    guessing_note(c, s);
}

void probing_error_conclude(struct conclusion *c)
{
#ifdef __x86_64__ /* Other processors never have probes. */
    struct verdict *v = &c->verdict;
    const bool is_open = c->kind >= CONCLUSION_RULE && v->status == VERDICT_UNKNOWN;
    if (!is_open || !c->probe_error.exit_code || verdict_is_unplanned(v))
        return;
    gaps_remove(&v->record.gaps, GAP_PROBES_UNUSED); /* It has the same reason. */
    verdict_gap_add(v, GAP_PROBE_REPLAY, "cannot read the Raft nodes: %s", c->probe_error.message);
#else
    (void)c;
#endif
}
