#include "failure/printed.h"

#include <string.h>
#include <sys/socket.h>

#include "trace/copied.h"
#include "trace/numbers.h"

/* Nobody saw what went to /dev/null or into a network socket. A Unix socket may lead to a log daemon. */
static bool is_hidden(const struct open_file *file)
{
    if (file && file->kind == OPEN_SOCKET)
        return file->call >= 0 && file->family != AF_UNIX;
    return file && !strcmp(file->path, "/dev/null");
}

int printed_text(const struct descriptors *descriptors, const struct trace_event *event, struct trace_bytes *text)
{
    if (event->call != SYS_write && event->call != SYS_writev)
        return copied_output(event, text);
    if (!event->input[1].data || (event->complete && event->result < 0))
        return 0;

    const struct descriptors_user user = descriptors_user(event);
    const int output = descriptors_output(descriptors, user, event->argument[0]);
    if (!output || is_hidden(descriptors_get(descriptors, user, event->argument[0])))
        return 0;

    *text = event->input[1];
    if (event->complete && (uint64_t)event->result < text->length)
        text->length = (size_t)event->result;
    return output;
}
