#include "explain/diagnostic.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "util/text.h"

void diagnostic_title(struct diagnostic *d, enum claim_evidence evidence, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(d->title, sizeof d->title, format, arguments);
    va_end(arguments);
    d->evidence = evidence;
}

/* A runner prints the base name of a file, and debug information has its path. */
static bool is_same_line(const struct replay_frame *a, const struct replay_frame *b)
{
    return a->line == b->line && (text_ends_path(a->file, b->file) || text_ends_path(b->file, a->file));
}

void diagnostic_place(struct diagnostic *d, const struct replay_frame *frame, const struct excerpt *excerpt,
                      const char *format, ...)
{
    struct diagnostic_place *p = d->place;
    while (p < d->place + d->places && !is_same_line(&p->frame, frame))
        p++;
    if (!frame->line || p == d->place + DIAGNOSTIC_PLACES)
        return;
    if (p == d->place + d->places)
        d->place[d->places++] = (struct diagnostic_place){.frame = *frame};
    if (!p->excerpt || !p->excerpt->lines)
        p->excerpt = excerpt;

    char label[DIAGNOSTIC_TEXT];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(label, sizeof label, format, arguments);
    va_end(arguments);
    const size_t used = strlen(p->label);
    snprintf(p->label + used, sizeof p->label - used, "%s%s", used && *label ? "; " : "", label);
}

void diagnostic_note(struct diagnostic *d, enum diagnostic_note_kind kind, const char *format, ...)
{
    if (d->notes == DIAGNOSTIC_NOTES)
        return;

    struct diagnostic_note *note = &d->note[d->notes++];
    note->kind = kind;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(note->text, sizeof note->text, format, arguments);
    va_end(arguments);
}
