/* The part of a failed command's output that has its reason. */
#include "workload/service/service.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"

#define END_BYTES 80 /* from each end */
#define GAP " ... "

/* Runtimes indent the frames of a stack trace. */
static char *frames_drop(const char *text)
{
    char *kept = xcalloc(strlen(text) + 1, 1);
    char *end = kept;
    while (*text) {
        size_t length = strcspn(text, "\n");
        length += text[length] == '\n';
        if (end == kept || !strchr(" \t", *text))
            end = mempcpy(end, text, length);
        text += length;
    }
    char *line = words_flatten(kept);
    free(kept);
    return line;
}

static bool continues_character(char byte)
{
    return (byte & 0xc0) == 0x80;
}

/* Java prints the reason first. Python prints it last, and so do Go's wrapped errors. */
char *error_quote(const char *output)
{
    const size_t most = 2 * END_BYTES + strlen(GAP);
    char *line = strlen(output) > most ? frames_drop(output) : words_flatten(output);
    if (strlen(line) > most) {
        char *head_end = line + END_BYTES;
        const char *tail = line + strlen(line) - END_BYTES;
        while (head_end > line && continues_character(*head_end))
            head_end--;
        while (continues_character(*tail))
            tail++;
        memmove(mempcpy(head_end, GAP, strlen(GAP)), tail, strlen(tail) + 1);
    }
    char *visible = text_visible(line, strlen(line), most);
    free(line);
    return visible;
}
