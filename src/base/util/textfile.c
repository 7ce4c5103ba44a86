#include "util/textfile.h"

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/consulted.h"
#include "util/utf16.h"

/* ---- UTF-16 ---- */

enum order { UTF_8, UTF_16_LITTLE, UTF_16_BIG };

/* By the mark at the beginning, else by the zeros that ASCII has in UTF-16. */
static enum order order_of(const uint8_t *p, size_t length)
{
    if (length < 2)
        return UTF_8;
    if ((p[0] == 0xff && p[1] == 0xfe) || (p[0] && !p[1]))
        return UTF_16_LITTLE;
    if ((p[0] == 0xfe && p[1] == 0xff) || (!p[0] && p[1]))
        return UTF_16_BIG;
    return UTF_8;
}

/* ---- lines ---- */

/* "\r\n" and a lone "\r" end a line, too. */
static void lines_unify(char *text)
{
    char *out = text;
    for (const char *p = text; *p; p++)
        if (*p != '\r')
            *out++ = *p;
        else if (p[1] != '\n')
            *out++ = '\n';
    *out = '\0';
}

static char *textfile_clean(char *text, size_t length)
{
    enum order order = order_of((const uint8_t *)text, length);
    char *clean = text;
    if (order != UTF_8)
        clean = length % 2 ? NULL : utf16_text((const uint8_t *)text, length, order == UTF_16_BIG);
    else
        text[length] = '\0';
    size_t cleaned = clean ? strlen(clean) : 0;
    if (!clean || (order == UTF_8 && cleaned != length)) /* a zero inside: no text */
        return NULL;
    if (!strncmp(clean, "\xef\xbb\xbf", 3))
        memmove(clean, clean + 3, cleaned - 2);
    lines_unify(clean);
    return clean;
}

static char *all_of(FILE *in, size_t *length)
{
    char *text = NULL;
    size_t size = 0;
    *length = 0;
    do {
        size = size ? 2 * size : 4096;
        char *grown = realloc(text, size + 1);
        if (!grown) {
            free(text);
            return NULL;
        }
        text = grown;
        *length += fread(text + *length, 1, size - *length, in);
    } while (*length == size && size < TEXTFILE_MOST);
    return text;
}

char *textfile_read(const char *path, enum drd_exit code, struct drd_error *e)
{
    bool is_standard = !strcmp(path, "-");
    const char *name = is_standard ? "standard input" : path;
#if __STDC_HOSTED__ /* This file is also a part of the code inside a replayed process. */
    consulted_file(path);
#endif
    errno = 0;
    FILE *in = is_standard ? stdin : fopen(path, "re");
    size_t length = 0;
    char *text = in ? all_of(in, &length) : NULL, *clean = NULL;
    if (!in || ferror(in))
        error_set_errno(e, code, "cannot read %s", name);
    else if (!text)
        error_set(e, code, "out of memory");
    else if (length >= TEXTFILE_MOST)
        error_set(e, code, "%s: longer than %u MiB", name, TEXTFILE_MOST >> 20);
    else if (!(clean = textfile_clean(text, length)))
        error_set(e, code, "%s: not a text file; expected UTF-8 or UTF-16", name);
    if (clean != text)
        free(text);
    if (in && !is_standard)
        fclose(in);
    return clean;
}

bool textfile_write(const char *path, const char *text)
{
    FILE *out = fopen(path, "we");
    bool is_written = out && fputs(text, out) >= 0;
    return out && fclose(out) == 0 && is_written;
}
