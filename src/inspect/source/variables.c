#include "source/variables.h"

#include <dwarf.h>

#include "probe/session.h"
#include "source/brief.h"
#include "source/syntax.h"
#include "util/text.h"

#define GLOBAL_SEARCHES 12 /* in vain; each reads all of the DWARF */

struct scope {
    struct hit hit;
    unsigned line; /* whose start the task is at */
    bool is_set;
};

static const struct variable *variable_find(const struct site *site, const char *name)
{
    for (size_t i = site->variables; i--;)
        if (!strcmp(site->variable[i].name, name))
            return &site->variable[i];
    return NULL;
}

/* Unoptimized code has a place for each local variable from the start of its block. */
static bool may_be_garbage(const struct scope *s, const struct variable *v)
{
    Dwarf_Die die = v->die;
    int declared = 0;
    if (v->is_global || v->where != BY_DWARF || dwarf_tag(&die) == DW_TAG_formal_parameter)
        return false;
    return s->is_set || (!dwarf_decl_line(&die, &declared) && (unsigned)declared >= s->line);
}

static bool scope_find(void *context, struct reader *r, const char *name, struct value *out)
{
    struct scope *s = context;
    const struct variable *v = variable_find(s->hit.site, name);
    if (v && may_be_garbage(s, v))
        return reader_fails(r, PROBLEM_OPTIMIZED, NULL);
    return hit_find(&s->hit, r, name, out);
}

/* In a probe, index -1 is the last element, "a | b" is an alternative, and "--i" is i. The program means otherwise. */
static bool has_plain_indexes(struct scope *s, const char *operand)
{
    if (strchr(operand, '|') || strstr(operand, "--") || strstr(operand, "++"))
        return false;
    for (const char *at = operand; (at = strchr(at, '['));) {
        const char *text = ++at;
        struct expr *x = expr_parse(&text, NULL);
        uint64_t index = 0;
        const bool is_number =
            x && expr_number(x, s->hit.reader, &(struct expr_scope){scope_find, .context = s}, &index);
        expr_free(x);
        if (is_number && (int64_t)index < 0)
            return false;
    }
    return true;
}

static bool operand_read(struct scope *s, const struct line_operand *operand, struct excerpt_value *out,
                         struct value *v)
{
    const char *text = operand->text;
    struct expr *x = expr_parse(&text, NULL);
    s->is_set = operand->is_set && !s->hit.program->go; /* Go clears its variables. */
    text_copy(operand->text, out->name, sizeof out->name);
    const bool is_read = x && !*text && has_plain_indexes(s, operand->text) &&
                         expr_eval(x, s->hit.reader, &(struct expr_scope){scope_find, .context = s}, v) &&
                         brief_write(s->hit.reader, *v, out);
    expr_free(x);
    return is_read;
}

static bool has_value(const struct excerpt_line *line, const char *name)
{
    for (size_t i = 0; i < line->values; i++)
        if (!strcmp(line->value[i].name, name))
            return true;
    return false;
}

/* An operand that cannot be shown gives way to what contains it: a list for a missing element, a struct for its lock.
 */
void variables_read(struct variables *all, struct site *site, unsigned site_line, struct excerpt_line *line)
{
    const struct tracer_stop *stop = tracer_stopped(all->tracer);
    const bool has_base = site->base_register < REPLAY_REGISTERS;
    const uint64_t base = has_base ? stop->registers.value[site->base_register] + (uint64_t)site->base_offset : 0;
    const struct hit hit = {
        .reader = &all->reader, .program = all->program, .site = site, .machine = {all->tracer, stop, base}};
    struct scope scope = {hit, .line = site_line};
    reader_reset(&all->reader);

    struct line_operand operand[LINE_OPERANDS];
    const size_t operands = syntax_operands(line->text, operand);
    line->values = 0;
    for (size_t i = 0; i < operands && line->values < EXCERPT_VALUES; i++) {
        struct excerpt_value value = {0};
        bool is_read = false;
        do
            is_read = operand_read(&scope, &operand[i], &value, &all->read[line->values]);
        while (!is_read && syntax_operand_shorten(&operand[i]));
        if (is_read && !has_value(line, value.name))
            line->value[line->values++] = value;
    }
}

void variables_read_written(struct variables *all, const struct value read[EXCERPT_VALUES], struct excerpt_line *line)
{
    reader_reset(&all->reader);
    for (size_t i = 0; i < line->values; i++) {
        struct excerpt_value *v = &line->value[i], now = *v;
        const bool is_in_memory = !read[i].bytes && !read[i].is_local;
        if (is_in_memory && brief_write(&all->reader, read[i], &now) && !text_is(now.text, v->text))
            text_copy(now.text, v->written, sizeof v->written);
    }
}

void variables_add_globals(struct variables *all, struct site *site, const char *text)
{
    struct line_operand operand[LINE_OPERANDS];
    const size_t operands = syntax_operands(text, operand);
    for (size_t i = 0; i < operands && all->global_searches < GLOBAL_SEARCHES; i++) {
        while (syntax_operand_shorten(&operand[i])) {
        }
        const bool is_package = all->program->go && program_has_package(all->program->go, operand[i].text);
        if (is_package || variable_find(site, operand[i].text))
            continue;
        all->global_searches += !dwarf_global_find(all->program, site, operand[i].text);
    }
}

void variables_init(struct variables *all, struct program *p, struct tracer *t, struct store *s)
{
    *all = (struct variables){p, t, .reader = {.types = &p->types, .read = tracer_reader, .context = t, .store = s}};
}

void variables_fini(struct variables *all)
{
    reader_reset(&all->reader);
}
