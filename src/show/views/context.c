#include "views/context.h"

#include <stdarg.h>

#include "doc/draw.h"
#include "util/term.h"
#include "util/text.h"

struct verdict_style cmd_style(const struct cmd_context *c)
{
    return (struct verdict_style){
        .strong = term_code(c->color, TERM_STRONG),
        .bad = term_code(c->color, TERM_BAD),
        .good = term_code(c->color, TERM_GOOD),
        .warn = term_code(c->color, TERM_WARN),
        .faint = term_code(c->color, TERM_FAINT),
        .plain = term_code(c->color, TERM_PLAIN),
    };
}

void cmd_warn(const char *format, ...)
{
    char text[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    fputs("drd: warning: ", stderr);
    text_plain(text, stderr);
    putc('\n', stderr);
}

void cmd_warn_text(const char *text)
{
    cmd_warn("%s", text);
}

void cmd_warn_line(void *unused, const char *line)
{
    (void)unused;
    cmd_warn_text(line);
}
