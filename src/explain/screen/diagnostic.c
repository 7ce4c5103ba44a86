#include "screen/diagnostic.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "account/java_pause.h"
#include "util/text.h"
#include "verdict/verdict.h"

void diagnostic_title(struct diagnostic *d, enum claim_evidence evidence, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(d->title, sizeof d->title, format, arguments);
    va_end(arguments);
    d->evidence = evidence;
}

/* A runner prints the base name of a file, and debug information has its path. */
static bool is_same_file(const struct replay_frame *a, const struct replay_frame *b)
{
    return text_ends_path(a->file, b->file) || text_ends_path(b->file, a->file);
}

const struct excerpt_line *diagnostic_line(const struct diagnostic *d, const struct replay_frame *place)
{
    for (size_t i = 0; d && i < d->places; i++) {
        for (size_t k = 0; k < d->place[i].lines; k++) {
            if (d->place[i].line[k].number == place->line && is_same_file(&d->place[i].frame, place))
                return &d->place[i].line[k];
        }
    }
    return NULL;
}

/* The file already says which package, or which outer class of Java, a function is in. */
static void function_name(const struct replay_frame *frame, char *out, size_t size)
{
    const struct function_name name = verdict_function_name(frame);
    const char *dot = text_ends(frame->file, ".go") ? strchr(name.text, '.') : NULL;
    const bool has_package = dot && *name.text != '(';
    const char *shown = has_package ? dot + 1 : java_short_name(name.text, frame->file);
    const char *inner = shown + strcspn(shown, "$.");
    const bool is_nested = text_ends(frame->file, ".java") && *inner == '$' && isupper((unsigned char)inner[1]);
    text_copy(is_nested ? inner + 1 : shown, out, size);
}

struct diagnostic_place *diagnostic_place(struct diagnostic *d, const struct replay_frame *frame,
                                          const struct excerpt *excerpt, const char *format, ...)
{
    struct diagnostic_place *p = d->place;
    while (p < d->place + d->places && (p->frame.line != frame->line || !is_same_file(&p->frame, frame)))
        p++;
    if (!frame->line || p == d->place + DIAGNOSTIC_PLACES)
        return NULL;
    if (p == d->place + d->places) {
        d->place[d->places++] = (struct diagnostic_place){.frame = *frame};
        text_copy(text_base_name(frame->file), p->name, sizeof p->name);
        function_name(frame, p->function, sizeof p->function);
    }
    if (excerpt && !p->lines) {
        memcpy(p->line, excerpt->line, sizeof p->line);
        p->lines = excerpt->lines;
    }

    char label[DIAGNOSTIC_TEXT];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(label, sizeof label, format, arguments);
    va_end(arguments);
    p->only_names_callers &= !*label;
    text_appendf(p->label, sizeof p->label, "%s%s", *p->label && *label ? "; " : "", label);
    return p;
}

static bool is_shown_elsewhere(const struct diagnostic *d, const struct diagnostic_place *p, unsigned number)
{
    for (const struct diagnostic_place *other = d->place; other < d->place + d->places; other++) {
        for (size_t i = 0; other != p && i < other->lines; i++) {
            const bool stays_there = other < p || other->frame.line == number;
            if (other->line[i].number == number && stays_there && is_same_file(&other->frame, &p->frame))
                return true;
        }
    }
    return false;
}

void diagnostic_drop_repeats(struct diagnostic *d)
{
    for (struct diagnostic_place *p = d->place; p < d->place + d->places; p++) {
        size_t kept = 0;
        for (size_t i = 0; i < p->lines; i++) {
            if (p->line[i].number == p->frame.line || !is_shown_elsewhere(d, p, p->line[i].number))
                p->line[kept++] = p->line[i];
        }
        p->lines = kept;
    }
}

void diagnostic_note(struct diagnostic *d, enum diagnostic_note_kind kind, const char *format, ...)
{
    char text[DIAGNOSTIC_TEXT];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (size_t i = 0; i < d->notes; i++) {
        if (d->note[i].kind == kind && text_is(d->note[i].text, text))
            return;
    }

    if (d->notes == DIAGNOSTIC_NOTES && d->note[d->notes - 1].kind <= kind)
        return;
    if (d->notes == DIAGNOSTIC_NOTES)
        d->notes--;

    struct diagnostic_note *note = &d->note[d->notes++];
    for (; note > d->note && note[-1].kind > kind; note--)
        note[0] = note[-1];
    note->kind = kind;
    text_copy(text, note->text, sizeof note->text);
}

struct diagnostic_fact *diagnostic_fact(struct diagnostic *d, enum diagnostic_fact_kind kind, enum diagnostic_need need,
                                        const char *name, const char *format, ...)
{
    assert(d->facts < DIAGNOSTIC_FACTS);
    struct diagnostic_fact *f = &d->fact[d->facts++];
    for (; f > d->fact && f[-1].kind > kind; f--)
        f[0] = f[-1];
    *f = (struct diagnostic_fact){.kind = kind, .need = need, .count = 1};
    text_copy(name, f->name, sizeof f->name);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(f->text, sizeof f->text, format, arguments);
    va_end(arguments);
    return f;
}

/* A wrapper may make the call, so the line of its caller is given too. */
void diagnostic_fact_place(struct diagnostic_fact *f, const struct replay_frame *frame, size_t frames)
{
    for (size_t i = 0; i < frames; i++) {
        char function[sizeof frame->function];
        const char *file = text_base_name(frame[i].file);
        const size_t used = strlen(f->place), room = sizeof f->place - used;
        function_name(&frame[i], function, sizeof function);
        if (*function != '<' &&
            !text_starts(function, "operator")) /* The arguments of a template would fill the row. */
            function[strcspn(function, "<")] = '\0';
        if (!*function && !frame[i].line)
            snprintf(function, sizeof function, "%.100s+0x%" PRIx64, frame[i].object, frame[i].offset);
        if (i == 0 && frame->line)
            snprintf(f->place, room, "%s:%u%s%s", file, frame->line, *function ? ", in " : "", function);
        else if (i == 1 && frame[i].line)
            snprintf(f->place + used, room, ", from %s (%s:%u)", function, file, frame[i].line);
        else
            snprintf(f->place + used, room, "%s %s", i ? ", from" : "in", function);
    }
}

void diagnostic_command(struct diagnostic *d, const char *label, const char *format, ...)
{
    assert(d->commands < DIAGNOSTIC_COMMANDS);
    struct diagnostic_command *command = &d->command[d->commands++];
    text_copy(label, command->label, sizeof command->label);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(command->text, sizeof command->text, format, arguments);
    va_end(arguments);
}

size_t diagnostic_fact_count(const struct diagnostic *d, enum diagnostic_fact_kind kind)
{
    size_t count = 0;
    for (size_t i = 0; i < d->facts; i++)
        count += d->fact[i].kind == kind;
    return count;
}

static void place_json(const struct diagnostic_place *p, struct json_writer *j)
{
    jw_object(j);
    jw_put_text(j, "function", p->frame.function);
    jw_put_string(j, "file", p->frame.file);
    jw_put_uint(j, "line", p->frame.line);
    jw_put_text(j, "label", p->label);
    jw_end(j);
}

static void fact_json(const struct diagnostic_fact *f, struct json_writer *j)
{
    static const char *const kinds[FACT_KINDS] = {"state", "step", "line", "progress", "wait", "write", "operation"};
    jw_object(j);
    jw_put_string(j, "kind", kinds[f->kind]);
    jw_put_string(j, "name", f->name);
    jw_put_string(j, "text", f->text);
    jw_put_uint(j, "count", f->count);
    jw_put_text(j, "mark", f->mark);
    if (*f->place)
        jw_put_string(j, "place", f->place);
    jw_end(j);
}

void diagnostic_json(const struct diagnostic *d, struct json_writer *j)
{
    static const char *const kinds[NOTE_KINDS] = {
        [NOTE_HARM] = "harm",    [NOTE_UNSEEN] = "detail",     [NOTE_PROOF] = "evidence", [NOTE_EVIDENCE] = "evidence",
        [NOTE_RULE] = "rule",    [NOTE_POSSIBLE] = "possible", [NOTE_HELP] = "help",      [NOTE_ENDED] = "detail",
        [NOTE_ASIDE] = "detail", [NOTE_DETAIL] = "detail",     [NOTE_NEXT] = "help",
    };
    jw_put_object(j, "diagnostic");
    jw_put_string(j, "level", diagnostic_level(d));
    jw_put_string(j, "class", d->class ? raft_classes[d->class].id : NULL);
    jw_put_string(j, "title", d->title);
    jw_put_string(j, "evidence", d->evidence == CLAIM_POSSIBLE ? NULL : claim_evidence_id(d->evidence));
    jw_put_array(j, "places");
    for (size_t i = 0; i < d->places; i++)
        place_json(&d->place[i], j);
    jw_end(j);

    jw_put_array(j, "notes");
    for (const struct diagnostic_note *note = d->note; note < d->note + d->notes; note++) {
        jw_object(j);
        jw_put_string(j, "kind", kinds[note->kind]);
        jw_put_string(j, "text", note->text);
        jw_end(j);
    }
    jw_end(j);

    if (*d->since && diagnostic_fact_count(d, FACT_PROGRESS) + diagnostic_fact_count(d, FACT_WAIT))
        jw_put_string(j, "since", d->since);
    if (d->facts) {
        jw_put_array(j, "facts");
        for (size_t i = 0; i < d->facts; i++)
            fact_json(&d->fact[i], j);
        jw_end(j);
    }

    jw_put_array(j, "commands");
    for (const struct diagnostic_command *command = d->command; command < d->command + d->commands; command++) {
        jw_object(j);
        jw_put_string(j, "label", command->label);
        jw_put_string(j, "command", command->text);
        jw_end(j);
    }
    jw_end(j);
    jw_end(j);
}
