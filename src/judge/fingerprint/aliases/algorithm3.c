/* Algorithm 3 of fingerprints, as it was: lists of known failures hold what it made.
 *
 * Where a broken rule is the cause, it is the class, which of the decisions of that class it was, and the program;
 * without a cause the property and the program; for any other failure the status and the last words. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "fingerprint/aliases.h"
#include "moment/ends.h"
#include "util/text.h"

static bool is_word(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '#' || c == '-' || c == '.' || c == '/' || c == '@' ||
           (c & 0x80);
}

static bool is_name(const char *name, const char *word, size_t length)
{
    return length && strlen(name) == length && memcmp(name, word, length) == 0;
}

static bool names_node(const struct raft_model *m, const char *word, size_t length)
{
    for (size_t i = 0; m && i < m->nodes; i++) {
        if (is_name(m->node[i].name, word, length) || is_name(m->node[i].id, word, length))
            return true;
    }
    for (size_t c = 0; m && c < m->clusters; c++) {
        for (size_t i = 0; i < m->cluster[c].peers; i++)
            if (is_name(m->cluster[c].peer[i].id, word, length))
                return true;
    }
    return false;
}

static bool is_unit(const char *word, size_t length)
{
    static const char *const unit[] = {"ns", "us", "ms", "s", "min", "h"};
    for (size_t i = 0; i < sizeof unit / sizeof *unit; i++)
        if (is_name(unit[i], word, length))
            return true;
    return false;
}

/* What stands for a word; "": nothing; NULL: the word itself. */
static const char *stands_for(const struct raft_model *m, const char *word, size_t length, bool after_number)
{
    if (isdigit((unsigned char)*word) && strspn(word, "0123456789.") >= length) /* although it may be some node's id */
        return "N";
    if (names_node(m, word, length) || is_name("itself", word, length))
        return "NODE";
    if (after_number && is_unit(word, length))
        return "";
    if (memchr(word, '/', length))
        return "PATH";
    for (size_t i = 0; i < length; i++)
        if (isdigit((unsigned char)word[i]))
            return "N";
    return NULL;
}

/* Length of the quoted text at p, with its quotes; a quote that is not closed is a character like others. */
static size_t quoted(const char *p)
{
    size_t i = 1;
    while (p[i] && p[i] != '"')
        i += p[i] == '\\' && p[i + 1] ? 2 : 1;
    return p[i] ? i + 1 : 1;
}

static void put(char *out, size_t size, size_t *used, const char *text, size_t length)
{
    for (size_t i = 0; i < length && *used + 1 < size; i++)
        out[(*used)++] = text[i];
}

void fingerprint_before_phrase(const struct raft_model *m, const char *text, char *out, size_t size)
{
    size_t used = 0;
    bool number = false;
    for (const char *p = text; *p;) {
        size_t length = 0;
        while (is_word(p[length]))
            length++;
        while (length > 1 && p[length - 1] == '.') /* that of a sentence */
            length--;
        if (!length) {
            size_t skip = *p == '"' ? quoted(p) : 1;
            put(out, size, &used, skip > 1 ? "Q" : p, 1);
            number = number && isspace((unsigned char)*p);
            p += skip;
            continue;
        }
        const char *other = stands_for(m, p, length, number);
        if (other && !*other && used && out[used - 1] == ' ')
            used--;
        put(out, size, &used, other ? other : p, other ? strlen(other) : length);
        number = other && *other == 'N' && !other[1];
        p += length;
    }
    out[used] = '\0';
}

static void before_make(const char *text, const char *suffix, struct verdict_fingerprint *out)
{
    fingerprint_make(text, suffix, out);
    out->algorithm = FINGERPRINT_BEFORE;
}

static bool before_raft(const struct verdict *v, const struct raft_break *b, struct verdict_fingerprint *out)
{
    char text[sizeof out->text], program[48];
    if (!v->finding && !b)
        return false;
    fingerprint_program_behind(v, b, program, sizeof program);
    if (b)
        snprintf(text, sizeof text, "%s; %s%s", raft_classes[b->class].id, b->shape, program);
    else
        snprintf(text, sizeof text, "%s; cause unknown%s", raft_property_names[v->finding->property].id, program);
    before_make(text, b ? raft_classes[b->class].id : "T00", out);
    return true;
}

/* A run as algorithm 3 saw it. */
struct before {
    const struct conclusion *c;
    const struct run *run;
    struct verdict_fingerprint *out;
};

const struct raft_break *fingerprint_before_rule(const struct raft_model *m, bool harmful)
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
    if (!rule || !before_raft(&b->c->verdict, rule, b->out))
        before_make(words, suffix, b->out);
}

static void name_crash(struct before *b)
{
    const struct conclusion *c = b->c;
    char status[32], phrase[200], text[sizeof b->out->text];
    ends_status(c->crash_status, status, sizeof status);
    fingerprint_before_phrase(c->model, c->said, phrase, sizeof phrase);
    snprintf(text, sizeof text, "crash; %s; %s; %.150s", status, text_base_name(c->crashed->exe), phrase);
    before_make(text, WIFSIGNALED(c->crash_status) ? status : "EXIT", b->out);
}

static bool name_hang(struct before *b)
{
    const struct conclusion *c = b->c;
    char text[128];
    const char *why = fingerprint_hang_phrase(c);
    if (!why)
        return false;
    snprintf(text, sizeof text, "no progress: %s", why);
    name_failure(b, fingerprint_before_rule(c->model, false), text, "HANG");
    return true;
}

/* The recorded command itself and what it became. */
static const struct store_process *command_of(const struct run *run)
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
static const struct store_process *helper_failed(const struct run *run)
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
    name_failure(b, fingerprint_before_rule(b->c->model, true), text, "CHECK");
}

bool fingerprint_before(const struct conclusion *c, const struct run *run, struct verdict_fingerprint *out)
{
    struct before b = {.c = c, .run = run, .out = out};
    const struct raft_break *rule = fingerprint_before_rule(c->model, false);
    *out = (struct verdict_fingerprint){0};
    if (c->kind == CONCLUSION_VIOLATION || c->kind == CONCLUSION_POSSIBLE)
        return !c->verdict.autopsy && before_raft(&c->verdict, c->verdict.cause.rule_break, out);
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
