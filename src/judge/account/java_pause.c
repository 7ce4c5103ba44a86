#include "account/java_pause.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "account/holds.h"
#include "program/owner.h"
#include "trace/java.h"
#include "util/alloc.h"
#include "util/text.h"

#define PACKAGE_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789_"

unsigned java_place_call(const char *place)
{
    const char *plus = java_is_place(place) ? strchr(strrchr(place, ':'), '+') : NULL;
    return plus ? (unsigned)strtoul(plus + 1, NULL, 10) : 0;
}

const char *java_short_name(const char *name, const char *file)
{
    char place[SCHEDULE_PLACE];
    snprintf(place, sizeof place, "%.90s:", text_base_name(file));
    const char *rest = name;
    while (islower((unsigned char)*rest) && rest[strspn(rest, PACKAGE_LETTERS)] == '.')
        rest += strspn(rest, PACKAGE_LETTERS) + 1;
    return java_is_place(place) && isupper((unsigned char)*rest) ? rest : name;
}

/* "Foo.java:12", and whatever follows. The frame stays empty if the text has no line. */
static struct diagnosis_frame place_parse(const char *text)
{
    struct diagnosis_frame f = {0};
    const char *colon = strrchr(text, ':');
    const long line = colon ? strtol(colon + 1, NULL, 10) : 0;
    if (line <= 0 || line > INT32_MAX)
        return f;
    f.line = (unsigned)line;
    snprintf(f.file, sizeof f.file, "%.*s", (int)(colon - text), text);
    return f;
}

/* "com.example.Foo.bar(Foo.java:12)" becomes Foo.bar in com/example/Foo.java. */
static struct diagnosis_frame frame_parse(char *text)
{
    char *place = strchr(text, '(');
    if (!place)
        return (struct diagnosis_frame){0};
    *place++ = '\0';

    struct diagnosis_frame f = place_parse(place);
    f.is_dependency = owner_is_library(program_owner(NULL, "", text)) || text_starts(text, "Drd");
    const char *method = strrchr(text, '.');
    const char *dot = method ? memrchr(text, '.', (size_t)(method - text)) : NULL;
    const char *class = dot ? dot + 1 : text;
    text_copy(class, f.function, sizeof f.function);
    for (char *at = text; at < class; at++)
        if (*at == '.')
            *at = '/';
    if (snprintf(f.path, sizeof f.path, "%.*s%s", (int)(class - text), text, f.file) >= (int)sizeof f.path)
        *f.path = '\0';
    return f;
}

/* Another thread may run a lambda that is written on the test's line. */
static bool is_tests_frame(const struct diagnosis_frame *f, const struct diagnosis_frame *test)
{
    return f->line && diagnosis_is_same_line(f, test) && !strstr(f->function, "lambda$");
}

static void stack_parse(struct diagnosis_delay *d, char *rest)
{
    struct diagnosis_stack *s = &d->stack;
    text_copy(strsep(&rest, "\n"), d->thread, sizeof d->thread);
    d->test_from = place_parse(rest ? strsep(&rest, "\n") : "");
    if (text_is(d->thread, "main"))
        s->test = d->test_from;
    while (rest) {
        struct diagnosis_frame f = frame_parse(strsep(&rest, "\n"));
        if (is_tests_frame(&f, &d->test_from))
            s->test = f;
        f.is_dependency &= s->frames > 0; /* Only the project's lines have places. */
        if (f.line && !f.is_dependency && s->frames < DIAGNOSIS_FRAMES)
            s->frame[s->frames++] = f;
    }
}

static void common_keep(struct diagnosis_delay *d, const struct diagnosis_delay *other)
{
    struct diagnosis_stack *s = &d->stack;
    size_t same = 1;
    while (same < s->frames && same < other->stack.frames &&
           diagnosis_is_same_line(&s->frame[same], &other->stack.frame[same]))
        same++;
    s->frames = same;
    if (!text_is(d->thread, other->thread))
        *d->thread = '\0';
    if (!other->stack.test.line)
        s->test = (struct diagnosis_frame){0};
    if (!diagnosis_is_same_line(&d->test_from, &other->test_from))
        d->test_from = (struct diagnosis_frame){0};
}

void java_pause_add(struct diagnosis_delay *d, const char *stack)
{
    struct diagnosis_delay *one = xcalloc(1, sizeof *one);
    char *text = xstrdup(stack);
    stack_parse(one, text);
    free(text);

    const struct diagnosis_frame own = place_parse(d->place);
    if (!one->stack.frames || !diagnosis_is_same_line(one->stack.frame, &own)) {
        one->stack.frame[0] = own;
        one->stack.frames = 1;
    }
    if (d->sleeps++) {
        common_keep(d, one);
    } else {
        d->stack = one->stack;
        d->test_from = one->test_from;
        text_copy(one->thread, d->thread, sizeof d->thread);
    }
    free(one);
}

static char *stack_read(struct stream *stream, uint64_t sequence)
{
    struct trace_event event;
    const bool is_read = stream && stream_seek(stream, sequence, NULL) >= 0 && stream_next(stream, &event, NULL) > 0;
    if (!is_read || event.code != TRACE_HOLD || !event.field_bytes[JAVA_STACK_FIELD].data)
        return xstrdup("");
    const struct trace_bytes *stack = &event.field_bytes[JAVA_STACK_FIELD];
    return xstrndup((const char *)stack->data, stack->length);
}

void java_pause_read(struct diagnosis_delay *d, uint32_t last_visit, struct store *run)
{
    size_t count = 0;
    struct run_hold *hold = holds_read(run, &count);
    struct stream *stream = NULL;
    for (const struct run_hold *h = hold; h < hold + count; h++) {
        if (h->kind != HOLD_SLEEP || !text_is(h->place, d->place) || h->hold.visit < d->visit ||
            h->hold.visit > last_visit)
            continue;
        if (!stream || h->hold.process != d->process) {
            stream_close(stream);
            d->process = h->hold.process;
            stream = stream_open(run, d->process, NULL);
        }

        /* Once only the line is left, no further stack can change the result. */
        const bool is_settled = d->stack.frames == 1 && !*d->thread && !d->stack.test.line && !d->test_from.line;
        char *stack = is_settled ? xstrdup("") : stack_read(stream, h->event);
        java_pause_add(d, stack);
        free(stack);
    }
    stream_close(stream);
    free(hold);
}
