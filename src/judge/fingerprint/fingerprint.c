/* Algorithm 4.
 *
 * Where a broken rule is the cause, it is its class, which of the decisions of that class it was, and its program. All of these are
 * ids; the words that tell of it are no part of it, so that they may be mended. Nor is what came of it, the property that broke or
 * what was spoilt before that: with another schedule the same mistake breaks another property, or none. Nor is the protocol: with
 * marks the same mistake is seen by other means. Without a cause, the property and how its sides differ are all there is.
 *
 * Where Raft is well, it is the test, the words that name its failure, and the program's frame. How it ended says more only where
 * there are no such words. With the source at hand, the statement takes the frame's place (statement_name.h). A time-out with a known cause is the same in whichever test it strikes.
 *
 * A stall that explains a failure is named like a broken rule: by its class, its shape and its program. The value that the failure would
 * have without the stall is kept as an alias, because lists of known failures hold it. */
#include "fingerprint/fingerprint.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <xxhash.h>

#include "cause/cause.h"
#include "failure/node_list.h"
#include "fingerprint/aliases.h"
#include "fingerprint/statement_name.h"
#include "fingerprint/waited.h"
#include "moment/ends.h"
#include "raft/stall.h"
#include "simulate/simulate.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"

void fingerprint_make(const char *text, const char *suffix, struct verdict_fingerprint *out)
{
    out->algorithm = FINGERPRINT_ALGORITHM;
    *out->second = *out->symptom = '\0';
    snprintf(out->text, sizeof out->text, "%s", text);
    uint64_t hash = XXH3_64bits(out->text, strlen(out->text));
    snprintf(out->value, sizeof out->value, "%06" PRIx64 "-%s", hash & 0xffffff, suffix);
}

void fingerprint_make_long(const char *text, const char *suffix, struct verdict_fingerprint *out)
{
    char cut[sizeof out->text];
    const int room = (int)sizeof cut - 24;
    snprintf(cut, sizeof cut, "%.*s... %016" PRIx64, room, text, (uint64_t)XXH3_64bits(text, strlen(text)));
    fingerprint_make(strlen(text) > (size_t)room ? cut : text, suffix, out);
}

void fingerprint_program(const char *exe, char *out, size_t size)
{
    size_t used = 0;
    for (const char *p = text_base_name(exe); *p && used + 1 < size; used++) {
        bool digit = isdigit((unsigned char)*p);
        out[used] = *p;
        if (digit)
            out[used] = 'N';
        p += digit ? strspn(p, "0123456789.") : 1;
    }
    out[used] = '\0';
}

static void alias_append(char aliases[FINGERPRINT_ALIASES], const struct verdict_fingerprint *alias)
{
    const size_t used = strlen(aliases);
    char word[sizeof alias->value + 16];
    const size_t length = (size_t)snprintf(word, sizeof word, "%d:%s", alias->algorithm, alias->value);
    if (alias->algorithm && used + 1 + length < FINGERPRINT_ALIASES && !strstr(aliases, word))
        snprintf(aliases + used, FINGERPRINT_ALIASES - used, "%s%s", used ? " " : "", word);
}

void fingerprint_alias_add(struct conclusion *c, const struct verdict_fingerprint *alias)
{
    alias_append(c->aliases, alias);
}

bool fingerprint_take(const char **list, struct verdict_fingerprint *out)
{
    int length = 0;
    const bool is_read = sscanf(*list, "%2d:%23[0-9A-Za-z-]%n", &out->algorithm, out->value, &length) == 2;
    *list += length;
    return is_read;
}

void fingerprint_aliases_add(struct conclusion *c, const char *list)
{
    struct verdict_fingerprint alias;
    while (fingerprint_take(&list, &alias))
        fingerprint_alias_add(c, &alias);
}

void fingerprint_aliases_join(const struct verdict_fingerprint *own, char aliases[FINGERPRINT_ALIASES],
                              const struct verdict_fingerprint *old, const char *old_aliases)
{
    struct verdict_fingerprint alias = *old;
    do
        if (strcmp(alias.value, own->value) != 0)
            alias_append(aliases, &alias);
    while (fingerprint_take(&old_aliases, &alias));
}

/* --- Raft --- */

/* How the two sides of a violation differ: what two bugs with one property and no cause known have apart. */
static const char *sides_of(const struct raft_finding *f)
{
    const struct raft_side *a = &f->side[0], *b = &f->side[1];
    if (f->sides < 2 || !a->witnesses || !b->witnesses)
        return "one side";
    bool same_node = a->witness[0].node == b->witness[0].node;
    if (!a->variant || !b->variant)
        return same_node ? "one node" : "two nodes";
    if (a->variant->term == b->variant->term)
        return same_node ? "one node, one term" : "two nodes, one term";
    return same_node ? "one node, two terms" : "two nodes, two terms";
}

void fingerprint_program_behind(const struct verdict *v, const struct raft_break *b, char *out, size_t size)
{
    const struct raft_witness *w = b ? &b->at : verdict_first(v->finding);
    const struct store_process *p = w ? store_process_find(v->process, v->processes, w->process) : NULL;
    char program[40];
    fingerprint_program(p && p->exe ? p->exe : "", program, sizeof program);
    snprintf(out, size, "%s%s", *program ? "; " : "", program);
}

bool fingerprint_raft_by(const struct verdict *v, const struct raft_break *b, struct verdict_fingerprint *out)
{
    char text[sizeof out->text], program[48];
    if (!v->finding && !b)
        return false;
    fingerprint_program_behind(v, b, program, sizeof program);
    if (b)
        snprintf(text, sizeof text, "%s; %s%s", raft_classes[b->class].id, b->shape, program);
    else
        snprintf(text, sizeof text, "%s; cause unknown; %s%s", raft_property_names[v->finding->property].id,
                 sides_of(v->finding), program);
    fingerprint_make(text, b ? raft_classes[b->class].id : "T00", out);
    return true;
}

/* A leader that stays in office in a term that it adopted shows that by a message or by an append. The schedule decides
 * which comes first. */
bool fingerprint_is_stayed_leader(const struct raft_break *b)
{
    return b && b->class == RAFT_T06 && !strcmp(b->shape, "appended");
}

bool fingerprint_raft(const struct verdict *v, struct verdict_fingerprint *out)
{
    const struct raft_break *b = v->cause.rule_break;
    if (!fingerprint_is_stayed_leader(b))
        return fingerprint_raft_by(v, b, out);

    const struct raft_break stayed = {.class = RAFT_T06, .shape = "stayed", .at = b->at};
    return fingerprint_raft_by(v, &stayed, out);
}

/* --- everything else --- */

/* What the text is made of, in its order. */
struct parts {
    char how[64];   /* "SIGSEGV", "exit 3"; "" where the words tell more */
    char who[160];  /* the test, or the program or command */
    char words[PHRASE_MAX];
    char where[80]; /* a function; a file and a mark or a line where nothing else tells two checks apart */
};

static void command_name(const char *command, char *out, size_t size)
{
    size_t used = 0;
    *out = '\0';
    for (const char *p = command + strspn(command, " "); *p && used + 1 < size;) {
        size_t length = strcspn(p, " ");
        char word[256];
        snprintf(word, sizeof word, "%.*s", (int)length, p);
        const char *shown = text_base_name(word);
        if (strspn(word, "0123456789") == strlen(word))
            shown = "N";
        used += (size_t)snprintf(out + used, size - used, "%s%s", used ? " " : "", shown);
        p += length + strspn(p + length, " ");
    }
}

void fingerprint_command(struct store *s, char *out, size_t size)
{
    char command[1024] = "";
    store_fact(s, "command", command, sizeof command);
    command_name(command, out, size);
}

/* "main.(*raft).step(0xc000123, 0x3)" is main.(*raft).step; closures are counted by the compiler. */
static void where_of(const struct failure_place *item, bool is_common, char *out, size_t size)
{
    char function[sizeof item->function];
    snprintf(function, sizeof function, "%s", item->function);
    char *arguments = strrchr(function, '(');
    if (arguments && arguments > function && arguments[1] != '*')
        *arguments = '\0';
    function[strcspn(function, "+ ")] = '\0';
    phrase_make(NULL, 0, function, out, size);
    if (is_common && item->line)
        snprintf(out, size, "%.60s:%u", text_base_name(item->file), item->line);
    else if (!*out)
        snprintf(out, size, "%.70s", text_base_name(item->file));
}

static struct failure_place place_of(const struct subject *n)
{
    if (n->item->panic)
        return n->c->failure.panic[n->item->panic - 1].named;

    struct failure_place place = {.line = n->item->line};
    memcpy(place.function, n->item->function, sizeof place.function);
    memcpy(place.file, n->item->file, sizeof place.file);
    return place;
}

/* Either access of a data race may be the second one. */
static void race_parts(struct parts *p, const struct failure_race *race)
{
    char name[2][sizeof p->where];
    for (size_t i = 0; i < 2; i++) {
        struct failure_place place = race->access[i].place;
        text_copy(text_base_name(race->access[i].place.function), place.function, sizeof place.function);
        where_of(&place, false, name[i], sizeof name[i]);
    }

    const bool is_swapped = strcmp(name[0], name[1]) > 0;
    memcpy(p->where, name[is_swapped], sizeof p->where);
    snprintf(p->words, sizeof p->words, "data race with %s", name[!is_swapped]);
}

/* A phrase has no numbers, but those in the name of a test's function tell it from others: TestUpgrade_1_2. */
static void test_name_restore(const char *test, char *who, size_t size)
{
    const size_t length = strcspn(test, "/[( ");
    const bool has_digit = strcspn(test, "0123456789") < length;
    if (isalpha((unsigned char)*test) && has_digit && strncmp(who, test, length) != 0)
        text_appendf(who, size, " (%.*s)", (int)length, test);
}

static void item_parts(struct parts *p, const struct subject *n)
{
    const struct run *run = n->run;
    if (n->is_first_version)
        phrase_make(run->process, run->processes, n->item->message, p->words, sizeof p->words);
    else if (*n->item->whole)
        text_copy(n->item->whole, p->words, sizeof p->words);
    else
        node_list_phrase(run->process, run->processes, n->item->message, p->words);
    phrase_make(run->process, run->processes, n->item->test, p->who, sizeof p->who);
    if (!n->is_first_version)
        test_name_restore(n->item->test, p->who, sizeof p->who);

    const struct failure_place place = place_of(n);
    where_of(&place, phrase_is_common(p->words), p->where, sizeof p->where);
    const uint32_t mark = n->has_former_mark && n->item->former_mark ? n->item->former_mark : n->item->mark;
    if (mark && !n->is_earlier_version)
        snprintf(p->where, sizeof p->where, "%.60s, check %08x", text_base_name(n->item->file), mark);

    const struct failure_race *race = n->is_first_version ? NULL : failure_race(&n->c->failure, n->item);
    if (race)
        race_parts(p, race);
    if (n->lacks_place)
        *p->where = '\0';
}

static void parts_write(const struct parts *p, const char *kind, const char *suffix, struct verdict_fingerprint *out)
{
    char text[sizeof out->text];
    const char *const part[] = {p->how, p->who, p->where, p->words};
    int used = snprintf(text, sizeof text, "%s", kind);
    for (size_t i = 0; i < sizeof part / sizeof *part && used < (int)sizeof text; i++) {
        if (*part[i])
            used += snprintf(text + used, sizeof text - (size_t)used, "; %s", part[i]);
    }
    fingerprint_make(text, suffix, out);
}

static void name_crash(const struct subject *n, struct verdict_fingerprint *out)
{
    const struct conclusion *c = n->c;
    struct parts p = {0};
    ends_status(c->crash_status, p.how, sizeof p.how);
    if (n->item)
        item_parts(&p, n);
    else
        phrase_make(n->run->process, n->run->processes, c->said, p.words, sizeof p.words);
    const struct failure_place place = n->item ? place_of(n) : (struct failure_place){0};
    if (place.line && !*place.function) /* a node's line moves with every edit, and its signal says more already */
        snprintf(p.where, sizeof p.where, "%.70s", text_base_name(place.file));
    fingerprint_program(c->crashed->exe ? c->crashed->exe : "", p.who, 40);
    parts_write(&p, "crash", WIFSIGNALED(c->crash_status) ? p.how : "EXIT", out);
}

static bool is_last_line(const struct failure_item *item)
{
    return item->kind == FAILURE_LAST_LINE || item->kind == FAILURE_LOG || item->kind == FAILURE_NONE;
}

/* A rule that was broken for certain tells two bugs apart that one check of a test finds. */
static void rule_append(const struct raft_break *b, char *out, size_t size)
{
    if (b)
        text_appendf(out, size, "%s%s %s", *out ? ", " : "", raft_classes[b->class].id, b->shape);
}

/* Who failed, if no test has a name. An error message belongs to the program that printed it. A last line may be a
 * script's, so it belongs to the command up to its first option. Without a message, the command is all that is known. */
static void name_origin(const struct subject *n, struct parts *p)
{
    const struct failure_item *item = n->item;
    if (n->command)
        command_name(n->command, p->who, sizeof p->who);
    else
        fingerprint_command(n->run->store, p->who, sizeof p->who);
    if (n->is_first_version || !item || (phrase_is_common(p->words) && !place_of(n).line))
        return;

    const struct store_process *writer = store_process_find(n->run->process, n->run->processes, item->process);
    char *option = strstr(p->who, " -");
    if (!is_last_line(item) && writer && writer->exe)
        phrase_make(NULL, 0, text_base_name(writer->exe), p->who, sizeof p->who); /* without cargo's hash */
    else if (option)
        *option = '\0';
}

/* Whether at most half of the nodes that ever spoke were running. */
static bool lacks_majority(const struct raft_model *m, uint64_t time)
{
    size_t members = 0;
    size_t running = 0;
    for (size_t n = 0; n < m->nodes; n++) {
        members += m->node[n].speaks;
        running += m->node[n].speaks && stall_node_process(m, (int)n, time);
    }
    return members > 1 && running * 2 <= members;
}

const char *fingerprint_hang_phrase(const struct conclusion *c)
{
    const struct progress_cluster *last = NULL;
    for (size_t i = 0; i < c->progress.clusters; i++) {
        if (!last || c->progress.cluster[i].last > last->last)
            last = &c->progress.cluster[i];
    }
    if (!last || !last->first || !conclusion_is_red(c) || !conclusion_is_complete(c))
        return NULL;

    const bool timed_out = c->exit_status == CONCLUSION_TIMED_OUT;
    const uint64_t end =
        timed_out ? c->end : stall_cluster_end(&c->progress, c->model, (size_t)(last - c->progress.cluster), c->end);
    const uint64_t from = last->commit_time ? last->commit_time : last->first;
    if (end < from + (timed_out ? STALL_SHORTEST : STALL_LASTING))
        return NULL;

    const uint64_t middle = from + (end - from) / 2;
    const struct progress_reign *reign = last->reigns ? &last->reign[last->reigns - 1] : NULL;
    if (lacks_majority(c->model, middle))
        return "no majority of the nodes was running";
    if ((reign ? reign->elections.count : last->elections.count) >= STALL_ELECTIONS)
        return "election after election, and no leader";
    if (!reign || (reign->spoke < middle && reign->begin.time < middle))
        return "no leader, and no election";
    return reign->wanted > last->commit ? "a leader, and nothing committed" : NULL;
}

/* What kept the cluster from getting on strikes in any test. Where that is not known, two tests that hang are two bugs, and a
 * command without tests is told by what it waited for. */
static void name_timeout(const struct subject *n, struct parts *p, struct verdict_fingerprint *out)
{
    const struct conclusion *c = n->c;
    const bool says_what_for = *p->words && !phrase_is_common(p->words) && !is_last_line(n->item);
    char test[sizeof p->who];
    memcpy(test, p->who, sizeof test);
    *p->where = *p->how = *p->who = '\0';
    const bool is_of_test = *test && !n->is_earlier_version && failure_is_go_timeout(n->item);
    if (n->rule && !is_of_test)
        rule_append(n->rule(c->model, false), p->how, sizeof p->how);
    const char *hang = n->rule && !is_of_test && !says_what_for ? fingerprint_hang_phrase(c) : NULL;
    if (!*p->how && hang)
        snprintf(p->how, sizeof p->how, "%s", hang);

    const bool has_cause = *p->how;
    if (n->is_first_version || !*test)
        name_origin(n, p);
    else if (!has_cause)
        memcpy(p->who, test, sizeof test);
    if (!has_cause && !says_what_for && !*test)
        waited_for(n->run, c->failure.command.process, p->how, sizeof p->how);
    else if (!has_cause && !says_what_for && n->is_first_version)
        snprintf(p->where, sizeof p->where, "%.79s", test);
    parts_write(p, "time-out", "HANG", out);
}

static void name_check(const struct subject *n, struct verdict_fingerprint *out)
{
    struct parts p = {0};
    if (n->item)
        item_parts(&p, n);
    const bool has_message = n->item && !is_last_line(n->item);
    const bool had_ended = has_message && n->c->failure.is_ended_after_tests && !n->is_earlier_version;
    if ((n->has_timed_out && !had_ended) || (has_message && phrase_is_timeout(p.words))) {
        name_timeout(n, &p, out);
        return;
    }

    if (!*p.who)
        name_origin(n, &p);
    if (!has_message)
        snprintf(p.how, sizeof p.how, "exit %d", n->c->exit_status);
    if (n->rule)
        rule_append(n->rule(n->c->model, true), p.how, sizeof p.how);
    parts_write(&p, "check", "CHECK", out);
}

/* `out` has the name by function. */
static void name_after_statement(name_fn name, struct subject n, struct verdict_fingerprint *out, char *aliases,
                                 char *weak)
{
    if (!n.item || !*place_of(&n).function)
        return;

    struct statement_naming naming = {n.item->statement, .is_assertion = n.item->kind == FAILURE_ASSERTION};
    n.lacks_place = true;
    name(&n, &naming.symptom);
    statement_name(&naming, out, aliases, weak);
}

static void name_subject(name_fn name, struct subject n, struct verdict_fingerprint *out, char *aliases, char *weak)
{
    name(&n, out);
    fingerprint_alias_versions(name, n, out, aliases);
    fingerprint_alias_mistaken(name, n, out, aliases, weak);
    name_after_statement(name, n, out, aliases, weak);
}

static void name_failure(name_fn name, struct conclusion *c, const struct run *run, rule_fn rule)
{
    struct subject n = {c, run, c->item, .rule = rule, .has_timed_out = c->failure.command.end == FAILURE_END_TIMEOUT};
    name_subject(name, n, &c->verdict.fingerprint, c->aliases, c->weak_aliases);
    fingerprint_alias_kill_notice(name, n, c);
}

void fingerprint_check_by(struct conclusion *c, const struct run *run, rule_fn rule)
{
    name_failure(name_check, c, run, rule);
}

void fingerprint_test(const struct conclusion *c, const struct run *run, const struct failure_item *item,
                      struct verdict_fingerprint *out, char aliases[FINGERPRINT_ALIASES],
                      char weak[FINGERPRINT_ALIASES])
{
    /* A broken rule may belong to any test of the run. So the name with it is only an alias. */
    struct subject n = {.c = c, .run = run, .item = item->kind || *item->test ? item : NULL, .rule = cause_rule};
    n.has_timed_out = c->failure.command.end == FAILURE_END_TIMEOUT && !*item->message;
    struct verdict_fingerprint with_rule;
    name_subject(name_check, n, &with_rule, aliases, weak);
    n.rule = NULL;
    name_subject(name_check, n, out, aliases, weak);
    if (strcmp(with_rule.value, out->value) != 0)
        alias_append(aliases, &with_rule);
}

void fingerprint_of_output(const struct fingerprint_output *o, struct verdict_fingerprint *out,
                           char aliases[FINGERPRINT_ALIASES])
{
    struct conclusion *c = xcalloc(1, sizeof *c);
    const struct store_process writer = {.number = o->failure->command.process, .exe = xstrdup(o->program)};
    const struct run run = {.process = &writer, .processes = 1};
    c->failure = *o->failure;
    c->failure.command.process = 0; /* Nobody saw what it waited for. */
    c->exit_status = o->status;
    c->item = o->item;
    const struct subject n = {c, &run, o->item, o->command, .has_timed_out = o->has_hung};
    name_check(&n, &c->verdict.fingerprint);
    fingerprint_alias_versions(name_check, n, &c->verdict.fingerprint, c->aliases);
    name_after_statement(name_check, n, &c->verdict.fingerprint, c->aliases, c->weak_aliases);
    c->failure.endings.status = &(int){SIGABRT}; /* of the writer, if the message is glibc's */
    fingerprint_libc_assertion(c, &run);
    *out = c->verdict.fingerprint;
    text_copy(c->aliases, aliases, FINGERPRINT_ALIASES);
    free(writer.exe);
    free(c);
}

void fingerprint_stall_by(struct conclusion *c, const struct run *run, const struct stall *s, rule_fn rule)
{
    struct parts p = {0};
    const struct progress_cluster *cluster = &c->progress.cluster[s->period.cluster];
    const int node = s->period.reign.term && s->period.reign.leader >= 0 ? s->period.reign.leader
                                                                         : cluster->member[cluster->members - 1].node;
    const struct store_process *process = store_process_find(run->process, run->processes, c->model->node[node].process);
    const char *class = s->class ? raft_classes[s->class].id : "L00";
    snprintf(p.how, sizeof p.how, "%s", s->class ? reason_shape_ids[s->shape] : stall_kind_id(s));
    rule_append(rule(c->model, false), p.how, sizeof p.how);
    fingerprint_program(process && process->exe ? process->exe : "", p.who, 40);
    parts_write(&p, class, class, &c->verdict.fingerprint);
}

/* Known fingerprints were made from this text, so it stays when the message changes. */
#define ALL_WAIT_ID "every process waits for ever at N of the world's time"

static bool all_processes_wait(struct store *s)
{
    char end[16] = "";
    store_fact(s, "world_end", end, sizeof end);
    return !strcmp(end, simulate_end_names[SIMULATE_WAITS]);
}

void fingerprint_stall(struct conclusion *c, const struct run *run)
{
    char phrase[PHRASE_MAX];
    fingerprint_alias_stall(c, run);
    if (!*c->world_end) {
        fingerprint_stall_by(c, run, stalls_failure(c->verdict.stalls), cause_rule);
        return;
    }
    char message[sizeof c->world_end];
    text_copy(c->world_end, message, sizeof message);
    char *caller = strstr(message, SIMULATE_SPIN_CALLER);
    if (caller)
        *caller = 0;
    phrase_make(NULL, 0, message, phrase, sizeof phrase);
    fingerprint_make(all_processes_wait(run->store) ? ALL_WAIT_ID : phrase, "WORLD", &c->verdict.fingerprint);
}

void fingerprint_violation(struct conclusion *c, const struct run *run)
{
    fingerprint_alias_violation(c, run);
    fingerprint_raft(&c->verdict, &c->verdict.fingerprint);
}

void fingerprint_crash(struct conclusion *c, const struct run *run)
{
    name_failure(name_crash, c, run, NULL);
}

void fingerprint_refine(struct conclusion *c, const struct verdict_fingerprint *better)
{
    fingerprint_alias_add(c, &c->verdict.fingerprint);
    text_copy(c->aliases, c->weak_aliases, sizeof c->weak_aliases);
    c->verdict.fingerprint = *better;
}

struct crash_place {
    uint32_t process;
    const char *where; /* its function, and perhaps more */
    const char *function;
    struct statement_naming naming;
};

static void crash_text_name(const struct parts *p, const char *where, const char *words, const char *suffix,
                            struct verdict_fingerprint *out)
{
    char *text = xasprintf("crash; %s; %s; %s%s%s", p->how, p->who, where, *words ? "; " : "", words);
    fingerprint_make_long(text, suffix, out);
    free(text);
}

static void crash_rename(struct conclusion *c, const struct run *run, struct crash_place place,
                         const char *words)
{
    struct parts parts = {0};
    const struct store_process *p = store_process_find(run->process, run->processes, place.process);
    const char *suffix = strchr(c->verdict.fingerprint.value, '-');
    assert(p && suffix);
    ends_status(c->failure.endings.status[p - run->process], parts.how, sizeof parts.how);
    fingerprint_program(p->exe ? p->exe : "", parts.who, sizeof parts.who);

    struct verdict_fingerprint better;
    const size_t function = strcspn(place.function, "."); /* without a compiler's suffix */
    const size_t skipped = strncmp(place.where, place.function, function) == 0 ? function : 0;
    crash_text_name(&parts, place.where, words, suffix + 1, &better);
    crash_text_name(&parts, place.where + skipped, words, suffix + 1, &place.naming.symptom);
    fingerprint_refine(c, &better);
    statement_name(&place.naming, &c->verdict.fingerprint, c->aliases, c->weak_aliases);
}

/* A script's failure counts too, because the script may have expected the crash. */
void fingerprint_crash_site(struct conclusion *c, const struct run *run)
{
    const struct crash_site *site = &c->crash_site;
    const bool is_own = c->item && c->item->process == site->process;
    const bool is_exception = is_own && c->item->kind == FAILURE_EXCEPTION && !site->is_fault && !site->is_assertion;
    const bool is_of_script = c->item && !is_own && !c->crashed && site->process != c->failure.command.process;
    char words[PHRASE_MAX] = "";
    if (is_exception || is_of_script)
        node_list_phrase(run->process, run->processes, c->item->message, words);

    /* The constants beside a throw depend on what the compiler has inlined. */
    const bool is_by_function = is_exception && site->place.line;
    const char *where = is_by_function ? site->place.function : site->identity;
    const struct statement_naming naming = {site->statement, .is_assertion = site->is_assertion};
    crash_rename(c, run, (struct crash_place){site->process, where, site->place.function, naming}, words);
}

/* The usual name has no numbers, and only the first word of a function. In C++, that word is the result's type. */
void fingerprint_libc_assertion(struct conclusion *c, const struct run *run)
{
    const struct failure_item *item = c->item;
    if (!item || !item->line || !text_starts(item->message, "Assertion `"))
        return;

    char *function = xstrndup(item->function, strcspn(item->function, "("));
    const struct statement_naming naming = {item->statement, .is_assertion = true};
    if (strchr(function, ' ') || strpbrk(item->message, "123456789"))
        crash_rename(c, run, (struct crash_place){item->process, function, function, naming}, item->message);
    free(function);
}

void fingerprint_check(struct conclusion *c, const struct run *run)
{
    fingerprint_check_by(c, run, cause_rule);
    fingerprint_alias_check(c, run);
}

void fingerprint_conclude(struct conclusion *c, const struct run *run, fingerprint_namer *name)
{
    name(c, run);
    fingerprint_alias_fewer_checks(c, run, name);
}

bool verdict_fingerprint(const struct verdict *v, struct verdict_fingerprint *out)
{
    *out = v->fingerprint;
    return out->algorithm || fingerprint_raft(v, out);
}

#define STORED_FINGERPRINT "fingerprint"

bool fingerprint_store(struct store *redacted, const char *names, struct drd_error *e)
{
    return store_fact_set(redacted, STORED_FINGERPRINT, names, e);
}

const char *fingerprint_weak_names(const char *names)
{
    const char *weak = strstr(names, FINGERPRINT_WEAK);
    return weak ? weak + strlen(FINGERPRINT_WEAK) : "";
}

void fingerprint_restore(struct conclusion *c, struct store *run)
{
    struct verdict_fingerprint *own = &c->verdict.fingerprint;
    struct verdict_fingerprint stored;
    char text[FINGERPRINT_NAMES];
    const char *rest = text;
    if (!own->algorithm || !store_fact(run, STORED_FINGERPRINT, text, sizeof text))
        return;
    if (!fingerprint_take(&rest, &stored) || stored.algorithm != own->algorithm)
        return;
    fingerprint_aliases_add(c, rest);
    fingerprint_aliases_join(&stored, c->weak_aliases, &stored, fingerprint_weak_names(rest));
    if (!strcmp(stored.value, own->value))
        return;

    fingerprint_alias_add(c, own);
    strcpy(own->value, stored.value);
    strcpy(own->text, "the failure of the run before it was redacted");
}
