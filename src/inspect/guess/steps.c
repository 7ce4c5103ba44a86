/* Guesses the messages of a node in the style of etcd's: one method takes every message, as a struct with a kind, and
 * the node appends what it sends to a list. The numbers of the kinds come from the constants in the source files. */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "guess/calls.h"
#include "util/alloc.h"
#include "util/text.h"

#define KINDS_MOST 16
#define FILES_TRIED 32
#define STEP_NAME "^(step|(on|handle|process|receive|recv)(msg|message))$"

struct step {
    struct type *message;
    const struct type_field *kind_field;
    const char *from, *to, *term, *index, *log_term, *commit, *entries, *success,
        *reject; /* the last six may be NULL */
    struct {
        const char *name;
        bool is_reply;
        int64_t value;
    } kind[KINDS_MOST];
    size_t kinds;
};

/* ---- the kinds ---- */

static void kind_add(struct step *s, const char *constant, int64_t value)
{
    static const struct {
        const char *pattern, *name;
    } kinds[] = {{"status|unreachable", NULL}, {"pre(request)?vote", "PreVote"}, {"vote", "RequestVote"},
                 {"heartbeat", "Heartbeat"},   {"snap", "InstallSnapshot"},      {"app(end|resp|$)", "AppendEntries"}};
    size_t i = 0;
    while (i < sizeof kinds / sizeof *kinds && !name_matches(constant, kinds[i].pattern))
        i++;
    if (i == sizeof kinds / sizeof *kinds || !kinds[i].name || s->kinds == KINDS_MOST)
        return;
    s->kind[s->kinds].name = kinds[i].name;
    s->kind[s->kinds].is_reply = name_matches(constant, "resp|reply|result|ack$");
    s->kind[s->kinds++].value = value;
}

/* Reads "Name Type = 3", and "Name Type = iota + 1" with the bare names after it. */
static void constants_read(struct step *s, char *text, const char *type)
{
    int64_t iota = 0, shift = 0;
    bool counts = false;
    for (char *line; (line = strsep(&text, "\n")) != NULL;) {
        const char *at = line + strspn(line, " \t");
        const size_t length = expr_name_length(at);
        if (text_starts(at, "const (") || *at == ')') {
            iota = 0;
            counts = false;
            continue;
        }
        if (!length)
            continue;

        char *name = xstrndup(at, length);
        at += length + strspn(at + length, " \t\r");
        if (expr_word(&at, type) && expr_word(&at, "=")) {
            counts = expr_word(&at, "iota");
            shift = !counts || expr_word(&at, "+") ? strtoll(at, NULL, 0) : 0;
            counts &= !strstr(at, "<<") && *at != '*';
            if (counts || isdigit((unsigned char)*at))
                kind_add(s, name, counts ? iota + shift : shift);
        } else if (counts && (!*at || *at == '/')) {
            kind_add(s, name, iota + shift);
        } else {
            counts = false;
        }
        iota++;
        free(name);
    }
}

/* A file is known only if it has a function. */
static void kinds_find(struct program *p, struct step *s)
{
    const char *type = strrchr(s->kind_field->type->name, '.'), *tried[FILES_TRIED];
    char package[GO_NAME];
    struct pclntab_function f;
    size_t files = 0;
    if (!type || !type_go_package(&p->types, s->message->address, package))
        return;
    for (uint64_t i = 0; !s->kinds && files < FILES_TRIED && pclntab_function_at(&p->go->table, i, &f); i++) {
        const char *name = pclntab_name(&p->go->table, &f);
        unsigned line;
        const bool is_of_package = text_starts(name, package) && name[strlen(package)] == '.';
        const char *file = is_of_package ? pclntab_line(&p->go->table, &f, f.entry, &line) : NULL;
        size_t k = 0;
        while (file && k < files && !text_is(tried[k], file))
            k++;
        char *text = file && k == files ? go_source_text(tried[files++] = file) : NULL;
        constants_read(s, text, type + 1);
        free(text);
    }
}

static void step_read(const struct calls *c, const struct method *m, struct step *s)
{
    struct type *t = m->arguments == 1 && name_matches(m->name, STEP_NAME) ? struct_of(m->argument->type) : NULL;
    if (!t)
        return;
    const struct type_field *reject = field_matching(t, "^reject(ed)?$", type_is_flag);
    *s = (struct step){t,
                       field_saying(t, SAYS(TAG), type_is_number),
                       .from = field_name(t, SAYS(SENDER), c->is_id),
                       .to = field_name(t, SAYS(RECEIVER), c->is_id),
                       .term = field_name(t, SAYS(TERM), type_is_number),
                       .index = field_name(t, SAYS(INDEX), type_is_number),
                       .log_term = field_name(t, SAYS(LAST_TERM), type_is_number),
                       .commit = field_name(t, SAYS(COMMIT), type_is_number),
                       .entries = field_name(t, SAYS(ENTRIES), type_is_struct_list),
                       .success = field_name(t, SAYS(GRANTED) | SAYS(SUCCESS), type_is_flag),
                       .reject = reject ? reject->name : NULL};
    if (s->kind_field && s->from && s->to && s->term)
        kinds_find(c->program, s);
}

/* ---- statements ---- */

static void part_write(const char *part, const char *field, FILE *out)
{
    if (field)
        fprintf(out, ", %s=m.%s", part, field);
}

static void messages_of_write(const struct step *s, bool is_sent, const char *loop, FILE *out)
{
    for (size_t i = 0; i < s->kinds; i++) {
        const bool is_reply = s->kind[i].is_reply, is_append = text_is(s->kind[i].name, "AppendEntries");
        fprintf(out, "    %s %s%s peer=m.%s, term=m.%s", is_sent ? "send" : "receive", s->kind[i].name,
                is_reply ? "Result" : "", is_sent ? s->to : s->from, s->term);
        part_write("index", !is_reply || is_append ? s->index : NULL, out);
        part_write("log_term", is_reply ? NULL : s->log_term, out);
        part_write("commit", is_reply ? NULL : s->commit, out);
        if (is_append && !is_reply && s->entries)
            fprintf(out, ", count=len(m.%s)", s->entries);
        if (is_reply && (s->success || s->reject))
            fprintf(out, ", success=%s%s", s->success ? "m." : "!m.", s->success ? s->success : s->reject);
        fprintf(out, "%s  if m.%s == %" PRId64 "\n", loop, s->kind_field->name, s->kind[i].value);
    }
}

static const char *outbox_find(const struct calls *c, const struct step *s)
{
    for (const struct type_field *f = c->node->field; f < c->node->field + c->node->fields; f++) {
        struct type *t = type_ready(f->type);
        if (t->kind == TYPE_SEQUENCE && struct_of(t->element) == s->message &&
            name_matches(f->name, "msgs|messages|out"))
            return f->name;
    }
    return NULL;
}

/* A tick may call the step, so each return moves the start of the messages that are still to be reported. */
static void sends_write(const struct calls *c, const struct step *s, const char *method, const char *outbox)
{
    char *place = xasprintf("(*%s).%s(n *%s, ...)", c->guess->type, method, c->guess->type);
    char *loop = xasprintf("  for m in n.%s[(reported | 0):]", outbox);
    if (calls_have_place(c, place)) {
        fprintf(c->places, "optional at %s\n    let reported = len(n.%s)\n", place, outbox);
        calls_return_write(c, place);
        messages_of_write(s, true, loop, c->places);
        fprintf(c->places, "    let reported = len(n.%s)\n", outbox);
    }
    free(loop);
    free(place);
}

bool steps_write(const struct calls *c)
{
    struct method m;
    struct step s = {0};
    for (uint64_t i = 0; !s.kinds;) {
        if (!method_next(c->program, c->node, NULL, &i, &m))
            return false;
        step_read(c, &m, &s);
    }

    char *place = xasprintf("(*%s).%s(n *%s, m %s)", c->guess->type, m.name, c->guess->type, m.argument->text);
    const bool has_place = calls_have_place(c, place);
    const char *outbox = has_place ? outbox_find(c, &s) : NULL;
    if (has_place) {
        fprintf(c->places, "\noptional at %s\n", place);
        messages_of_write(&s, false, "", c->places);
    }
    free(place);
    if (!outbox)
        return has_place;

    sends_write(c, &s, m.name, outbox);
    for (uint64_t i = 0; method_next(c->program, c->node, NULL, &i, &m);) {
        if (name_matches(m.name, "^(tick|propose|campaign)$"))
            sends_write(c, &s, m.name, outbox);
    }
    return true;
}
