/* Algorithm 4.
 *
 * Where a broken rule is the cause, it is its class, which of the decisions of that class it was, and its program. All of these are
 * ids; the words that tell of it are no part of it, so that they may be mended. Nor is what came of it, the property that broke or
 * what was spoilt before that: with another schedule the same mistake breaks another property, or none. Nor is the protocol: with
 * marks the same mistake is seen by other means. Without a cause, the property and how its sides differ are all there is.
 *
 * Where Raft is well, it is the test, the words that name its failure, and the program's frame. How it ended says more only where
 * there are no such words. A time-out is the same in whichever test it strikes.
 *
 * A stall that explains a failure is named like a broken rule: by its class, its shape and its program. The value that the failure would
 * have without the stall is kept as an alias, because lists of known failures hold it. */
#include "explain/fingerprint.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include <xxhash.h>

#include "explain/conclusion.h"
#include "explain/ends.h"
#include "explain/waited.h"
#include "simulate/simulate.h"
#include "util/text.h"

void fingerprint_make(const char *text, const char *suffix, struct verdict_fingerprint *out)
{
    out->algorithm = FINGERPRINT_ALGORITHM;
    snprintf(out->text, sizeof out->text, "%s", text);
    uint64_t hash = XXH3_64bits(out->text, strlen(out->text));
    snprintf(out->value, sizeof out->value, "%06" PRIx64 "-%s", hash & 0xffffff, suffix);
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

void fingerprint_alias_add(struct conclusion *c, const struct verdict_fingerprint *alias)
{
    const size_t used = strlen(c->aliases);
    char word[sizeof alias->value + 16];
    const size_t length = (size_t)snprintf(word, sizeof word, "%d:%s", alias->algorithm, alias->value);
    if (alias->algorithm && used + 1 + length < sizeof c->aliases && !strstr(c->aliases, word))
        snprintf(c->aliases + used, sizeof c->aliases - used, "%s%s", used ? " " : "", word);
}

/* Reads one fingerprint of a list, and moves past it. */
static bool name_take(const char **list, struct verdict_fingerprint *out)
{
    int length = 0;
    const bool is_read = sscanf(*list, "%2d:%23[0-9A-Za-z-]%n", &out->algorithm, out->value, &length) == 2;
    *list += length;
    return is_read;
}

void fingerprint_aliases_add(struct conclusion *c, const char *list)
{
    struct verdict_fingerprint alias;
    while (name_take(&list, &alias))
        fingerprint_alias_add(c, &alias);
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

bool fingerprint_raft_by(const struct verdict *v, const struct raft_break *b, struct verdict_fingerprint *out)
{
    char text[sizeof out->text], program[48];
    if (!fingerprint_before_raft(v, b, out))
        return false;
    if (b) { /* the same as ever */
        out->algorithm = FINGERPRINT_ALGORITHM;
        return true;
    }
    fingerprint_program_behind(v, NULL, program, sizeof program);
    snprintf(text, sizeof text, "%s; cause unknown; %s%s", raft_property_names[v->finding->property].id,
             sides_of(v->finding), program);
    fingerprint_make(text, "T00", out);
    return true;
}

bool fingerprint_raft(const struct verdict *v, struct verdict_fingerprint *out)
{
    return fingerprint_raft_by(v, v->cause.rule_break, out);
}

/* --- everything else --- */

/* What the text is made of, in its order. */
struct parts {
    char how[64];   /* "SIGSEGV", "exit 3"; "" where the words tell more */
    char who[160];  /* the test, or the program or command */
    char words[PHRASE_MAX];
    char where[80]; /* a function; a file and a line where nothing else tells two checks apart */
};

void fingerprint_command(struct store *s, char *out, size_t size)
{
    char command[1024] = "";
    size_t used = 0;
    *out = '\0';
    store_fact(s, "command", command, sizeof command);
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

/* "main.(*raft).step(0xc000123, 0x3)" is main.(*raft).step; closures are counted by the compiler. */
static void where_of(const struct failure_item *item, bool is_common, char *out, size_t size)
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

static void item_parts(struct parts *p, const struct conclusion_run *run, const struct failure_item *item)
{
    phrase_make(run->process, run->processes, item->message, p->words, sizeof p->words);
    phrase_make(run->process, run->processes, item->test, p->who, sizeof p->who);
    where_of(item, phrase_is_common(p->words), p->where, sizeof p->where);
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

static void name_crash(struct conclusion *c, const struct conclusion_run *run)
{
    struct parts p = {0};
    ends_status(c->crash_status, p.how, sizeof p.how);
    if (c->item)
        item_parts(&p, run, c->item);
    else
        phrase_make(run->process, run->processes, c->said, p.words, sizeof p.words);
    if (c->item && c->item->line && !*c->item->function) /* a node's line moves with every edit, and its signal says more already */
        snprintf(p.where, sizeof p.where, "%.70s", text_base_name(c->item->file));
    fingerprint_program(c->crashed->exe ? c->crashed->exe : "", p.who, 40);
    parts_write(&p, "crash", WIFSIGNALED(c->crash_status) ? p.how : "EXIT", &c->verdict.fingerprint);
}

static bool is_last_line(const struct failure_item *item)
{
    return item->kind == FAILURE_LAST_LINE || item->kind == FAILURE_LOG || item->kind == FAILURE_NONE;
}

/* Whether it ran out of time: by the words of the test, or because somebody ended the command. */
static bool is_timeout(const struct conclusion *c, const struct parts *p)
{
    return c->failure.command.end == FAILURE_END_TIMEOUT || (c->item && !is_last_line(c->item) && phrase_is_timeout(p->words));
}

typedef const struct raft_break *(*rule_fn)(const struct raft_model *m, bool harmful);

/* A rule that was broken for certain tells two bugs apart that one check of a test finds. */
static void rule_append(const struct raft_break *b, char *out, size_t size)
{
    size_t used = strlen(out);
    if (b)
        snprintf(out + used, size - used, "%s%s %s", used ? ", " : "", raft_classes[b->class].id, b->shape);
}

/* What kept the cluster from getting on strikes in any test. Where that is not known, two tests that hang are two bugs, and a
 * command without tests is told by what it waited for. */
static void name_timeout(struct conclusion *c, const struct conclusion_run *run, struct parts *p, rule_fn rule)
{
    char test[sizeof p->who];
    bool says_what_for = *p->words && !phrase_is_common(p->words) && !is_last_line(c->item);
    memcpy(test, p->who, sizeof test);
    *p->where = '\0';
    fingerprint_command(run->store, p->who, sizeof p->who);
    *p->how = '\0';
    rule_append(rule(c->model, false), p->how, sizeof p->how);
    const char *hang = fingerprint_before_hang(c);
    if (!*p->how && !says_what_for && hang)
        snprintf(p->how, sizeof p->how, "%s", hang);
    if (!*p->how && !says_what_for && *test)
        snprintf(p->where, sizeof p->where, "%.79s", test);
    else if (!*p->how && !says_what_for)
        waited_for(run, c->failure.command.process, p->how, sizeof p->how);
    parts_write(p, "time-out", "HANG", &c->verdict.fingerprint);
}

static void name_check(struct conclusion *c, const struct conclusion_run *run, rule_fn rule)
{
    struct parts p = {0};
    if (c->item)
        item_parts(&p, run, c->item);
    if (is_timeout(c, &p)) {
        name_timeout(c, run, &p, rule);
        return;
    }
    if (!*p.who)
        fingerprint_command(run->store, p.who, sizeof p.who);
    if (!c->item || is_last_line(c->item))
        snprintf(p.how, sizeof p.how, "exit %d", c->exit_status);
    rule_append(rule(c->model, true), p.how, sizeof p.how);
    parts_write(&p, "check", "CHECK", &c->verdict.fingerprint);
}

static void name_stall(struct conclusion *c, const struct conclusion_run *run, const struct stall *s)
{
    struct parts p = {0};
    const struct progress_cluster *cluster = &c->progress.cluster[s->period.cluster];
    const int node = s->period.reign.term && s->period.reign.leader >= 0 ? s->period.reign.leader
                                                                         : cluster->member[cluster->members - 1].node;
    const struct store_process *process = store_process_find(run->process, run->processes, c->model->node[node].process);
    const char *class = s->class ? raft_classes[s->class].id : "L00";
    snprintf(p.how, sizeof p.how, "%s", s->class ? s->shape : stall_kind_id(s));
    rule_append(cause_rule(c->model, false), p.how, sizeof p.how);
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

static void name_hang(struct conclusion *c, const struct conclusion_run *run)
{
    char phrase[PHRASE_MAX];
    if (conclusion_is_red(c))
        name_check(c, run, fingerprint_old_rule);
    else
        fingerprint_raft(&c->verdict, &c->verdict.fingerprint);
    fingerprint_alias_add(c, &c->verdict.fingerprint);
    if (!*c->world_end) {
        name_stall(c, run, stalls_failure(c->verdict.stalls));
        return;
    }
    phrase_make(NULL, 0, c->world_end, phrase, sizeof phrase);
    fingerprint_make(all_processes_wait(run->store) ? ALL_WAIT_ID : phrase, "WORLD", &c->verdict.fingerprint);
}

static void name_violation(struct conclusion *c, const struct conclusion_run *run)
{
    struct verdict_fingerprint alias;
    if (fingerprint_raft_alias(&c->verdict, &alias))
        fingerprint_alias_add(c, &alias);
    if (conclusion_is_red(c) && fingerprint_has_only_later_findings(c->model)) {
        name_check(c, run, fingerprint_old_rule);
        fingerprint_alias_add(c, &c->verdict.fingerprint);
    }
    fingerprint_raft(&c->verdict, &c->verdict.fingerprint);
}

void fingerprint_conclude(struct conclusion *c, const struct conclusion_run *run)
{
    switch (c->kind) {
    case CONCLUSION_VIOLATION:
    case CONCLUSION_RULE:
        name_violation(c, run);
        break;
    case CONCLUSION_CRASH:
        name_crash(c, run);
        break;
    case CONCLUSION_HANG:
        name_hang(c, run);
        break;
    case CONCLUSION_CHECK:
        if (fingerprint_old_rule(c->model, true) != cause_rule(c->model, true) ||
            fingerprint_old_rule(c->model, false) != cause_rule(c->model, false)) {
            name_check(c, run, fingerprint_old_rule);
            fingerprint_alias_add(c, &c->verdict.fingerprint);
        }
        name_check(c, run, cause_rule);
        break;
    case CONCLUSION_HEALTHY:
        break;
    }
}

bool verdict_fingerprint(const struct verdict *v, struct verdict_fingerprint *out)
{
    *out = v->fingerprint;
    return out->algorithm || fingerprint_raft(v, out);
}

#define STORED_FINGERPRINT "fingerprint"

void fingerprint_names(const struct conclusion *c, char out[FINGERPRINT_NAMES])
{
    const struct verdict_fingerprint *f = &c->verdict.fingerprint;
    *out = '\0';
    if (f->algorithm)
        snprintf(out, FINGERPRINT_NAMES, "%d:%s%s%s", f->algorithm % 100, f->value, *c->aliases ? " " : "", c->aliases);
}

bool fingerprint_store(struct store *redacted, const char *names, struct drd_error *e)
{
    return !*names || store_fact_set(redacted, STORED_FINGERPRINT, names, e);
}

void fingerprint_restore(struct conclusion *c, struct store *run)
{
    struct verdict_fingerprint *own = &c->verdict.fingerprint;
    struct verdict_fingerprint stored;
    char text[FINGERPRINT_NAMES];
    const char *rest = text;
    if (!own->algorithm || !store_fact(run, STORED_FINGERPRINT, text, sizeof text))
        return;
    if (!name_take(&rest, &stored) || stored.algorithm != own->algorithm)
        return;
    fingerprint_aliases_add(c, rest);
    if (!strcmp(stored.value, own->value))
        return;

    fingerprint_alias_add(c, own);
    strcpy(own->value, stored.value);
    strcpy(own->text, "the failure of the run before it was redacted");
}
