#include "runner/group.h"

#include <stdlib.h>
#include <string.h>

#include "runner/internal.h"
#include "util/alloc.h"
#include "util/text.h"

struct group *group_make(struct runner_tests *tests, const struct group_kind *kind)
{
    struct group *g = xmemdup(&(struct group){.kind = kind, .next = tests->groups}, sizeof *g);
    tests->groups = g;
    return g;
}

void group_add(struct group *g, const char *name, const char *selector, const char *reported)
{
    *ARRAY_ADD(g->test, g->count) = (struct group_test){xstrdup(name), xstrdup(selector)};
    void *number = (void *)(uintptr_t)g->count; /* The index plus 1, because a map cannot hold NULL. */
    map_put(&g->by_name, map_text_key(name), number);
    if (reported)
        map_put(&g->by_name, map_text_key(reported), number);
}

size_t group_find(const struct group *g, const char *name)
{
    const void *number = map_get(&g->by_name, map_text_key(name));
    return number ? (size_t)(uintptr_t)number - 1 : GROUP_NONE;
}

void groups_free(struct group *first)
{
    for (struct group *g; (g = first); free(g)) {
        first = g->next;
        for (size_t i = 0; i < g->count; i++) {
            free(g->test[i].name);
            free(g->test[i].selector);
        }
        free(g->test);
        map_fini(&g->by_name);
        words_fini(&g->command);
        words_fini(&g->typed_head);
        words_fini(&g->typed_tail);
    }
}

bool group_command_make(const struct runner_test *t, const struct group_plan *p, const char *scratch,
                        struct group_command *out)
{
    *out = (struct group_command){0};
    variables_of_user(&out->environment);
    words_add_all(&out->environment, t->environment.word);
    if (p->processors)
        words_take(&out->environment, xasprintf("GOMAXPROCS=%u", p->processors));
    return t->group->kind->command(t->group, p, scratch, out);
}

void group_command_fini(struct group_command *c)
{
    words_fini(&c->word);
    words_fini(&c->environment);
}

void group_result_read(const struct runner_test *t, const struct group_plan *p, const char *scratch,
                       const struct native_result *r, struct group_result *out)
{
    *out = (struct group_result){
        .ending = TEST_NOT_FOUND, .blocker = GROUP_NONE, .test = xcalloc(t->group->count, sizeof *out->test)};
    t->group->kind->read(t->group, p, scratch, r, out);
}

void group_result_fini(struct group_result *r)
{
    free(r->output);
    free(r->test);
    *r = (struct group_result){0};
}

/* text_shell quotes each word that starts with a dash, and people do not quote flags. */
static char *shell_text(const struct words *command)
{
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; i < command->count; i++) {
        const char *word = command->word[i];
        const size_t flag = *word == '-' ? strspn(word, "-.=abcdefghijklmnopqrstuvwxyz") : 0;
        const char *equals = memchr(word, '=', flag);
        const size_t plain = equals ? (size_t)(equals + 1 - word) : flag;
        fprintf(out, "%s%.*s", i ? " " : "", (int)plain, word);
        if (word[plain] || !plain)
            text_shell(word + plain, out);
    }
    fclose(out);
    return text;
}

char *group_shell(const struct runner_test *t, const struct group_plan *p)
{
    const struct group *g = t->group;
    struct words command = {0};
    if (p->processors) {
        words_add(&command, "env");
        words_take(&command, xasprintf("GOMAXPROCS=%u", p->processors));
    }
    if (g->typed_head.count) {
        words_add_all(&command, g->typed_head.word);
        g->kind->typed(g, p, &command);
        words_add_all(&command, g->typed_tail.word);
    } else {
        struct group_command program = {0};
        g->kind->command(g, p, NULL, &program);
        words_add_all(&command, (char *[]){"env", "-C", t->directory, NULL});
        words_add_all(&command, program.word.word);
        group_command_fini(&program);
    }
    char *text = shell_text(&command);
    words_fini(&command);
    return text;
}
