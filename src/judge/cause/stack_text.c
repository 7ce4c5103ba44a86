#include "cause/stack_text.h"

#include <stdlib.h>

#include "failure/frames.h"
#include "program/rust.h"
#include "util/alloc.h"
#include "util/text.h"

#define BLANKS " \t\r"
#define FILE_URL "file://"

static void part_copy(struct match_text part, char *out, size_t size)
{
    snprintf(out, size, "%.*s", part.at ? (int)part.length : 0, part.at ?: "");
}

static struct replay_frame frame_of(const struct match *m)
{
    struct replay_frame frame = {.line = m->line};
    part_copy(m->function, frame.function, sizeof frame.function);
    part_copy(m->file, frame.file, sizeof frame.file);
    if (text_ends(frame.file, ".rs"))
        rust_name_plain(frame.function, frame.function, sizeof frame.function);
    if (!*frame.function)
        text_copy("<anonymous>", frame.function, sizeof frame.function);
    if (text_starts(frame.file, FILE_URL))
        memmove(frame.file, frame.file + strlen(FILE_URL), strlen(frame.file) - strlen(FILE_URL) + 1);
    return frame;
}

/* "java.base/com.example.Foo.bar(Foo.java:12)" becomes Foo.bar in com/example/Foo.java. */
static bool java_frame_read(const char *line, struct replay_frame *out)
{
    struct match m;
    if (!match_line("at %f(%F:%L)", line, &m) && !match_line("%f(%F:%L)", line, &m))
        return false;

    char name[sizeof out->file];
    part_copy(m.function, name, sizeof name);
    char *package = (char *)text_base_name(name);
    const char *method = strrchr(package, '.');
    if (!method || strchr(name, ' '))
        return false;

    const char *dot = memrchr(package, '.', (size_t)(method - package));
    const char *class = dot ? dot + 1 : package;
    *out = (struct replay_frame){.line = m.line, .object = "java"};
    text_copy(class, out->function, sizeof out->function);
    for (char *at = package; at < class; at++)
        *at = *at == '.' ? '/' : *at;
    const int length = snprintf(out->file, sizeof out->file, "%.*s%.*s", (int)(class - package), package,
                                (int)m.file.length, m.file.at);
    return length < (int)sizeof out->file;
}

/* Sets `is_python` if the frame is one of Python's. */
static bool line_read(const char *line, const char *previous, struct replay_frame *out, bool *is_python)
{
    struct match m;
    const char *words = line + strspn(line, BLANKS);
    if (match_line("File \"%P\", line %L, in %f", words, &m)) {
        *is_python = true;
    } else if (*is_python) { /* A traceback also has lines of source. */
        return false;
    } else if (java_frame_read(words, out)) {
        return true;
    } else if (!frame_read(line, previous, &m)) {
        return false;
    }
    struct match numbered;
    if (!m.function.at && match_line("~%N: %f", previous, &numbered)) /* Rust */
        m.function = numbered.function;
    *out = frame_of(&m);
    return true;
}

/* Java prints an array of frames as "[a.B.c(B.java:3), ...]". */
static void array_split(char *text)
{
    if (*text != '[' || !text_ends(text, ")]"))
        return;
    *text = text[strlen(text) - 1] = '\n';
    for (char *comma = text; (comma = strstr(comma, "), "));)
        *++comma = '\n';
}

size_t stack_text_read(const char *text, struct replay_frame *out, size_t most)
{
    struct replay_frame *frame = NULL;
    size_t frames = 0;
    bool is_python = false; /* Python prints the outermost frame first. */
    char *copy = xstrdup(text), *rest = copy;
    const char *previous = "";
    array_split(copy);
    for (char *line; (line = strsep(&rest, "\n")); previous = line) {
        text_trim_end(line, BLANKS);
        struct replay_frame one;
        if (*line && line_read(line, previous, &one, &is_python) && one.line)
            *ARRAY_ADD(frame, frames) = one;
    }

    size_t count = 0;
    for (; count < frames && count < most; count++)
        out[count] = frame[is_python ? frames - 1 - count : count];
    free(frame);
    free(copy);
    return count;
}
