#include "graph/namer_text.h"

#include "syntax/scan.h"
#include "util/text.h"
#include "values/expr.h"

static bool is_letter(char c)
{
    return text_is_in_word(c) || c & 0x80;
}

static bool is_one_of(char c, const char *set)
{
    return c && strchr(set, c);
}

/* The copy begins with two blanks, so that a reader can look back. */
void spelling_prepare(const char *text, char out[LINE_SIZE])
{
    snprintf(out, LINE_SIZE, "  %s", text);
    for (char *at = out; *at;) {
        const struct syntax_token t = syntax_token_at(SYNTAX_COMMON, at);
        if (t.kind == SYNTAX_QUOTED)
            memset(at, '"', t.length);
        at += t.length;
    }
}

bool spelling_copy(struct spelling s, char out[NAME_SIZE])
{
    return s.start != s.end && snprintf(out, NAME_SIZE, "%.*s", (int)(s.end - s.start), s.start) < (int)NAME_SIZE &&
           !strchr(out, '"');
}

static bool spelling_is(struct spelling s, const char *text, size_t length)
{
    return (size_t)(s.end - s.start) == length && !strncmp(s.start, text, length);
}

/* The end of the brackets that open here, or else of this character. */
static const char *group_end(const char *at)
{
    int depth = 0;
    do
        depth += is_one_of(*at, "([") - is_one_of(*at, ")]");
    while (*++at && depth > 0);
    return at;
}

static const char *group_start(const char *line, const char *end)
{
    int depth = 0;
    do
        depth += is_one_of(end[-1], ")]") - is_one_of(end[-1], "([");
    while (--end > line + 2 && depth > 0);
    return end;
}

static const char *operand_start(const char *line, const char *at)
{
    for (;;) {
        if (text_starts(at - 2, "->") || text_starts(at - 2, "::"))
            at -= 2;
        else if (is_letter(at[-1]) || (at[-1] == '.' && at[-2] != '.'))
            at--;
        else if (is_one_of(at[-1], ")]?") && !is_letter(*at))
            at = group_start(line, at);
        else
            return at;
    }
}

bool spelling_is_operand(struct spelling s)
{
    return s.start != s.end && is_letter(*s.start) && operand_start(s.start - 2, s.end) == s.start;
}

static const char *word_next(const char *from, const char *word, size_t length)
{
    for (const char *at = from + 1; *at && length; at++) {
        if (strncmp(at, word, length) != 0 || is_letter(at[-1]) || is_letter(at[length]))
            continue;
        const bool is_key = text_starts(at + length, ": ") && is_one_of(at[-1 - (at[-1] == ' ')], " {,");
        if (!is_key)
            return at;
    }
    return NULL;
}

bool spelling_has_word(const char *line, const char *word)
{
    return word_next(line, word, strcspn(word, "[")) != NULL;
}

unsigned spelling_count(const char *line, const char *operand)
{
    unsigned count = 0;
    for (const char *at = line; (at = word_next(at, operand, strlen(operand)));)
        count += operand_start(line, at) == at;
    return count;
}

const char *path_last_name(const char *path)
{
    const char *dot = strrchr(path, '.');
    return dot ? dot + 1 : path;
}

/* How many names at the ends of both agree. */
static unsigned agreement(const char *line, struct spelling s, const char *path, bool *is_exact)
{
    const char *p = path + strlen(path);
    unsigned names = 0;
    while (s.end > s.start && p > path && (s.end[-1] == p[-1] || (s.end[-1] == '>' && p[-1] == '.'))) {
        names += p[-1] == '.';
        s.end = s.end[-1] == '>' ? s.end - 2 : group_start(line, s.end);
        p -= p[-1] == ']' ? 2 : 1;
    }
    const bool is_member = p == path + strlen("this.") && text_starts(path, "this.");
    *is_exact = s.end == s.start && is_letter(*path) && (p == path || is_member);
    return names + *is_exact;
}

struct spelling spelling_of_path(const char *line, const char *path, bool *is_exact)
{
    const char *name = path_last_name(path);
    const size_t length = strcspn(name, "[");
    struct spelling best = {0};
    unsigned most = 0;
    bool is_unique = false;
    for (const char *at = line; (at = word_next(at, name, length));) {
        struct spelling s = {operand_start(line, at), at + length};
        for (const char *index = name + length; *index && *s.end == '['; index += 2)
            s.end = group_end(s.end);
        bool is_whole = false;
        const unsigned names = *s.end == '(' ? 0 : agreement(line, s, path, &is_whole);
        if (names > most) {
            best = s;
            most = names;
            is_unique = true;
            *is_exact = is_whole;
        } else if (names && names == most) {
            is_unique &= spelling_is(s, best.start, (size_t)(best.end - best.start));
        }
    }
    return is_unique && is_letter(*best.start) ? best : (struct spelling){0};
}

struct spelling spelling_of_call(const char *line, const char *function)
{
    const size_t length = strlen(function);
    struct spelling found = {0};
    for (const char *at = line; (at = word_next(at, function, length));) {
        if (at[length] != '(')
            continue;
        const struct spelling s = {operand_start(line, at), group_end(at + length)};
        if (found.start && !spelling_is(found, s.start, (size_t)(s.end - s.start)))
            return (struct spelling){0};
        found = s;
    }
    return found;
}

/* The length of "=", ":=", "+=" or "++"; 0 if no assignment begins here. */
static size_t assignment_length(const char *at)
{
    const size_t sign = text_starts(at, "<<=") || text_starts(at, ">>=") ? 2 : strspn(at, ":+-*/%&|^");
    if (text_starts(at, "++") || text_starts(at, "--"))
        return 2;
    return at[sign] == '=' && !is_one_of(at[sign + 1], "=>") && !is_one_of(at[-1], "=!<>") ? sign + 1 : 0;
}

bool spelling_is_assigned(const char *line, const char *operand)
{
    const size_t length = strlen(operand);
    for (const char *at = line; (at = word_next(at, operand, length));) {
        const char *rest = at + length;
        while (expr_word(&rest, ","))
            rest += strcspn(rest, " ,)");
        rest += *rest == ')';
        const bool is_counted = text_starts(at - 2, "++") || text_starts(at - 2, "--");
        if (operand_start(line, at) == at && (is_counted || assignment_length(rest + strspn(rest, " "))))
            return true;
    }
    return false;
}

static struct spelling trimmed(const char *start, const char *end)
{
    static const char *const words[] = {"}", "else", "if", "for", "case", "return", "var", NULL};
    for (const char *const *word = words; *word; word++)
        expr_word(&start, *word);
    start += strspn(start, " ");
    while (end > start && end[-1] == ' ')
        end--;
    return start < end ? (struct spelling){start, end} : (struct spelling){0};
}

unsigned spelling_of_assignment(const char *line, unsigned number, struct spelling *target, struct spelling *source)
{
    unsigned count = 0;
    for (const char *start = line + 2, *at = start; *at && *at != ';'; at = group_end(at)) {
        const size_t sign = assignment_length(at);
        if ((sign || *at == ',') && count++ == number)
            *target = trimmed(start, at);
        start = *at == ',' ? at + 1 : start;
        if (sign) {
            *source = trimmed(is_one_of(*at, ":=") ? at + sign : start, at + strcspn(at, ";"));
            return number < count && target->start && source->start ? count : 0;
        }
    }
    return 0;
}

static bool ends_side(const char *at)
{
    return !*at || is_one_of(*at, ",;{:=") || text_starts(at, "&&") || text_starts(at, "||");
}

struct spelling spelling_of_opposite(const char *line, const char *side)
{
    static const char *const signs[] = {" == ", " != ", " < ", " <= ", " > ", " >= ", NULL};
    struct spelling found = {0};
    unsigned count = 0;
    for (const char *at = line + 2; *at; at++) {
        if (!text_starts_any(at, signs))
            continue;
        const char *start = at, *end = at + 3;
        while (start > line + 2 && start[-1] != '(' && !ends_side(start - 1) &&
               !(start[-1] == start[-2] && ends_side(start - 2)))
            start = group_start(line, start);
        while (*end != ')' && !ends_side(end))
            end = group_end(end);
        const struct spelling left = trimmed(start, at), right = trimmed(at + 3, end);
        const bool is_left = side && spelling_is(left, side, strlen(side));
        if (!side || is_left || spelling_is(right, side, strlen(side))) {
            found = is_left ? right : left;
            count++;
        }
    }
    return count == 1 ? found : (struct spelling){0};
}

const char *function_own_name(const char *function, char out[NAME_SIZE])
{
    static const char *const clones[] = {".isra.", ".constprop.", ".part.", ".cold", ".llvm.", NULL};
    int depth = 0;
    *out = '\0';
    for (const char *at = function; *at && !text_starts_any(at, clones); at++) {
        const bool begins = at == function || is_one_of(at[-1], ".:{");
        if (!depth && begins && expr_name_length(at))
            snprintf(out, NAME_SIZE, "%.*s", (int)expr_name_length(at), at);
        depth += is_one_of(*at, "<[(") - (depth && is_one_of(*at, ">])"));
    }
    return out;
}
