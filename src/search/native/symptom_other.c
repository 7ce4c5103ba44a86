/* The failure in the output of pytest, Rust, C++, Java and all other tests, as failure/ finds it. */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "log/words.h"
#include "native/symptom_internal.h"
#include "util/alloc.h"
#include "util/text.h"

#define LETTERS_SURE 8

static bool is_timeout(const char *message)
{
    static const char *const patterns[] = {"Timeout >*",
                                           "Timeout (*",
                                           "(test timed out)",
                                           "Timeout",
                                           "*TestTimedOutException*",
                                           "*.ThreadTimeoutException*",
                                           "*TimeoutException: *() timed out after *"};
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (!fnmatch(patterns[i], message, 0))
            return true;
    return false;
}

/* ---- whether the reported line is stale ---- */

/* The code of the check as the failure quotes it, or "". */
static void code_find(const char *output, const char *message, char *code, size_t size)
{
    static const char *const labels[] = {"assertion failed: ", "Value of: "};
    const char *found = "";
    for (const char *at = output; (at = strstr(at, "\n>   ")); at++) /* pytest marks the line in each frame. */
        found = at + 2 + strspn(at + 2, " ");
    size_t length = strcspn(found, "\r\n");
    for (size_t i = 0; !length && i < sizeof labels / sizeof *labels; i++) {
        found = text_after(message, labels[i]) ?: "";
        length = strcspn(found, ",");
    }
    snprintf(code, size, "%.*s", (int)length, found);
}

static bool is_check(const char *line)
{
    static const char *const words[] = {"assert", "expect", "unwrap",  "panic",  "raise ", "throw ",
                                        "fail",   "check",  "require", "verify", NULL};
    char *copy = xstrndup(line, strcspn(line, "\n"));
    const bool has_word = text_mentions_any(copy, words);
    free(copy);
    return has_word;
}

static int line_score(const char *line, const char *message)
{
    int best = -1;
    for (const char *at = line; *(at += strcspn(at, "\"\n")) == '"'; at++) {
        const int score = source_literal_score(at, message, 0);
        best = score >= LETTERS_SURE && score > best ? score : best;
    }
    return best;
}

static void standing_set(const struct source_file *f, const char *output, const char *message, struct site *site)
{
    char code[256];
    code_find(output, message, code, sizeof code);
    source_site_find(f, code, site);
    if (site->now)
        return;

    /* A check of several lines has its message below the line that is reported. */
    const char *own = source_line(f->text, site->line);
    struct candidates c = candidates_begin(site);
    unsigned check = 0;
    unsigned number = 1;
    for (const char *line = f->text; line; number++) {
        check = is_check(line) ? number : check;
        if (check && number - check <= 4)
            candidates_add(&c, check, line_score(line, message));
        line = strchr(line, '\n');
        line += line != NULL;
    }
    if (own && is_check(own))
        candidates_add(&c, site->line, 0);
    candidates_end(&c);
}

/* Java names only the file, and the function has its package. */
static const struct source_file *source_of(struct reading *r, const char *file, const char *function)
{
    if (!text_ends(file, ".java"))
        return sources_open(&r->sources, file);

    char *folders = xstrndup(function, strcspn(function, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"));
    for (char *dot = folders; (dot = strchr(dot, '.'));)
        *dot = '/';
    char *path = xasprintf("src/test/java/%s%s", folders, file);
    const struct source_file *f = sources_open(&r->sources, path);
    free(path);
    free(folders);
    return f;
}

/* ---- signs ---- */

static void caller_set(struct reading *r, const struct failure_stack *stack, struct sign *sign)
{
    if (stack->frames < 2 || stack->frames == FAILURE_FRAMES)
        return;
    const struct failure_place *outer = &stack->frame[stack->frames - 1];
    const char *callee = stack->frame[stack->frames - 2].function;
    const char *last_part = strrchr(callee, strstr(callee, "::") ? ':' : '.');
    site_set(&sign->caller, outer->file, outer->line, "");

    const struct source_file *f = r->is_report && *callee ? source_of(r, outer->file, outer->function) : NULL;
    char *call = xasprintf("%s(", last_part ? last_part + 1 : callee);
    if (f)
        source_site_find(f, call, &sign->caller);
    free(call);
}

static bool is_only_log(const struct failure_item *item)
{
    return item->kind == FAILURE_LAST_LINE || item->kind == FAILURE_RUNNER || item->kind == FAILURE_LOG;
}

/* A target must be more than "Failed", or than what a test happened to print last. */
static bool says_nothing(const struct reading *r, const char *output, const struct failure_item *item)
{
    char phrase[PHRASE_MAX];
    char heading[300];
    phrase_make(NULL, 0, item->message, phrase, sizeof phrase);
    snprintf(heading, sizeof heading, " %s:%u:", item->file, item->line);
    if (!r->is_report)
        return false;
    if (strstr(output, "--- FAIL: ")) /* symptom_go.c has found no failure among the messages of this Go test. */
        return is_only_log(item) || strstr(output, heading);
    const bool is_harmless = item->kind == FAILURE_LAST_LINE && !log_sounds_wrong(item->message);
    return is_harmless || (!item->line && phrase_is_common(phrase));
}

/* `sign` has what the item lacks. */
static void item_add(struct reading *r, const char *output, const struct failure *f, const struct failure_item *item,
                     struct sign sign)
{
    const struct failure_race *race = failure_race(f, item);
    const struct source_file *source = item->line ? source_of(r, item->file, item->function) : NULL;
    sign.kind = is_timeout(item->message) ? SIGN_HANG : SIGN_CHECK;
    sign.trust = is_only_log(item) && sign.kind != SIGN_HANG ? TRUST_ONLY_LOG : TRUST_FULL;
    text_copy(item->message, sign.text, sizeof sign.text);
    if (sign.kind != SIGN_HANG && !race)
        wording_make(item->message, source ? source->text : NULL, &sign.wording);
    site_set(&sign.at, item->file, item->line, "");
    if (race) {
        sign.kind = SIGN_DATA_RACE;
        site_set(&sign.at, race->access[0].place.file, race->access[0].place.line, race->access[0].place.function);
        site_set(&sign.caller, race->access[1].place.file, race->access[1].place.line, race->access[1].place.function);
    } else {
        if (source && r->is_report)
            standing_set(source, output, item->message, &sign.at);
        caller_set(r, &item->stack, &sign);
    }
    reading_add(r, &sign);
}

static uint32_t class_hash(const char *name)
{
    return *name ? (uint32_t)XXH3_64bits(name, strlen(name)) | 1 : 0;
}

static void exception_add(struct reading *r, const char *output, const struct failure *f, const struct passage *p)
{
    struct failure_item item = {.kind = FAILURE_EXCEPTION, .stack = java_stack_of(r->test, p)};
    text_copy(item.stack.frame->file, item.file, sizeof item.file);
    text_copy(item.stack.frame->function, item.function, sizeof item.function);
    item.line = item.stack.frame->line;
    passage_text_flatten(&p->text, item.message, sizeof item.message);
    if (!*item.message)
        text_copy(p->first, item.message, sizeof item.message);
    item_add(r, output, f, &item,
             (struct sign){.exception = class_hash(p->first),
                           .is_assertion = p->is_assertion,
                           .lacks_message = p->lacks_message});
}

/* A report lacks the heading that a run has above the exception. */
static bool java_sign_read(struct reading *r, const char *output)
{
    struct failure f;
    char *text = xasprintf("%s%s", r->is_report ? "test" JAVA_HEADING_END "\n" : "", output);
    failure_read_test(&f, text);
    const struct passage *exception = failure_passage(&f, PASSAGE_EXCEPTION);
    if (exception)
        exception_add(r, output, &f, exception);
    const bool has_exception = exception != NULL;
    failure_fini(&f);
    free(text);
    return has_exception;
}

/* pytest's JUnit report lacks the heading that its output has above a failure. */
void other_signs_read(struct reading *r, const char *output)
{
    if (r->test->is_jvm && java_sign_read(r, output))
        return;

    struct failure f;
    const bool lacks_heading = (strstr(output, "\nE   ") || text_starts(output, "E   ")) && !strstr(output, "____ ");
    char *text = xasprintf("%s%s", lacks_heading ? "____ test ____\n" : "", output);
    failure_read_text(&f, text);
    if (f.items && (is_timeout(f.item->message) || !says_nothing(r, text, f.item)))
        item_add(r, text, &f, f.item, (struct sign){0});
    failure_fini(&f);
    free(text);
}
