/* Algorithm 3 of fingerprints, as it was: lists of known failures hold what it made.
 *
 * Where a broken rule is the cause, it is the class, which of the decisions of that class it was, and the program;
 * without a cause the property and the program; for any other failure a text of triage (triage/before.c). */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <xxhash.h>

#include "fingerprint/fingerprint.h"
#include "raft/stall.h"
#include "verdict/conclusion.h"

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

void fingerprint_before_make(const char *text, const char *suffix, struct verdict_fingerprint *out)
{
    out->algorithm = FINGERPRINT_BEFORE;
    *out->second = *out->symptom = '\0';
    snprintf(out->text, sizeof out->text, "%s", text);
    uint64_t hash = XXH3_64bits(out->text, strlen(out->text));
    snprintf(out->value, sizeof out->value, "%06" PRIx64 "-%s", hash & 0xffffff, suffix);
}

void fingerprint_program_behind(const struct verdict *v, const struct raft_break *b, char *out, size_t size)
{
    const struct raft_witness *w = b ? &b->at : verdict_first(v->finding);
    const struct store_process *p = w ? store_process_find(v->process, v->processes, w->process) : NULL;
    char program[40];
    fingerprint_program(p && p->exe ? p->exe : "", program, sizeof program);
    snprintf(out, size, "%s%s", *program ? "; " : "", program);
}

bool fingerprint_before_raft(const struct verdict *v, const struct raft_break *b, struct verdict_fingerprint *out)
{
    char text[sizeof out->text], program[48];
    if (!v->finding && !b)
        return false;
    fingerprint_program_behind(v, b, program, sizeof program);
    if (b)
        snprintf(text, sizeof text, "%s; %s%s", raft_classes[b->class].id, b->shape, program);
    else
        snprintf(text, sizeof text, "%s; cause unknown%s", raft_property_names[v->finding->property].id, program);
    fingerprint_before_make(text, b ? raft_classes[b->class].id : "T00", out);
    return true;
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

const char *fingerprint_before_hang(const struct conclusion *c)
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
