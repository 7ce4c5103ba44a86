/* Completes excerpts: their lines from the source files, and their values from replays. */
#include <stdlib.h>
#include <string.h>

#include "replay/allowance.h"
#include "program/go.h"
#include "source/excerpt.h"
#include "source/files.h"
#include "source/syntax.h"
#include "source/values.h"
#include "store/mask.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"
#include "util/textfile.h"

/* Secrets are masked first, since the cut at the end of a long line could leave a part of one. */
static void lines_read(struct excerpt *x, struct store *s)
{
    char path[PATH_MAX];
    const enum source_found found = source_find(s, x->visit.process, &x->place, path);
    char *text = found ? textfile_read(path, DRD_EXIT_CANNOT, NULL) : NULL;
    x->lines = 0;
    if (!text)
        return;

    mask_text(s, text);
    secret_hide(text, strlen(text));
    syntax_lines_choose(x, text);
    x->is_from_checkout = found != SOURCE_AS_RECORDED;
    free(text);
}

static void all_lines_read(struct excerpts *all, struct store *s)
{
    for (size_t i = 0; i < all->count; i++)
        if (all->item[i]->is_wanted && !all->item[i]->lines)
            lines_read(all->item[i], s);
}

/* Go's tests print only the name of a file. */
static bool lacks_go_path(const struct excerpt *x)
{
    const char *ending = strrchr(x->place.file, '.');
    return !x->lines && ending && !strcmp(ending, ".go") && !strchr(x->place.file, '/');
}

static void go_path_find(struct excerpt *x, struct store *s, const struct go_program *go)
{
    struct go_scope scope;
    uint64_t address;
    const bool has_line = go && pclntab_addresses(&go->table, x->place.file, x->place.line, &address, 1);
    if (has_line && go_scope(go, address, &scope) && scope.file) {
        text_copy(scope.file, x->place.file, sizeof x->place.file);
        lines_read(x, s);
    }
}

static bool needs_replay(const struct excerpt *x, uint32_t process)
{
    const bool has_variables = (x->lines && source_is_native(x->place.file)) || lacks_go_path(x);
    return x->is_wanted && has_variables && !x->has_replayed && x->visit.process == process && x->visit.event;
}

/* A message may give only the name of a file. If the stack shows another file than the one that was guessed, the lines
 * are replaced. */
static void path_confirm(struct excerpt *x, struct store *s)
{
    struct excerpt *again = xmemdup(x, sizeof *x);
    lines_read(again, s);
    bool is_same = again->lines == x->lines;
    for (size_t i = 0; i < x->lines && is_same; i++)
        is_same = !strcmp(again->line[i].text, x->line[i].text);
    if (!is_same && again->lines)
        *x = *again;
    free(again);
}

void excerpts_complete_with(struct excerpts *all, struct inspector *in)
{
    struct store *s = in->store;
    struct excerpt **chosen = NULL;
    size_t count = 0;
    all_lines_read(all, s);
    for (size_t i = 0; i < all->count; i++) {
        struct excerpt *x = all->item[i];
        if (needs_replay(x, in->number) && lacks_go_path(x))
            go_path_find(x, s, in->go);
        if (!needs_replay(x, in->number) || !x->lines)
            continue;
        for (size_t k = 0; k < x->lines; k++) /* They may have been read without debug information. */
            x->line[k].values = 0;
        *ARRAY_ADD(chosen, count) = x;
    }
    const bool is_read = count && values_read(chosen, count, in);
    for (size_t i = 0; i < count && is_read; i++) {
        chosen[i]->has_replayed = true;
        if (chosen[i]->role == EXCERPT_FAILURE)
            path_confirm(chosen[i], s);
    }
    free(chosen);
}

void excerpts_complete(struct excerpts *all, const struct run *run)
{
    struct allowance allowance = allowance_begin("the values of variables", run->process, run->processes);
    if (!store_has(run->store, STORE_STREAMS))
        return;

    all_lines_read(all, run->store);
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++) {
        size_t first = 0;
        while (first < all->count && !needs_replay(all->item[first], p->number))
            first++;
        if (first == all->count || !p->number || allowance_is_spent(&allowance, 0))
            continue;

        const struct tracer_options options = {.process = p->number, .is_implicit = true, .allowance = allowance};
        struct drd_error ignored = {0};
        struct inspector *in = inspector_open(run, &options, &ignored);
        if (in)
            excerpts_complete_with(all, in);
        inspector_close(in);
    }
    for (size_t i = 0; i < all->count && !*all->doubt; i++) {
        const struct excerpt *x = all->item[i];
        if (x->is_wanted && (!x->lines || x->is_from_checkout))
            source_doubt(run->store, x->visit.process, &x->place, all->doubt);
    }
    excerpts_store(all, run->store);
}
