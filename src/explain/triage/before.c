/* The fingerprint that algorithm 3 gave a run, as it was, by which old lists of known failures know it. */
#include "triage/before.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "fingerprint/fingerprint.h"
#include "store/store.h"
#include "util/text.h"
#include "verdict/ends.h"

/* A run as algorithm 3 saw it. */
struct before {
    const struct conclusion *c;
    const struct conclusion_run *run;
    struct verdict_fingerprint *out;
};

const struct raft_break *triage_rule(const struct raft_model *m, bool harmful)
{
    const struct raft_break *first = NULL;
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        if (raft_break_grade(m, b) == GRADE_SEEN && (!harmful || b->spoils != RAFT_SPOILS_NOTHING) &&
            (!first || b->at.order < first->at.order))
            first = b;
    }
    return first;
}

/* A test that failed was named by a rule that was broken, or else by the words given. */
static void name_failure(struct before *b, const struct raft_break *rule, const char *words, const char *suffix)
{
    if (!rule || !fingerprint_before_raft(&b->c->verdict, rule, b->out))
        fingerprint_before_make(words, suffix, b->out);
}

static void name_crash(struct before *b)
{
    const struct conclusion *c = b->c;
    char status[32], phrase[200], text[sizeof b->out->text];
    ends_status(c->crash_status, status, sizeof status);
    fingerprint_before_phrase(c->model, c->said, phrase, sizeof phrase);
    snprintf(text, sizeof text, "crash; %s; %s; %.150s", status, text_base_name(c->crashed->exe), phrase);
    fingerprint_before_make(text, WIFSIGNALED(c->crash_status) ? status : "EXIT", b->out);
}

static bool name_hang(struct before *b)
{
    const struct conclusion *c = b->c;
    char text[128];
    const char *why = fingerprint_before_hang(c);
    if (!why)
        return false;
    snprintf(text, sizeof text, "no progress: %s", why);
    name_failure(b, triage_rule(c->model, false), text, "HANG");
    return true;
}

/* The recorded command itself and what it became. */
static const struct store_process *command_of(const struct conclusion_run *run)
{
    const struct store_process *p = NULL;
    for (size_t i = 0; i < run->processes; i++) {
        const struct store_process *q = &run->process[i];
        if (q->number == 1 || (p && q->same_pid && q->parent == p->number))
            p = q;
    }
    return p;
}

/* The program that failed last of those that the command ran and that are no nodes: a script fails by what it runs.
 * NULL: none. */
static const struct store_process *helper_failed(const struct conclusion_run *run)
{
    const struct store_process *last = NULL;
    for (size_t i = 0; i < run->processes; i++) {
        const struct store_process *p = &run->process[i];
        bool helper = p->number > 1 && (!*p->node || strchr(p->node, '#')) && p->status != -1;
        if (helper && WIFEXITED(p->status) && WEXITSTATUS(p->status) && (!last || p->end > last->end))
            last = p;
    }
    return last;
}

/* What the command said last, or what it ran; `who`: that one's name, with ": " behind it. */
static void last_words(const struct before *b, char *said, size_t size, char who[48])
{
    const struct store_process *p = command_of(b->run), *helper = helper_failed(b->run);
    *said = *who = '\0';
    if (helper && WEXITSTATUS(helper->status) == b->c->exit_status) /* the command's status is that of this one */
        ends_words(b->run->store, helper, said, size);
    if (*said)
        snprintf(who, 48, "%.44s: ", text_base_name(helper->exe));
    else if (p)
        ends_words(b->run->store, p, said, size);
}

static void name_check(struct before *b)
{
    char said[200], phrase[200], command[120], who[48], text[300];
    last_words(b, said, sizeof said, who);
    fingerprint_before_phrase(b->c->model, said, phrase, sizeof phrase);
    fingerprint_command(b->run->store, command, sizeof command);
    snprintf(text, sizeof text, "%s ended with %d%s%s%.120s", command, b->c->exit_status, *phrase ? ": " : "", who,
             phrase);
    name_failure(b, triage_rule(b->c->model, true), text, "CHECK");
}

bool triage_before(const struct conclusion *c, const struct conclusion_run *run, struct verdict_fingerprint *out)
{
    struct before b = {.c = c, .run = run, .out = out};
    const struct raft_break *rule = triage_rule(c->model, false);
    *out = (struct verdict_fingerprint){0};
    if (c->kind == CONCLUSION_VIOLATION || c->kind == CONCLUSION_POSSIBLE)
        return !c->verdict.autopsy && fingerprint_before_raft(&c->verdict, c->verdict.cause.rule_break, out);
    if (c->crashed) {
        name_crash(&b);
    } else if (conclusion_is_red(c)) {
        if (!name_hang(&b))
            name_check(&b);
    } else if (rule) {
        name_failure(&b, rule, "", "");
    }
    return out->algorithm != 0;
}
