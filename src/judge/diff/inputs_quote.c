/* Quotes the part in which two inputs differ, and puts a difference into words. */
#include <stdlib.h>

#include "diff/align.h"
#include "diff/input_list.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define QUOTE_WIDTH 80
#define CONTEXT 24 /* bytes quoted before the difference in a long line */

/* A text in lines. For a command, a line is an argument. */
struct lines {
    char *shown_text, *masked_text;
    char **shown, **masked; /* without secrets; without noise */
    uint64_t *hash;
    size_t count;
    size_t from, to; /* the first lines that the other text lacks */
    size_t unread;   /* the first line that was not read to its end; SIZE_MAX: there is none */
};

/* A program asks for blocks, and may stop before the end of the file. Go reads only as far as the imports. */
static bool ends_at_block(const struct input *in)
{
    return in && in->type == INPUT_FILE && !in->is_whole && in->length && in->length % INPUT_BLOCK_LEAST == 0;
}

static void lines_init(struct lines *l, const struct input *in, const struct noise *noise,
                       const struct secrets *secrets)
{
    const char *text = in ? in->text : "";
    const bool is_exact = !in || in->type == INPUT_SEED;
    *l = (struct lines){.shown_text = secrets_hide(secrets, text)};
    l->masked_text = is_exact ? xstrdup(text) : noise_mask(noise, text, input_noise_level(in));

    size_t most = 1;
    for (const char *c = text; *c; c++)
        most += *c == '\n';
    l->unread = ends_at_block(in) ? most - 1 : SIZE_MAX;
    l->shown = xcalloc(most, sizeof *l->shown);
    l->masked = xcalloc(most, sizeof *l->masked);
    l->hash = xcalloc(most, sizeof *l->hash);
    for (char *shown = l->shown_text, *masked = l->masked_text; shown && masked && *masked; l->count++) {
        l->shown[l->count] = strsep(&shown, "\n");
        l->masked[l->count] = strsep(&masked, "\n");
        l->hash[l->count] = map_text_key(l->masked[l->count]);
    }
}

static void lines_fini(struct lines *l)
{
    free(l->shown_text);
    free(l->masked_text);
    free(l->shown);
    free(l->masked);
    free(l->hash);
}

static bool is_comment(const char *line)
{
    line += strspn(line, " \t\r");
    return !*line || *line == '#' || !strncmp(line, "//", 2);
}

/* Moves `from` past comments and empty lines. False: nothing else is left. */
static bool skip_comments(struct lines *l)
{
    while (l->from < l->to && is_comment(l->shown[l->from]))
        l->from++;
    return l->from < l->to;
}

/* Sets `from` and `to` to the first lines that differ. False: there are none. */
static bool find_change(struct lines l[2], const size_t *match, bool skips_comments)
{
    for (size_t a = 0, b = 0; a <= l[0].count; a++, b++) {
        l[0].from = a;
        l[1].from = b;
        while (a < l[0].count && match[a] == ALIGN_NONE)
            a++;
        b = a < l[0].count ? match[a] : l[1].count;
        l[0].to = a;
        l[1].to = b;

        bool has_lines[2];
        for (int side = 0; side < 2; side++)
            has_lines[side] = skips_comments ? skip_comments(&l[side]) : l[side].from < l[side].to;
        if (l[0].from >= l[0].unread || l[1].from >= l[1].unread)
            return false;
        if (has_lines[0] || has_lines[1])
            return true;
    }
    return false;
}

/* `--limit 3` says more than `3`. */
static void include_option(struct lines l[2])
{
    for (int side = 0; side < 2; side++) {
        const struct lines *own = &l[side];
        if (own->from == own->to || !own->from || *own->shown[own->from] == '-' || *own->shown[own->from - 1] != '-')
            return;
    }
    l[0].from--;
    l[1].from--;
}

static void quote(const char *text, size_t from, char out[INPUTS_QUOTED])
{
    const size_t indent = strspn(text, " \t");
    size_t length = strlen(text);
    while (length && strchr(" \t\r", text[length - 1]))
        length--;
    const bool is_cut = length > indent + QUOTE_WIDTH && from > indent + CONTEXT && from <= length;
    const size_t begin = is_cut ? from - CONTEXT : indent;

    char *visible = text_visible(text + begin, length > begin ? length - begin : 0, QUOTE_WIDTH);
    snprintf(out, INPUTS_QUOTED, "%s%.120s", is_cut ? "..." : "", visible);
    free(visible);
}

static void quote_arguments(const struct lines *l, char out[INPUTS_QUOTED])
{
    char joined[2 * INPUTS_QUOTED] = "";
    for (size_t i = l->from; i < l->to; i++)
        text_appendf(joined, sizeof joined, "%s ", *l->shown[i] ? l->shown[i] : "''");
    quote(joined, 0, out);
}

/* A long line is quoted near the difference. That position is known only in the masked line, so the masked line is
 * quoted. */
static void quote_line(const struct lines *l, const struct lines *other, const struct secrets *secrets,
                       char out[INPUTS_QUOTED])
{
    if (l->from == l->to)
        return;
    if (strlen(l->shown[l->from]) <= QUOTE_WIDTH || other->from == other->to || strstr(l->shown[l->from], "***")) {
        quote(l->shown[l->from], 0, out);
        return;
    }
    char *own = secrets_hide(secrets, l->masked[l->from]);
    const char *theirs = other->masked[other->from];
    size_t same = 0;
    while (own[same] && own[same] == theirs[same])
        same++;
    quote(own, same, out);
    free(own);
}

static void quote_texts(const struct input *const input[2], const struct noise *noise, const struct secrets *secrets,
                        struct inputs_difference *out)
{
    const enum input_type type = (input[1] ? input[1] : input[0])->type;
    struct lines l[2];
    for (int side = 0; side < 2; side++)
        lines_init(&l[side], input[side], noise, secrets);
    size_t *match = xcalloc(l[0].count + 1, sizeof *match);
    align(l[0].hash, l[0].count, l[1].hash, l[1].count, match);

    if ((type == INPUT_FILE && find_change(l, match, true)) || find_change(l, match, false)) {
        if (type == INPUT_COMMAND)
            include_option(l);
        const bool has_several = l[0].to - l[0].from > 1 || l[1].to - l[1].from > 1;
        for (int side = 0; side < 2; side++) {
            if (type == INPUT_COMMAND && has_several)
                quote_arguments(&l[side], out->value[side]);
            else
                quote_line(&l[side], &l[!side], secrets, out->value[side]);
        }
    }
    free(match);
    lines_fini(&l[0]);
    lines_fini(&l[1]);
}

void inputs_quote(const struct input *const input[2], const struct noise *noise, const struct secrets *secrets,
                  struct inputs_difference *out)
{
    const struct input *in = input[1] ? input[1] : input[0];
    /* The name of a temporary directory would only distract. */
    char *masked = noise_mask(noise, in->name, NOISE_SETTING);
    char *name = secrets_hide(secrets, strcmp(masked, in->name) ? text_base_name(in->name) : in->name);
    const size_t length = strlen(name);
    quote(name, length > QUOTE_WIDTH ? length - QUOTE_WIDTH + CONTEXT : 0, out->name);
    free(masked);
    free(name);

    const char *base = text_base_name(in->name);
    const bool is_secret = secret_is_setting(base, strlen(base));
    if (in->type == INPUT_VARIABLE && is_secret) {
        for (int side = 0; side < 2; side++) {
            if (input[side])
                snprintf(out->value[side], sizeof out->value[side], "%.100s=***", out->name);
        }
        return;
    }
    const bool is_binary = (input[0] && !input_is_text(input[0])) || !input_is_text(in);
    if (!is_secret && !is_binary)
        quote_texts(input, noise, secrets, out);
}

/* ---- words ---- */

static void print_started(const struct inputs_difference *d, const char *here, const char *there, FILE *out)
{
    if (!strcmp(d->value[0], d->value[1]))
        fprintf(out, "%s was started with `%s`%s (a different value in %s)", d->process, d->value[1], here, there);
    else if (!*d->value[0])
        fprintf(out, "%s was started with `%s`%s (without it in %s)", d->process, d->value[1], here, there);
    else if (!*d->value[1])
        fprintf(out, "%s was started without `%s`%s (with it in %s)", d->process, d->value[0], here, there);
    else
        fprintf(out, "%s was started with `%s`%s (`%s` in %s)", d->process, d->value[1], here, d->value[0], there);
}

static void print_read(const struct inputs_difference *d, const char *here, const char *there, FILE *out)
{
    if (!strcmp(d->value[0], d->value[1]))
        fprintf(out, "%s read %s%s (its content was different in %s)", d->process, d->name, here, there);
    else if (!*d->value[0])
        fprintf(out, "%s read `%s` from %s%s (no such line in %s)", d->process, d->value[1], d->name, here, there);
    else if (!*d->value[1])
        fprintf(out, "%s read %s without the line `%s`%s (with it in %s)", d->process, d->name, d->value[0], here,
                there);
    else
        fprintf(out, "%s read `%s` from %s%s (`%s` in %s)", d->process, d->value[1], d->name, here, d->value[0], there);
}

static void print_difference(const struct inputs_difference *d, const char *here, const char *there, FILE *out)
{
    switch (d->kind) {
    case INPUTS_STARTED_WITH: print_started(d, here, there, out); break;
    case INPUTS_READ: print_read(d, here, there, out); break;
    case INPUTS_FOUND:
        fprintf(out, "%s found the file %s%s (it did not exist in %s)", d->process, d->name, here, there);
        break;
    case INPUTS_NOT_FOUND:
        fprintf(out, "%s did not find the file %s%s (it existed in %s)", d->process, d->name, here, there);
        break;
    case INPUTS_SEEDED:
        fprintf(out, "%s ran with seed %s%s (seed %s in %s)", d->process, d->value[1], here, d->value[0], there);
        break;
    case INPUTS_RECEIVED:
        if (strcmp(d->value[0], d->value[1]) != 0)
            fprintf(out, "%s received `%s`%s (`%s` in %s)", d->process, d->value[1], here, d->value[0], there);
        else
            fprintf(out, "%s received different data%s than in %s", d->process, here, there);
        break;
    case INPUTS_DREW: fputs("only random numbers differed", out); break;
    }
}

void inputs_text(const struct inputs_difference *d, const char *const name[2], char *out, size_t size)
{
    char here[64] = "", *text = NULL;
    size_t length = 0;
    if (name[1])
        snprintf(here, sizeof here, " in %s", name[1]);
    FILE *stream = xopen_memstream(&text, &length);
    print_difference(d, here, name[0], stream);
    fclose(stream);
    text_copy(text, out, size);
    free(text);
}
