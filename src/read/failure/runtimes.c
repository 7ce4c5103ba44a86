/* Some runtimes report an uncaught exception in a form that a row of the grammar cannot take apart. */
#include "failure/internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "results/results.h"
#include "util/text.h"

bool runtimes_use_new_words(struct said *w)
{
    w->words.has_changed = true;
    return !w->words.is_old;
}

/* ---- C++ ---- */

/* libstdc++ prints the type and what() in two lines. libc++ prints "type: what", and both get that form. */
void runtimes_add_what(struct voice *v, const struct match *what)
{
    struct match type;
    if (!v->open || !match_line("%A instance of '{%A}'", v->open->item.message, &type))
        return;

    char text[LINES_LONGEST];
    snprintf(text, sizeof text, "%.*s: %.*s", (int)type.message.length, type.message.at, (int)what->message.length,
             what->message.at);
    found_message(v->open, text, strlen(text));
}

/* ---- Erlang ---- */

/* The end of the term that begins at `p`. The runtime cuts long terms, so that may be the end of the text. */
static const char *term_end(const char *p)
{
    unsigned depth = 0;
    char quote = '\0';
    for (; *p; p++) {
        if (quote && *p == '\\' && p[1])
            p++;
        else if (quote)
            quote = *p == quote ? '\0' : quote;
        else if (*p == '"' || *p == '\'')
            quote = *p;
        else if (*p == '{' || *p == '[')
            depth++;
        else if (!depth && strchr(",}]", *p))
            break;
        else if (*p == '}' || *p == ']')
            depth--;
    }
    return p;
}

/* The term after the one at `p`, in the same tuple or list; "" if there is none. */
static const char *term_next(const char *p)
{
    const char *end = term_end(p);
    return *end == ',' ? end + 1 : "";
}

struct erlang_frame {
    struct failure_place place;
    bool has_arguments; /* This call itself has failed. Other frames have only their arity. */
};

/* {Module,Function,ArityOrArguments,[{file,"log.erl"},{line,12}]} */
static bool erlang_frame_read(struct erlang_frame *out, const char *p)
{
    if (*p != '{')
        return false;
    const char *module = p + 1;
    const char *function = term_next(module);
    const char *arity = term_next(function);
    const char *location = term_next(arity);
    if (*location != '[' || strchr("{[", *module) || strchr("{[", *function))
        return false;

    *out = (struct erlang_frame){.has_arguments = *arity == '['};
    snprintf(out->place.function, sizeof out->place.function, "%.*s:%.*s", (int)(term_end(module) - module), module,
             (int)(term_end(function) - function), function);
    sscanf(location, "[{file,\"%255[^\"]\"},{line,%u}", out->place.file, &out->place.line);
    return true;
}

/* The evaluator and the boot process are in every stack of a command line. */
static bool is_of_erlang_start(const char *function)
{
    return text_starts(function, "erl_eval:") || text_starts(function, "init:") || text_starts(function, "escript:");
}

/* The call that failed may be a library's, so the place is its caller, unless a tail call has removed that frame. */
static void erlang_stack_read(struct failure_item *item, const char *stack, char *failed_call, size_t size)
{
    struct erlang_frame frame;
    for (const char *p = stack + 1; erlang_frame_read(&frame, p); p = term_next(p)) {
        if (is_of_erlang_start(frame.place.function))
            continue;
        if (frame.has_arguments)
            snprintf(failed_call, size, " in %s", frame.place.function);
        text_copy(frame.place.function, item->function, sizeof item->function);
        text_copy(frame.place.file, item->file, sizeof item->file);
        item->line = frame.place.line;
        if (!frame.has_arguments)
            return;
    }
}

/* An error is {Reason,Stack}, possibly inside a supervisor's reason. The stack holds lines and arguments, which differ
 * between two runs of one crash. So the message is the term without it. */
void runtimes_read_erlang(struct said_failure *f, const struct match *m)
{
    char term[LINES_LONGEST];
    found_text(term, sizeof term, m->message.at, m->message.length);
    struct erlang_frame frame;
    char *stack = strstr(term, ",[{");
    while (stack && !erlang_frame_read(&frame, stack + 2))
        stack = strstr(stack + 1, ",[{");

    char failed_call[sizeof frame.place.function + 8] = "";
    const char *rest = "";
    if (stack) {
        erlang_stack_read(&f->item, stack + 1, failed_call, sizeof failed_call);
        rest = term_end(stack + 1);
    } else if (text_ends(term, ",")) { /* The logger continues a long term in the next line. */
        stack = term + strlen(term) - 1;
    }

    const bool is_pair = stack && *term == '{' && term_end(term + 1) == stack;
    if (stack)
        *stack = '\0';
    char text[sizeof term + sizeof failed_call];
    snprintf(text, sizeof text, "%s%s%s", term + is_pair, is_pair ? "" : rest, failed_call);
    found_message(f, text, strlen(text));
}

/* ---- Python ---- */

/* Python adds a hint such as "Did you mean: 'term'?" to these messages. The hint depends on the versions of Python and
 * of the test runner, and a fingerprint must not. */
void runtimes_drop_hint(struct said *w, char *message)
{
    static const char *const patterns[] = {
        "{AttributeError: %A has no attribute '%W'}. %A",
        "{NameError: name '%W' is not defined}. %A",
        "{ModuleNotFoundError: No module named '%W'}. %A",
        "{ImportError: cannot import name '%W' from '%W' (%A)}. %A",
        "{TypeError: %W() got an unexpected keyword argument '%W'}. %A",
    };
    struct match m;
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        if (match_line(patterns[i], message, &m) && runtimes_use_new_words(w)) {
            assert(m.message.at == message);
            message[m.message.length] = '\0';
        }
    }
}

/* Before version 9, pytest named only the test if one of its subtests failed. */
void runtimes_drop_subtest(struct said *w, struct match_text *heading)
{
    const size_t length = results_without_subtest(*heading);
    if (length < heading->length && runtimes_use_new_words(w))
        heading->length = length;
}

/* ---- Node.js ---- */

static bool is_caret_line(const char *line)
{
    const char *carets = text_unindented(line);
    return *carets && !carets[strspn(carets, "^")];
}

/* Node.js prints "file:line", that line of the source, a line of carets, and then whatever was thrown. The grammar
 * knows only values that are named like an error. */
void runtimes_see_node(struct said *w, struct voice *v, const char *line)
{
    struct node_report *r = &v->node_report;
    struct match m;
    if (r->has_carets && *line) {
        r->has_carets = false;
        const bool is_known = v->open && !v->told;
        if (is_known || !runtimes_use_new_words(w))
            return;
        m = (struct match){.message = {line, strlen(line)}, .file = {r->file, strlen(r->file)}, .line = r->line};
        struct said_failure *f = found_begin(w, v, FAILURE_EXCEPTION, WEIGHT_THROWN, &m);
        if (f)
            f->is_near = true; /* A frame also has the function. */
        if (text_ends(line, "{"))
            v->state[w->from.output] = IN_NODE_VALUE;
    } else if (r->line && v->lines == r->at + 2 && is_caret_line(line)) {
        r->has_carets = true;
    } else if (strstr(line, "s:") && match_line("%P:%L", line, &m) && !memchr(line, ' ', m.file.length)) {
        assert(m.file.at == line);
        found_text(r->file, sizeof r->file, m.file.at, m.file.length);
        r->line = m.line;
        r->at = v->lines;
    }
}
