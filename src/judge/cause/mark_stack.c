#include "cause/mark_stack.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "drd/drd.h"
#include "util/alloc.h"
#include "util/text.h"

#define TEXT_FIELD 4

/* "com.example.Foo.bar(Foo.java:12)" becomes Foo.bar in com/example/Foo.java. */
static bool frame_parse(char *text, struct replay_frame *out)
{
    char *place = strchr(text, '(');
    char *colon = place ? strrchr(place, ':') : NULL;
    const char *method = colon ? memrchr(text, '.', (size_t)(place - text)) : NULL;
    const long line = method ? strtol(colon + 1, NULL, 10) : 0;
    if (line <= 0 || line > INT32_MAX)
        return false;

    *place++ = '\0';
    *colon = '\0';
    const char *dot = memrchr(text, '.', (size_t)(method - text));
    const char *class = dot ? dot + 1 : text;
    *out = (struct replay_frame){.line = (unsigned)line, .object = "java"};
    text_copy(class, out->function, sizeof out->function);
    for (char *at = text; at < class; at++)
        *at = *at == '.' ? '/' : *at;
    return snprintf(out->file, sizeof out->file, "%.*s%s", (int)(class - text), text, place) < (int)sizeof out->file;
}

/* Returns NULL if the event is not a group's mark with a text. */
static char *group_text_read(struct store *s, uint32_t process, uint64_t sequence)
{
    struct trace_event event;
    struct stream *stream = stream_open(s, process, NULL);
    const bool is_read = stream && stream_seek(stream, sequence, NULL) > 0 && stream_next(stream, &event, NULL) > 0;
    const bool is_group = is_read && event.code == TRACE_MARK && event.field[0] == DRD_MARK_GROUP;
    const struct trace_bytes *bytes = &event.field_bytes[TEXT_FIELD];
    char *text = is_group && bytes->data ? xstrndup((const char *)bytes->data, bytes->length) : NULL;
    stream_close(stream);
    return text;
}

size_t mark_stack_read(struct store *s, uint32_t process, uint64_t sequence, struct replay_frame *out, size_t most)
{
    size_t count = 0;
    char *text = sequence ? group_text_read(s, process, sequence - 1) : NULL;
    for (char *rest = text; rest && count < most;)
        count += frame_parse(strsep(&rest, "\n"), &out[count]);
    free(text);
    return count;
}
