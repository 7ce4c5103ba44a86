/* The fingerprint of a failure of which only the output is known. */
#include "native/symptom_internal.h"

#include <assert.h>
#include <stdlib.h>

#include "fingerprint/fingerprint.h"
#include "source/check_mark.h"
#include "source/statement.h"
#include "util/alloc.h"
#include "util/text.h"

/* The sign was chosen with the test's source, which tells a failed check from a line that the test only logs. */
static struct failure_item item_of(const struct failure *f, const struct sign *sign)
{
    for (const struct failure_item *item = f->item; item < f->item + f->items; item++) {
        const bool is_at_sign = item->line == sign->at.line && text_is(text_base_name(item->file), sign->at.file);
        if (is_at_sign || sign->kind != SIGN_CHECK || !sign->at.line)
            return *item;
    }
    if (!sign->at.line)
        return (struct failure_item){0};

    struct failure_item item = {.kind = FAILURE_ASSERTION, .line = sign->at.line, .process = f->command.process};
    text_copy(sign->test, item.test, sizeof item.test);
    text_copy(sign->text, item.message, sizeof item.message);
    text_copy(sign->at.file, item.file, sizeof item.file);
    return item;
}

/* A check is named after its source text as in a run, so that it keeps its fingerprint when it moves. */
static void mark_set(struct reading *r, struct failure_item *item)
{
    const struct source_file *source = item->line ? sources_open(&r->sources, item->file) : NULL;
    if (source && check_needs_mark(NULL, 0, item))
        item->mark = check_mark(item->file, source->text, item->line);
    if (source && check_needs_statement(item))
        item->statement.shape = statement_shape(item->file, source->text, item->line);
}

void symptom_name(struct reading *r, int status, const char *output)
{
    const struct runner_test *t = r->test;
    struct failure f;
    failure_read_text(&f, output ?: "");
    struct failure_item item = output ? item_of(&f, r->out->sign) : (struct failure_item){0};
    mark_set(r, &item);

    char *command = words_join(t->command.word, " ");
    char aliases[FINGERPRINT_ALIASES] = "";
    struct verdict_fingerprint name;
    struct fingerprint_output o = {&f,     item.kind ? &item : NULL, t->command.count ? *t->command.word : "", command,
                                   status, .has_hung = !output};
    if (t->runner && !*item.test) { /* Tests may share a program, whose output does not say which one it ran. */
        struct verdict_fingerprint of_program;
        fingerprint_of_output(&o, &of_program, aliases);
        text_copy(t->name, item.test, sizeof item.test);
        o.item = &item;
        fingerprint_of_output(&o, &name, (char[FINGERPRINT_ALIASES]){0});
        fingerprint_aliases_join(&name, aliases, &of_program, "");
    } else {
        fingerprint_of_output(&o, &name, aliases);
    }

    assert(name.algorithm);
    snprintf(r->out->fingerprint, sizeof r->out->fingerprint, "%d:%s", name.algorithm, name.value);
    text_copy(aliases, r->out->aliases, sizeof r->out->aliases);
    free(command);
    failure_fini(&f);
}
