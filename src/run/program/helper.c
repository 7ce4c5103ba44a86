#include "program/helper.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "util/text.h"

#define WORDS_TEXT 160
#define SCOPES 3 /* the type, the package and the file */

/* An identifier as words in lower case, with a blank on both sides of each: "waitFor" is " wait for ". */
struct words {
    char text[WORDS_TEXT];
};

struct name {
    struct words function, scope[SCOPES];
};

static struct words words_split(const char *identifier, size_t length)
{
    struct words w = {" "};
    size_t used = 1;
    for (size_t i = 0; i < length && used + 4 < WORDS_TEXT; i++) {
        const unsigned char c = (unsigned char)identifier[i];
        const bool follows_lower = i && islower((unsigned char)identifier[i - 1]);
        const bool precedes_lower = i + 1 < length && islower((unsigned char)identifier[i + 1]);
        const bool begins_word = isupper(c) && (follows_lower || precedes_lower);
        if ((begins_word || !isalpha(c)) && w.text[used - 1] != ' ')
            w.text[used++] = ' ';
        if (isalpha(c))
            w.text[used++] = (char)tolower(c);
    }
    if (w.text[used - 1] != ' ')
        w.text[used] = ' ';
    return w;
}

enum position { WHOLE, FIRST, LAST, ANYWHERE };

/* `list` has phrases that each end with a comma. */
static bool words_have(const struct words *w, enum position where, const char *list)
{
    for (const char *at = list; *at; at += strcspn(at, ",") + 1) {
        char phrase[WORDS_TEXT];
        snprintf(phrase, sizeof phrase, " %.*s ", (int)strcspn(at, ","), at);
        const bool begins = where == LAST || where == ANYWHERE || text_starts(w->text, phrase);
        const bool ends = where == FIRST || where == ANYWHERE || text_ends(w->text, phrase);
        if (begins && ends && strstr(w->text, phrase) && (where != WHOLE || strlen(w->text) == strlen(phrase)))
            return true;
    }
    return false;
}

/* Copies the qualified name without its result, parameters and type arguments. Go's "(*T)" and Rust's "<T as Trait>"
 * leave T. */
static void name_strip(const char *function, char *out, size_t size)
{
    size_t used = 0;
    int depth = 0;
    for (const char *p = function; *p && used + 1 < size; p++) {
        const bool opens_type = p == function || p[-1] == '.';
        if (*p == '(' && !opens_type && !depth)
            break;
        if (strchr("<[{", *p) && p != function) {
            depth++;
        } else if (strchr(">]}", *p)) {
            depth -= depth > 0;
        } else if (!depth && text_starts(p, " as ")) {
            depth = 1;
        } else if (!depth && (*p == ' ' || *p == '/')) {
            used = 0;
        } else if (!depth) {
            out[used++] = *p;
        }
    }
    out[used] = '\0';
}

/* A closure counts as the function around it. */
static struct name name_read(const char *path, const char *function)
{
    struct name n = {0};
    char plain[512];
    name_strip(function, plain, sizeof plain);
    for (const char *at = plain; *at; at += strspn(at, ".:$")) {
        const size_t length = strcspn(at, ".:$");
        const struct words part = words_split(at, length);
        at += length;
        if (!part.text[1] || words_have(&part, WHOLE, "func,lambda,gowrap,deferwrap,operator,"))
            continue;
        n.scope[1] = n.scope[0];
        n.scope[0] = n.function;
        n.function = part;
    }

    const char *file = text_base_name(path);
    n.scope[SCOPES - 1] = words_split(file, strcspn(file, "."));
    return n;
}

static bool is_test(const struct words *w)
{
    return words_have(w, FIRST, "test,") || words_have(w, LAST, "test,tests,");
}

/* The tests of a logger are no logger. */
static bool scope_has(const struct name *n, enum position where, const char *list)
{
    for (size_t i = 0; i < SCOPES; i++)
        if (!is_test(&n->scope[i]) && words_have(&n->scope[i], where, list))
            return true;
    return false;
}

/* In a consensus library, "log" is the replicated log, and checkQuorum and verifyLeader are no assertions. */
enum helper_kind helper_kind(const char *path, const char *function)
{
    static const char fatal_words[] = "panic,panicf,panicln,panicw,fatal,fatalf,fatalln,fatalw,die,unreachable,";
    static const char fatal_levels[] = "crit,critf,critical,criticalf,emerg,emergf,";
    const struct name n = name_read(path, function);
    const struct words *f = &n.function;
    if (words_have(f, FIRST, "test,"))
        return HELPER_NONE;

    const bool is_logger = scope_has(&n, ANYWHERE, "logger,loggers,logging,logutil,glog,klog,plog,spdlog,");
    const bool logs = is_logger || words_have(f, FIRST, "log,");
    if (words_have(f, logs ? ANYWHERE : WHOLE, fatal_words) || words_have(f, WHOLE, fatal_levels))
        return HELPER_FATAL;
    if (is_logger) /* Log and Logf take the level as an argument. */
        return words_have(f, WHOLE, "log,logf,") ? HELPER_FATAL : HELPER_LOGGER;
    if (words_have(f, ANYWHERE, fatal_words) || words_have(f, WHOLE, "fail,failf,fail now,fail nowf,bail,"))
        return HELPER_ASSERTION;
    if (words_have(f, ANYWHERE, "assert,assertf,assertion,") || words_have(f, FIRST, "require,expect,") ||
        words_have(f, WHOLE, "must,must ok,check,check err,check error,check ok,check state,ensure,invariant,") ||
        scope_has(&n, LAST, "assert,asserts,assertions,require,preconditions,"))
        return HELPER_ASSERTION;
    if (words_have(f, WHOLE, "retry,with retry,retry until,eventually,wait for,wait until,check for,poll until,") ||
        scope_has(&n, WHOLE, "retry,"))
        return HELPER_RETRY;
    return words_have(f, FIRST, "mock,") || scope_has(&n, ANYWHERE, "mock,mocks,") ? HELPER_MOCK : HELPER_NONE;
}
