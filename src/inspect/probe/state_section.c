#include "probe/state_section.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "values/resolve.h"

#define WRITER " io.Writer"

static char *place_take(const char **at, struct drd_error *e)
{
    const size_t length = place_length(*at);
    if (!length) {
        error_set(e, DRD_EXIT_USAGE, "expected a function, or FILE:LINE");
        return NULL;
    }
    char *place = xstrndup(*at, length);
    *at += length + strspn(*at + length, " \t");
    return place;
}

static bool value_take(struct expr **value, const char **at, struct drd_error *e)
{
    if (*value)
        return error_set(e, DRD_EXIT_USAGE, "this line may stand only once under `state`");
    *value = expr_parse(at, e);
    return *value != NULL;
}

/* A root is named by its text, without the state machine's variable. */
static bool roots_parse(struct state_section *s, const char **at, struct drd_error *e)
{
    do {
        const char *start = *at;
        if (s->roots == STATE_ROOTS_MOST)
            return error_set(e, DRD_EXIT_USAGE, "holds takes at most %d values", STATE_ROOTS_MOST);
        if (!value_take(&s->root[s->roots], at, e))
            return false;
        const size_t prefix = strlen(s->name);
        start += !strncmp(start, s->name, prefix) && start[prefix] == '.' && start + prefix < *at ? prefix + 1 : 0;
        size_t length = (size_t)(*at - start);
        while (length && strchr(" \t", start[length - 1]))
            length--;
        s->root_name[s->roots++] = xstrndup(start, length);
    } while (expr_word(at, ","));
    return true;
}

static bool is_at_place(const char *at)
{
    return expr_word(&at, "after") || expr_word(&at, "at");
}

static bool place_parse(struct state_place *p, const char **at, struct drd_error *e)
{
    const char *form = p->is_restore ? "restore [INDEX] after PLACE" : "apply [INDEX,] CONTENT after PLACE";
    if (!is_at_place(*at) && !value_take(&p->index, at, e))
        return false;
    if (!p->is_restore && !expr_word(at, ",")) {
        p->content = p->index;
        p->index = NULL;
    } else if (!p->is_restore && !value_take(&p->content, at, e)) {
        return false;
    }
    if (!p->is_restore && expr_word(at, "for")) {
        p->element = expr_name_take(at);
        if (!expr_word(at, "in"))
            return error_set(e, DRD_EXIT_USAGE, "expected for NAME in LIST");
        if (!value_take(&p->list, at, e))
            return false;
    }
    if (expr_word(at, "if") && !value_take(&p->condition, at, e))
        return false;

    p->is_after = expr_word(at, "after");
    if ((!p->is_after && !expr_word(at, "at")) || (!p->is_restore && !p->content))
        return error_set(e, DRD_EXIT_USAGE, "expected %s", form);
    p->place = place_take(at, e);
    return p->place != NULL;
}

static bool call_parse(struct state_call *call, const char **at, struct drd_error *e)
{
    call->place = place_take(at, e);
    char *writer = call->place ? strstr(call->place, WRITER) : NULL;
    if (writer) {
        const char *name = writer;
        while (name > call->place && !strchr("(, ", name[-1]))
            name--;
        call->writer = xstrndup(name, (size_t)(writer - name));
        memcpy(writer, " error    ", sizeof WRITER - 1);
    }
    return call->place && (!expr_word(at, "of") || value_take(&call->receiver, at, e));
}

static bool statement_parse(struct state_section *s, const char **at, unsigned line, struct drd_error *e)
{
    static const char *const words[] = {"holds", "id", "group", "apply", "restore", "snapshot"};
    const bool is_restore = expr_word(at, "restore");
    if (is_restore || expr_word(at, "apply")) {
        struct state_place *p = ARRAY_ADD(s->place, s->places);
        *p = (struct state_place){.line = line, .is_restore = is_restore};
        return place_parse(p, at, e);
    }
    if (expr_word(at, "holds"))
        return roots_parse(s, at, e);
    if (expr_word(at, "id"))
        return value_take(&s->id, at, e);
    if (expr_word(at, "group"))
        return value_take(&s->group, at, e);
    if (expr_word(at, "snapshot")) {
        if (s->snapshot_steps == STATE_SNAPSHOT_STEPS)
            return error_set(e, DRD_EXIT_USAGE, "a state has at most %d lines `snapshot`", STATE_SNAPSHOT_STEPS);
        s->snapshot[s->snapshot_steps].line = line;
        return call_parse(&s->snapshot[s->snapshot_steps++], at, e);
    }

    char hint[200] = "";
    char *word = expr_name_take(at);
    names_suggest(word, words, sizeof words / sizeof *words, hint, sizeof hint);
    error_set(e, DRD_EXIT_USAGE, "unknown line of `state` '%.40s'%s", word, hint);
    free(word);
    return false;
}

size_t probe_line_length(const char *line)
{
    size_t length = 0;
    for (bool is_quoted = false; !strchr("\n", line[length]) && (is_quoted || line[length] != '#'); length++)
        is_quoted ^= line[length] == '"';
    while (length && strchr(" \t\r", line[length - 1]))
        length--;
    return length;
}

static bool has_apply(const struct state_section *s)
{
    for (size_t i = 0; i < s->places; i++) {
        if (!s->place[i].is_restore)
            return true;
    }
    return false;
}

bool state_sections_take(const char *file, char *text, struct state_section **section, size_t *count,
                         struct drd_error *e)
{
    struct state_section *s = NULL;
    bool is_read = true;
    unsigned number = 0;
    for (size_t length; is_read && *text; text += length + (text[length] == '\n')) {
        char *line = xstrndup(text, probe_line_length(text));
        const char *at = line + strspn(line, " \t");
        length = strcspn(text, "\n");
        number++;
        if (at == line && expr_word(&at, "state")) {
            s = ARRAY_ADD(*section, *count);
            *s = (struct state_section){.line = number, .name = expr_name_take(&at)};
            is_read = *s->name || error_set(e, DRD_EXIT_USAGE, "expected state NAME");
        } else if (at == line && *line) {
            s = NULL;
        } else if (s && *line) {
            is_read = statement_parse(s, &at, number, e);
        }
        if (s)
            memset(text, ' ', length);
        is_read = is_read && (!s || !*at || error_set(e, DRD_EXIT_USAGE, "unexpected '%.30s'", at));
        free(line);
    }
    for (size_t i = 0; is_read && i < *count; i++) {
        number = (*section)[i].line;
        is_read = has_apply(&(*section)[i]) || error_set(e, DRD_EXIT_USAGE, "a `state` needs a line `apply`");
    }
    return is_read || error_wrap(e, "%s:%u", file, number);
}

void state_sections_free(struct state_section *section, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct state_section *s = &section[i];
        for (size_t k = 0; k < s->roots; k++) {
            expr_free(s->root[k]);
            free(s->root_name[k]);
        }
        for (size_t k = 0; k < s->places; k++) {
            expr_free(s->place[k].index);
            expr_free(s->place[k].content);
            expr_free(s->place[k].list);
            expr_free(s->place[k].condition);
            free(s->place[k].place);
            free(s->place[k].element);
        }
        for (size_t k = 0; k < s->snapshot_steps; k++) {
            expr_free(s->snapshot[k].receiver);
            free(s->snapshot[k].place);
            free(s->snapshot[k].writer);
        }
        expr_free(s->id);
        expr_free(s->group);
        free(s->place);
        free(s->name);
    }
    free(section);
}
