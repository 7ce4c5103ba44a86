#include "probe/apply.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "probe/moves.h"
#include "probe/origins_stored.h"
#include "probe/process_files.h"
#include "probe/strays.h"
#include "probe/test_writes.h"
#include "replay/improve.h"
#include "sources/facts.h"
#include "sources/probed.h"
#include "sources/source_join.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/memo.h"
#include "util/text.h"

#define DIGEST_FACT "probes_digest"
#define NOTES_FACT "probes_notes"
#define UNWATCHED_FACT "probes_unwatched"
#define WRITES_FACT "probes_test_writes" /* "sought", or "" */
#define GIVE_UPS_FACT "probes_give_ups"
#define VENDOR "/vendor/"
#define DIGEST_SIZE 32
#define START_UP_EVENTS 10000 /* Unasked, DRD looks for a module only this far. Redis has loaded its own by 1,000. */
#define FILE_QUESTION 0x70726f626500 /* for memo_key */
#define TEST_QUESTION 0x7465737473

size_t probe_files_load(const struct probe_request *r, struct probe_file *file[FILES_MOST], struct drd_error *e)
{
    size_t count = 0;
    memset(file, 0, FILES_MOST * sizeof *file);
    if (r->text)
        return (file[0] = probe_file_parse(r->name, r->text, e)) != NULL;
    while (count < FILES_MOST && (file[count] = probe_file_shipped(count)) != NULL)
        count++;
    return count;
}

bool probe_text_check(const char *name, const char *text, struct drd_error *e)
{
    struct probe_file *f = probe_file_parse(name, text, e);
    const bool is_parsed = f != NULL;
    probe_file_free(f);
    return is_parsed;
}

void probe_text_node_type(const char *text, char *out, size_t size)
{
    struct probe_file *f = probe_file_parse(OWN_PROBES_NAME, text, NULL);
    const char *type = f && f->node_type ? f->node_type + strspn(f->node_type, "*&") : "the nodes";
    const bool is_go = f && probe_file_is_for_go(f);
    snprintf(out, size, "%s%s%s", is_go ? text_base_name(f->package[0]) : "", is_go ? "." : "", type);
    probe_file_free(f);
}

void probe_files_free(struct probe_file *file[FILES_MOST])
{
    for (size_t i = 0; i < FILES_MOST; i++)
        probe_file_free(file[i]);
}

/* ---- programs, without a replay ---- */

static bool program_accepts(const struct probe_request *r, const struct store_process *p,
                            bool (*fn)(void *, struct program *), void *context)
{
    struct process_files files;
    struct program *program = process_files_open(&files, r->store, p, r->text ? UINT64_MAX : START_UP_EVENTS);
    if (!program)
        return false;
    const bool is_recent = r->accepts_old_go || (program->go && program->go->table.version >= PCLNTAB_1_18);
    const bool is_probeable = !program->go || (program->types.go.program && is_recent);
    const bool accepts = is_probeable && fn(context, program);
    program_close(program);
    process_files_close(&files);
    return accepts;
}

/* A short process, such as `server --version`, may not load the program's modules. */
static const struct store_process *longest_process(const struct probe_request *r, const struct store_process *first)
{
    const struct store_process *longest = first;
    for (const struct store_process *p = first; p < r->process + r->processes; p++) {
        if (!p->forked && p->events > longest->events && text_is(p->exe, first->exe))
            longest = p;
    }
    return longest;
}

/* Every run of a search has the same programs, and reading them takes longer than a small test. So the answer to a
 * `question` that is not 0 is kept. */
static bool program_answer(const struct probe_request *r, const struct store_process *p, uint64_t question,
                           bool (*fn)(void *, struct program *), void *context)
{
    struct stat st;
    const uint64_t key = question && !stat(p->exe, &st) ? memo_key(question, &st) : 0;
    bool accepts;
    if (memo_get(key, &accepts, sizeof accepts))
        return accepts;

    const struct basis basis = basis_now();
    accepts = program_accepts(r, longest_process(r, p), fn, context);
    if (basis_is_complete(basis))
        memo_put(key, &accepts, sizeof accepts);
    return accepts;
}

static bool programs_ask(const struct probe_request *r, uint64_t question, bool (*fn)(void *, struct program *),
                         void *context, bool *wanted)
{
    static char yes, no;
    struct map seen = {0};
    bool is_any = false;
    for (size_t i = 0; i < r->processes; i++) {
        const struct store_process *p = &r->process[i];
        const uint64_t key = map_text_key(p->exe);
        if (!p->forked && !map_get(&seen, key))
            map_put(&seen, key, program_answer(r, p, question, fn, context) ? &yes : &no);
        const bool is_accepted = !p->forked && map_get(&seen, key) == &yes;
        is_any |= is_accepted;
        if (wanted)
            wanted[i] = is_accepted;
    }
    map_fini(&seen);
    return is_any;
}

bool probe_programs_each(const struct probe_request *r, bool (*fn)(void *context, struct program *p), void *context,
                         bool *wanted)
{
    return programs_ask(r, 0, fn, context, wanted);
}

void probe_forks_want(const struct probe_request *r, bool *wanted)
{
    struct map programs = {0};
    for (size_t i = 0; i < r->processes; i++) {
        const struct store_process *p = &r->process[i];
        if (wanted[i]) {
            map_put(&programs, map_text_key(p->exe), &programs);
        } else if (p->forked && map_get(&programs, map_text_key(p->exe))) {
            wanted[i] = suite_is_test_fork(suite_of(r->store), p->number) ||
                        process_is_forked_server(r->store, p, START_UP_EVENTS);
        }
    }
    map_fini(&programs);
}

struct choice {
    const struct probe_file *own; /* NULL: the shipped files */
    enum probe_need need;
    char *name;   /* may be NULL */
    size_t first; /* of the shipped files */
};

static bool file_fits(const struct choice *c, const struct probe_file *f, struct program *p)
{
    if (c->need == PROBE_NEEDS_APPLIES && !probe_file_has(f, WORD_apply))
        return false;
    const bool is_of_c = f->is_shipped && probe_file_samples_at_calls(f);
    if (c->need == (is_of_c ? PROBE_NEEDS_LINK : PROBE_NEEDS_C_LIBRARY))
        return false;
    const char *package = probe_file_package(f, p, c->need != PROBE_NEEDS_LINK && f->versions);
    if (package && c->name)
        text_copy(package, c->name, RAFT_NODE_NAME);
    return package != NULL;
}

static bool has_file(void *context, struct program *p)
{
    const struct choice *c = context;
    if (c->own)
        return file_fits(c, c->own, p);

    const struct probe_file *f;
    for (size_t i = c->first; (f = probe_file_shipped(i)) != NULL; i++) {
        if (file_fits(c, f, p))
            return true;
    }
    return false;
}

static bool has_shipped_file(const struct probe_request *r, enum probe_need need, size_t first, bool *wanted)
{
    const uint64_t question = r->accepts_old_go ? 0 : FILE_QUESTION + need * FILES_MOST + first;
    return programs_ask(r, question, has_file, &(struct choice){.need = need, .first = first}, wanted);
}

bool probe_has_file(const struct probe_request *r, enum probe_need need, char name[RAFT_NODE_NAME])
{
    if (!r->text)
        return has_shipped_file(r, need, 0, NULL) &&
               (!name || probe_programs_each(r, has_file, &(struct choice){NULL, need, .name = name}, NULL));

    struct probe_file *own = probe_file_parse(r->name, r->text, NULL);
    const bool has =
        own && own->node_name &&
        (!own->packages || probe_programs_each(r, has_file, &(struct choice){own, need, .name = name}, NULL));
    probe_file_free(own);
    return has;
}

static bool has_debug_information(struct program *p, const struct tracer_object *file)
{
    program_read_dwarf(p);
    for (size_t i = 0; i < p->objects; i++) {
        if (p->object[i].base == file->base)
            return true;
    }
    return false;
}

static bool lacks_debug_information(void *error, struct program *p)
{
    struct drd_error *e = error;
    const struct probe_file *f;
    for (size_t i = 0; !p->go && !e->exit_code && (f = probe_file_shipped(i)) != NULL; i++) {
        const struct tracer_object *file = probe_file_samples_at_calls(f) ? symbols_file_of(p, f->package[0]) : NULL;
        if (!file || has_debug_information(p, file))
            continue;
        const bool is_packaged = text_starts(file->path, "/usr/lib") || text_starts(file->path, "/lib");
        error_set(e, DRD_EXIT_CANNOT, "%.80s has no debug information; %s", text_base_name(file->path),
                  is_packaged ? "install its -dbgsym or -debuginfo package" : "rebuild it with -g, and record again");
    }
    return e->exit_code != 0;
}

bool probe_debug_information_check(const struct probe_request *r, struct drd_error *e)
{
    return !probe_programs_each(r, lacks_debug_information, e, NULL);
}

/* NULL if the run's probed facts are not from a shipped file. */
static const struct probe_file *shipped_in_use(struct store *s)
{
    const struct probe_file *f;
    char applied[TEXT_MAX] = "", own[TEXT_MAX] = "";
    store_fact(s, PROBED_FACT, applied, sizeof applied);
    store_fact(s, OWN_PROBES_NAME_FACT, own, sizeof own);
    for (size_t i = 0; !*own && (f = probe_file_shipped(i)) != NULL; i++) {
        if (text_is(f->name, applied))
            return f;
    }
    return NULL;
}

bool probe_has_read_c_library(struct store *s)
{
    const struct probe_file *f = shipped_in_use(s);
    return f && probe_file_samples_at_calls(f);
}

char *probe_text_in_use(struct store *s)
{
    const struct probe_file *f = shipped_in_use(s);
    if (f)
        return xstrdup(f->text);
    char *text = store_fact_text(s, OWN_PROBES_FACT);
    if (*text && store_fact(s, PROBED_FACT, NULL, 0))
        return text;
    free(text);
    return NULL;
}

bool probe_has_sampled_at_calls(struct store *s)
{
    char *text = store_fact_text(s, OWN_PROBES_FACT);
    struct probe_file *own = probe_file_parse(OWN_PROBES_NAME, text, NULL);
    const bool has = own ? probe_file_samples_at_calls(own) : probe_has_read_c_library(s);
    probe_file_free(own);
    free(text);
    return has;
}

/* A build without modules puts the folder in front of the import path. */
char *probe_package_linked(const struct probe_file *f, struct program *p)
{
    const char *package = probe_file_package(f, p, false);
    if (package)
        return xstrdup(package);

    struct pclntab_function function;
    for (uint64_t i = 0; p->go && pclntab_function_at(&p->go->table, i, &function); i++) {
        const char *name = pclntab_name(&p->go->table, &function);
        const char *path = strstr(name, VENDOR);
        for (size_t k = 0; path && k < f->packages; k++) {
            const size_t length = strlen(VENDOR) + strlen(f->package[k]);
            if (text_starts(path + strlen(VENDOR), f->package[k]) && path[length] == '.')
                return xstrndup(name, (size_t)(path - name) + length);
        }
    }
    return NULL;
}

static bool package_note(void *context, struct program *p)
{
    const struct choice *c = context;
    char *package = probe_package_linked(c->own, p);
    const char *vendor = package ? strstr(package, VENDOR) : NULL;
    if (package)
        text_copy(vendor ? vendor + strlen(VENDOR) : package, c->name, RAFT_NODE_NAME);
    free(package);
    return *c->name;
}

void probe_package_find(const struct probe_request *r, const struct probe_file *f, char name[RAFT_NODE_NAME])
{
    *name = '\0';
    probe_programs_each(r, package_note, &(struct choice){f, .name = name}, NULL);
}

/* ---- storing ---- */

static void digest_write(const struct probe_file *f, char out[DIGEST_SIZE])
{
    snprintf(out, DIGEST_SIZE, "%d:%016" PRIx64, ENGINE_VERSION, f->digest);
}

char *probe_notes(struct store *s, enum probe_note_kind kind)
{
    return store_fact_text(s, kind == PROBE_NOTES_UNWATCHED ? UNWATCHED_FACT : NOTES_FACT);
}

void probe_give_ups_each(struct store *s, probe_give_up_fn each, void *context)
{
    char *text = store_fact_text(s, GIVE_UPS_FACT);
    char *rest = text;
    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        const uint32_t process = (uint32_t)strtoul(line, &line, 10);
        const uint32_t unit = (uint32_t)strtoul(line, &line, 10);
        if (*line == ' ')
            each(context, process, unit, line + 1);
    }
    free(text);
}

bool probe_is_stale(const struct probe_request *r)
{
    struct store *s = r->store;
    struct probe_file *file[FILES_MOST];
    char stored[DIGEST_SIZE] = "", current[DIGEST_SIZE];
    if (!store_fact(s, PROBED_FACT, NULL, 0))
        return false;

    const size_t files = probe_files_load(r, file, NULL);
    bool is_current = false;
    store_fact(s, DIGEST_FACT, stored, sizeof stored);
    for (size_t i = 0; i < files; i++) {
        digest_write(file[i], current);
        is_current |= text_is(stored, current);
    }
    probe_files_free(file);
    return !is_current || result_can_improve(s, PROBED_FACT, NULL);
}

struct finishing {
    const struct life *life;
    const struct nodes *moved; /* NULL: no member has moved */
    bool is_whole, has_groups, omits_messages;
    struct buffer out;
};

/* The cluster of a node is known only at the end. A run with one cluster needs no group. */
static void fact_finish(void *context, const struct raft_fact *read)
{
    struct finishing *f = context;
    struct raft_fact fact = *read;
    if (f->omits_messages && fact_is_raft_message(read))
        return;

    fact.protocol = f->is_whole ? PROBED_PROTOCOL : "mark";
    if (f->is_whole) {
        fact.group = f->has_groups ? f->life->group : 0;
        text_copy(f->life->id, fact.self, sizeof fact.self);
    }
    if (fact.kind == RAFT_FACT_NODE) {
        text_copy(f->life->id, fact.peer, sizeof fact.peer);
        fact.text = f->has_groups && *life_cluster_name(f->life) ? life_cluster_name(f->life) : NULL;
    }
    if (fact.kind == RAFT_FACT_START || fact.kind == RAFT_FACT_NODE)
        text_copy(f->life->name, fact.entry.text, sizeof fact.entry.text);
    if (f->moved)
        moves_encode(f->moved, f->life->group, fact, &f->out);
    else
        facts_encode(&fact, &f->out);
}

/* The process has no facts, but another process of its node has. What adapters saw of it must be ignored too, or the
 * node would be in two clusters. */
static bool has_ended_early(const struct nodes *n, const struct store_process *p)
{
    bool is_node = false;
    for (size_t i = 0; i < n->lives; i++) {
        const struct life *l = n->life[i];
        if (l->is_announced && l->process == p)
            return false;
        is_node |= l->is_announced && text_is(l->process->node, p->node) && text_is(l->process->exe, p->exe);
    }
    return is_node;
}

/* The note of a shipped file is its legend too. */
static const char *legend_of(const struct probe_file *f)
{
    if (f->legend)
        return f->legend;
    return f->is_shipped && f->note ? f->note : "";
}

static bool facts_store(const struct probe_request *r, struct nodes *n, bool has_groups, struct drd_error *e)
{
    struct derived_record *record = xcalloc(n->facts + r->processes + 1, sizeof *record);
    struct finishing f = {
        .moved = moves_find(n) ? n : NULL, .has_groups = has_groups, .omits_messages = r->omits_messages};
    const int version = atoi(FACTS_VERSION);
    size_t count = 0;
    for (size_t i = 0; i < n->facts; i++) {
        const struct probed_fact *fact = &n->fact[i];
        const struct store_process *p = fact->life->process;
        const size_t at = f.out.length;
        f.life = fact->life;
        f.is_whole = n->mode[p - r->process] == PROBE_ALL;
        if (f.is_whole && (!i || n->fact[i - 1].life->process != p))
            record[count++] = (struct derived_record){p->number, .channel = PROBED_WHOLE};
        facts_decode(n->encoded.data + fact->at, fact->length, version, fact_finish, &f);
        record[count++] =
            (struct derived_record){p->number, fact->event, PROBED_STATED, (uint64_t)version, NULL, f.out.length - at};
    }
    for (size_t i = 0; i < r->processes; i++) {
        if (n->mode[i] == PROBE_ALL && has_ended_early(n, &r->process[i]))
            record[count++] = (struct derived_record){r->process[i].number, .channel = PROBED_WHOLE};
    }
    for (size_t i = 0, at = 0; i < count; at += record[i++].length)
        record[i].data = f.out.data + at;

    char *label = xasprintf("%s%s", n->applied->is_guessed ? PROBED_GUESSED : "", text_base_name(n->applied->name));
    char digest[DIGEST_SIZE];
    digest_write(n->applied, digest);
    const struct derived_result result = {
        .name = PROBED_FACT,
        .records = {{DERIVED_FACT, record, count}},
        .fact = {{PROBED_FACT, label},
                 {OWN_PROBES_FACT, r->text ?: ""},
                 {OWN_PROBES_NAME_FACT, r->text ? text_base_name(r->name) : ""},
                 {PROBE_LEGEND_FACT, legend_of(n->applied)},
                 {NOTES_FACT, buffer_text(&n->notes)},
                 {UNWATCHED_FACT, buffer_text(&n->unwatched)},
                 {WRITES_FACT, r->is_accused ? "sought" : ""},
                 {GIVE_UPS_FACT, buffer_text(&n->give_ups)},
                 {DIGEST_FACT, digest}},
        .rows_write = origins_stored_drop,
    };
    const bool is_stored = derived_store(r->store, &result, e);
    free(label);
    free(record);
    free(f.out.data);
    return is_stored;
}

static size_t nodes_count(const struct nodes *n)
{
    [[gnu::cleanup(map_fini)]] struct map seen = {};
    size_t count = 0;
    for (size_t i = 0; i < n->lives; i++) {
        struct life *l = n->life[i];
        const uint64_t key = map_pair_key(l->group, map_text_key(l->id));
        count += !map_get(&seen, key) && l->is_announced && l->group;
        map_put(&seen, key, l);
    }
    return count;
}

/* `first` is the index of n->file among the shipped files. */
static void processes_choose(const struct probe_request *r, struct nodes *n, size_t first, bool *wanted)
{
    for (size_t i = 0; i < r->processes; i++)
        wanted[i] = true;
    if (!r->text)
        has_shipped_file(r, PROBE_NEEDS_NODES, first, wanted);
    else if (n->file[0]->packages)
        probe_programs_each(r, has_file, &(struct choice){n->file[0], .need = PROBE_NEEDS_NODES}, wanted);
    if (r->text ? probe_file_samples_at_calls(n->file[0]) : has_shipped_file(r, PROBE_NEEDS_C_LIBRARY, 0, NULL))
        probe_forks_want(r, wanted);

    size_t count = 0;
    for (size_t i = 0; i < r->processes; i++)
        count += wanted[i] && r->process[i].number; /* Process 0 holds the faults. */
    n->may_be_resident = count == 1;
}

/* If adapters read a node, this replay skips most of its facts, and so their origins. */
static bool collects_origins(const struct probe_request *r, const struct nodes *n, const bool *wanted)
{
    for (size_t i = 0; i < r->processes; i++) {
        if (wanted[i] && n->mode[i] != PROBE_ALL)
            return false;
    }
    return r->keeps_origins && !slow_is_chosen(getenv(SLOW_VARIABLE), "origins");
}

/* A test runner may fork for each test. Returns whether that adds a process. */
static bool test_forks_want(const struct probe_request *r, const struct nodes *n, bool *wanted)
{
    if (n->lives || !n->applied || !probe_file_has(n->applied, WORD_cluster))
        return false;
    struct map programs = {0};
    bool has_any = false;
    for (size_t i = 0; i < r->processes; i++) {
        const struct store_process *p = &r->process[i];
        if (wanted[i])
            map_put(&programs, map_text_key(p->exe), &programs);
        wanted[i] = !wanted[i] && p->forked && map_get(&programs, map_text_key(p->exe));
        has_any |= wanted[i];
    }
    map_fini(&programs);
    return has_any;
}

/* A program may be linked with two libraries and use only the second. */
static bool nodes_find(const struct probe_request *r, struct nodes *n, struct origins *origins, bool *wanted,
                       struct drd_error *e)
{
    for (size_t first = 0;;) {
        processes_choose(r, n, first, wanted);
        origins_fini(origins);
        n->origins = collects_origins(r, n, wanted) ? origins : NULL;
        if (!nodes_read(n, wanted, e) || (test_forks_want(r, n, wanted) && !nodes_read(n, wanted, e)))
            return false;
        size_t used = 0;
        while (used < n->files && n->file[used] != n->tried)
            used++;
        if (n->lives || used + 1 >= n->files)
            return true;
        first += used + 1;
        n->file += used + 1;
        n->files -= used + 1;
    }
}

bool probe_apply(const struct probe_request *r, struct probe_summary *summary, struct drd_error *e)
{
    struct probe_file *file[FILES_MOST];
    const struct probe_run run = {r->store, r->process, r->processes, r->is_implicit, r->progress, r->sought};
    enum probe_mode *mode = xcalloc(r->processes + 1, sizeof *mode);
    bool *wanted = xcalloc(r->processes + 1, sizeof *wanted);
    struct nodes n = {&run, file, probe_files_load(r, file, e), .mode = mode, .is_accused = r->is_accused};
    struct origins origins = {.wanted = {.until = UINT64_MAX, .last_events = ORIGINS_SPAN}};
    for (size_t i = 0; i < r->processes; i++)
        mode[i] = r->is_read && r->is_read[i] ? PROBE_APPLIES : PROBE_ALL;

    bool is_done = n.files && nodes_find(r, &n, &origins, wanted, e);
    summary->has_failed_replay = n.files && !is_done;
    const bool samples_at_calls = n.applied && probe_file_samples_at_calls(n.applied);
    const bool has_nodes = samples_at_calls ? n.facts : n.lives;
    summary->is_unfit = !n.files || (is_done && !has_nodes && n.misfit.exit_code);
    if (is_done && !has_nodes && n.misfit.exit_code)
        is_done = error_copy(e, &n.misfit);
    if (is_done && !n.applied)
        is_done = error_set(e, DRD_EXIT_CANNOT, "%s fits no program of this run, or the program is missing",
                            r->text ? r->name : "no shipped probe file");
    if (is_done && !has_nodes && samples_at_calls && n.applied->is_shipped)
        is_done = error_set(e, DRD_EXIT_CANNOT, "%s found no node whose log it can read", n.applied->name);
    if (is_done) {
        if (n.applied->note && n.lives)
            nodes_note(&n, "%s", n.applied->note);
        if (r->text && !strstr(r->name, OWN_PROBES_GUESS)) /* Only its author can correct a file. */
            strays_note(&n, &summary->warning);
        succession_mark(&n);
        summary->clusters = clusters_assign(n.life, n.lives);
        succession_edits_abandon(&n);
        summary->nodes = nodes_count(&n);
        summary->facts = n.facts;
        summary->was_resident = n.was_resident;
        is_done = facts_store(r, &n, summary->clusters > 1, e);
    }
    if (is_done && n.origins)
        origins_keep(&n);
    origins_fini(&origins);
    nodes_fini(&n);
    probe_files_free(file);
    free(mode);
    free(wanted);
    return is_done;
}

static bool has_test_code(void *context, struct program *p)
{
    (void)context;
    return test_writes_are_possible(p);
}

bool probe_finds_test_writes(const struct probe_request *r)
{
    char state[sizeof "sought"] = "";
    if (!store_fact(r->store, WRITES_FACT, state, sizeof state) || *state)
        return false;

    struct probe_file *file[FILES_MOST];
    const struct probe_run run = {r->store, r->process, r->processes, r->is_implicit, .progress = r->progress};
    enum probe_mode *mode = xcalloc(r->processes + 1, sizeof *mode);
    struct nodes n = {&run, file, probe_files_load(r, file, NULL), .mode = mode, .is_accused = r->is_accused};
    n.needs_no_facts = true;
    const bool has_edits = succession_has_edits(&n);
    const bool is_sought = !has_edits && n.files && programs_ask(r, TEST_QUESTION, has_test_code, NULL, NULL);
    const bool is_read = is_sought && nodes_read(&n, r->is_accused, NULL);
    const bool has_writes = has_edits || (is_read && n.has_test_writes);
    if (is_read && !has_writes)
        derived_fact_store(r->store, WRITES_FACT, "sought");
    nodes_fini(&n);
    probe_files_free(file);
    free(mode);
    return has_writes;
}
