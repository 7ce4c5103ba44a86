#include "util/textfile.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "util/basis.h"
#include "util/text.h"

#define PIECE 16384

static const char *name_of(const char *path)
{
    return text_is(path, "-") ? "standard input" : path;
}

bool textfile_load(const char *path, size_t most, struct buffer *out, enum drd_exit code, struct drd_error *e)
{
#if __STDC_HOSTED__ /* This file is also a part of the code inside a replayed process. */
    basis_file(path);
#endif
    FILE *in = text_is(path, "-") ? stdin : fopen(path, "re");
    if (!in)
        return error_set_errno(e, code, "cannot read %s", path);

    char piece[PIECE];
    struct stat st;
    bool is_too_long = !fstat(fileno(in), &st) && (size_t)st.st_size > most;
    for (size_t length; !is_too_long && (length = fread(piece, 1, sizeof piece, in));) {
        buffer_add(out, piece, length);
        is_too_long = out->length > most;
    }
    const bool is_read = !ferror(in) || error_set_errno(e, code, "cannot read %s", name_of(path));
    if (in != stdin)
        fclose(in);
    return is_too_long ? error_set(e, code, "%s: longer than %zu MiB", name_of(path), most >> 20) : is_read;
}

bool textfile_refuse(const char *path, enum drd_exit code, struct drd_error *e)
{
    char word[PATH_MAX] = "";
    if (!text_is(path, "-"))
        text_shell_word(path, word, sizeof word);
    return error_set(e, code, "%s: not UTF-8 text; if it is UTF-16, convert it with: iconv -f UTF-16 -t UTF-8%s%s",
                     name_of(path), *word ? " " : "", word);
}

/* "\r\n" and a lone "\r" end a line, too. */
static void lines_unify(char *text)
{
    char *out = text;
    for (const char *p = text + textfile_mark_length(text); *p; p++) {
        if (*p != '\r')
            *out++ = *p;
        else if (p[1] != '\n')
            *out++ = '\n';
    }
    *out = '\0';
}

char *textfile_read(const char *path, enum drd_exit code, struct drd_error *e)
{
    struct buffer bytes = {0};
    const bool is_read = textfile_load(path, TEXTFILE_MOST, &bytes, code, e);
    if (is_read && strlen(buffer_text(&bytes)) == bytes.length) {
        lines_unify((char *)bytes.data);
        return (char *)bytes.data;
    }
    if (is_read)
        textfile_refuse(path, code, e);
    free(bytes.data);
    return NULL;
}

bool textfile_write(const char *path, const char *text)
{
    FILE *out = fopen(path, "we");
    bool is_written = out && fputs(text, out) >= 0;
    return out && fclose(out) == 0 && is_written;
}
