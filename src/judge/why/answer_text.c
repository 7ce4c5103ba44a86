/* An answer for a terminal of 80 columns. */
#include <inttypes.h>
#include <stdlib.h>

#include "util/term.h"
#include "util/text.h"
#include "why/answer.h"

#define WIDTH 80
#define INDENT 3
#define GAP 2
#define PLACE_LEAST 56 /* columns; a long name of a step does not cut the function off */
#define DEPTH_MOST 10
#define DETAILS_SIZE (2 * WHY_TEXT)

const char *why_values_text(const struct named_values *values, char out[WHY_TEXT])
{
    *out = '\0';
    for (const struct named_value *v = values->value; v < values->value + values->count; v++) {
        text_appendf(out, WHY_TEXT, "%s%s%s%s%s%s%s", *out ? ", " : "", v->name, *v->name ? " = " : "", v->text,
                     *v->was ? " (was " : "", v->was, *v->was ? ")" : "");
    }
    return out;
}

/* "(*raft).send" of "go.etcd.io/raft/v3.(*raft).send", and "Raft::step" of "raft::raft::Raft<T>::step". */
const char *why_function_text(const char *function, char out[WHY_TEXT])
{
    const char *name = text_base_name(function);
    size_t used = 0, last = 0, start = 0;
    int depth = 0;
    if (!strstr(function, "::")) {
        /* An inlined closure has its callers in its name too. */
        for (const char *method = strstr(name, ".(*"); method; method = strstr(method + 1, ".(*"))
            name = method;
        text_copy(strchr(name, '.') ? strchr(name, '.') + 1 : name, out, WHY_TEXT);
        return out;
    }
    for (const char *c = function; *c && used < WHY_TEXT - 1 && (depth || !text_starts(c, "::{")); c++) {
        depth += *c == '<';
        if (!depth && text_starts(c, "::") && c[2] != '<') {
            start = used ? last : 2;
            last = used + 2;
        }
        if (!depth)
            out[used++] = *c;
        depth -= depth && *c == '>';
    }
    out[used] = '\0';
    return start < used ? out + start : function;
}

static const char *details_text(const struct why_row *r, char out[DETAILS_SIZE])
{
    char values[WHY_TEXT];
    why_values_text(&r->values, values);
    *out = '\0';
    if (*values || *r->remark)
        snprintf(out, DETAILS_SIZE, "[%s%s%s]", values, *values && *r->remark ? "; " : "", r->remark);
    return out;
}

/* Breaks between words. Returns the number of lines. With a NULL stream, it only counts. */
static int wrapped_print(const char *text, int indent, FILE *out)
{
    int lines = 0;
    for (const size_t room = (size_t)(WIDTH - indent); *text; lines++) {
        size_t length = strlen(text);
        if (length > room) {
            const char *blank = memrchr(text, ' ', room + 1);
            const char *comma = *text == '[' ? memrchr(text, ',', room) : NULL;
            blank = comma && comma[1] == ' ' ? comma + 1 : blank;
            length = blank ? (size_t)(blank - text) : strcspn(text, " ");
        }
        char *visible = text_visible(text, length, 0);
        if (out)
            fprintf(out, "%*s%s\n", indent, "", visible);
        free(visible);
        text += length + strspn(text + length, " ");
    }
    return lines;
}

static bool fits_one_line(const char *text, const char *details, int indent)
{
    return !*details || (size_t)indent + strlen(text) + GAP + strlen(details) <= WIDTH;
}

/* The end of a long condition may be the part that decided, so a trail breaks it once. Returns the second line. */
static const char *text_rest(const char *text)
{
    const char *blank = strlen(text) > WIDTH - INDENT ? memrchr(text, ' ', WIDTH - INDENT + 1) : NULL;
    return blank ? blank + 1 : text;
}

int why_row_height(const struct why_row *r)
{
    char details[DETAILS_SIZE];
    const char *rest = text_rest(r->text);
    const int lines = rest == r->text ? 2 : 3;
    details_text(r, details);
    return lines + (fits_one_line(rest, details, INDENT) ? 0 : wrapped_print(details, INDENT + GAP, NULL));
}

static void source_print(const char *text, const char *details, int indent, FILE *out, bool color)
{
    char *visible = text_visible(text, strlen(text), (size_t)(WIDTH - indent));
    fprintf(out, "%s%s", visible, term_code(color, TERM_NAME));
    free(visible);
    if (fits_one_line(text, details, indent)) {
        fputs(*details && *text ? "  " : "", out);
        text_plain(details, out);
        fputc('\n', out);
    } else {
        fputc('\n', out);
        wrapped_print(details, indent + GAP, out);
    }
    fputs(term_code(color, TERM_PLAIN), out);
}

const char *why_relation_text(const struct why_row *r, size_t number, char out[WHY_TEXT])
{
    static const char *const verbs[WHY_ROLES] = {
        [WHY_GUARDED] = "led to", [WHY_SENT] = "sent to", [WHY_SAVED] = "saved for"};
    *out = '\0';
    if (r->role == WHY_TURNED_AWAY && r->parent && r->times > 1)
        snprintf(out, WHY_TEXT, " (held up %u, %" PRIu64 " times)", r->parent, r->times);
    else if (r->role == WHY_TURNED_AWAY && r->parent)
        snprintf(out, WHY_TEXT, " (held up %u)", r->parent);
    else if (r->role == WHY_TURNED_AWAY && r->times > 1)
        snprintf(out, WHY_TEXT, ", turned away %" PRIu64 " times, last at", r->times);
    else if (r->role == WHY_TURNED_AWAY)
        snprintf(out, WHY_TEXT, ", turned away at");
    else if (r->parent && (verbs[r->role] || r->parent + 1 != number))
        snprintf(out, WHY_TEXT, " (%s %u)", verbs[r->role] ?: "for", r->parent);
    else if (!r->parent && number > 1 && r->role != WHY_RAN)
        snprintf(out, WHY_TEXT, " (also)");
    return out;
}

static void row_print(const struct why_row *r, size_t number, FILE *out, bool color)
{
    char function[WHY_TEXT], relation[WHY_TEXT], details[DETAILS_SIZE];
    snprintf(details, sizeof details, "%s:%u, in %s", text_base_name(r->place.file), r->place.line,
             why_function_text(r->place.function, function));
    const size_t taken = INDENT + strlen(why_relation_text(r, number, relation)) + 1 + strlen(r->step);
    char *place = text_visible(details, strlen(details), taken + PLACE_LEAST < WIDTH ? WIDTH - taken : PLACE_LEAST);
    const int blanks = WIDTH - INDENT - (int)(text_columns(place) + strlen(relation) + strlen(r->step));
    fprintf(out, "%2zu %s%s%s%s", number, term_code(color, TERM_STRONG), place, term_code(color, TERM_PLAIN), relation);
    free(place);
    if (*r->step)
        fprintf(out, "%*s", blanks > 1 ? blanks : 1, "");
    text_plain(r->step, out);
    fputc('\n', out);
    const char *rest = text_rest(r->text);
    snprintf(details, sizeof details, "%.*s", rest > r->text ? (int)(rest - r->text - 1) : 0, r->text);
    wrapped_print(details, INDENT, out);
    if (*details_text(r, details) || *rest) {
        fprintf(out, "%*s", INDENT, "");
        source_print(rest, details, INDENT, out, color);
    }
}

/* Whether a listing enters a function at this row. */
static bool begins_function(const struct why_answer *a, size_t i)
{
    size_t before = i;
    while (before && a->row[before - 1].depth > a->row[i].depth)
        before--;
    const struct why_row *previous = before ? &a->row[before - 1] : NULL;
    return !previous || previous->depth < a->row[i].depth ||
           !text_is(previous->place.function, a->row[i].place.function);
}

static void listed_row_print(const struct why_answer *a, size_t i, FILE *out, bool color)
{
    const struct why_row *r = &a->row[i];
    const int indent = GAP * (int)(r->depth < DEPTH_MOST ? r->depth : DEPTH_MOST);
    char details[DETAILS_SIZE];
    if (begins_function(a, i)) {
        fprintf(out, "%*s%s", INDENT + 1 + indent, "", term_code(color, TERM_STRONG));
        text_plain(why_function_text(r->place.function, details), out);
        fputs(", ", out);
        text_plain(text_base_name(r->place.file), out);
        fprintf(out, "%s\n", term_code(color, TERM_PLAIN));
    }
    details_text(r, details);
    if (r->times > 1)
        text_appendf(details, sizeof details, "%s(%" PRIu64 " times)", *details ? " " : "", r->times);
    if (r->folded)
        text_appendf(details, sizeof details, "%s(+%u)", *details ? " " : "", r->folded);
    source_print(r->text, details, fprintf(out, "%-3zu %*s%4u| ", i + 1, indent, "", r->place.line), out, color);
}

const char *why_title_text(const struct why_answer *a, char out[WHY_TITLE])
{
    const char *end = a->view == WHY_TRAIL && a->rows ? " That depended on:" : "";
    const bool is_closed = *a->title && strchr(".:?!", a->title[strlen(a->title) - 1]);
    snprintf(out, WHY_TITLE, "%s%s%s", a->title, is_closed ? "" : ".", end);
    return out;
}

void why_answer_print(const struct why_answer *a, FILE *out, bool color)
{
    char title[WHY_TITLE];
    if (*a->history.field)
        why_history_print(&a->history, out, color);
    wrapped_print(why_title_text(a, title), 0, out);
    for (size_t i = 0; i < a->rows; i++) {
        if (a->view == WHY_LISTING)
            listed_row_print(a, i, out, color);
        else
            row_print(&a->row[i], i + 1, out, color);
    }
    for (size_t i = 0; i < a->notes; i++)
        wrapped_print(a->note[i], 0, out);
}
