#include "cause/mark_stack.h"

#include <stdlib.h>

#include "cause/stack_text.h"
#include "drd/drd.h"
#include "util/alloc.h"

#define TEXT_FIELD 4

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
    char *text = sequence ? group_text_read(s, process, sequence - 1) : NULL;
    const size_t count = text ? stack_text_read(text, out, most) : 0;
    free(text);
    return count;
}
