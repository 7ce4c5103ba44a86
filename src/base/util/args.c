#include "util/args.h"

#include <stdio.h>
#include <ctype.h>
#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#define OPTIONS_MAX 64
#define LONG_ONLY 256 /* getopt values from here on: row numbers of options; letters are below */

/* What getopt_long wants to see, made from the tables. */
struct parser {
    struct option longs[OPTIONS_MAX + 1];
    const struct args_option *row[OPTIONS_MAX];
    char letters[2 * OPTIONS_MAX + 3];
    int count;
};

static void parser_init(struct parser *p, const struct args_option *const *tables, bool command)
{
    *p = (struct parser){ 0 };
    char *letter = p->letters;
    if (command)
        *letter++ = '+';
    *letter++ = ':'; /* getopt stays silent and tells a missing value apart */
    for (; *tables; tables++)
        for (const struct args_option *o = *tables; o->type != ARGS_END && p->count < OPTIONS_MAX; o++) {
            int has_value = o->type == ARGS_FLAG ? no_argument : required_argument;
            if (o->type == ARGS_OPTIONAL_CHOICE)
                has_value = optional_argument;
            p->longs[p->count] = (struct option){ o->name, has_value, NULL, LONG_ONLY + p->count };
            p->row[p->count++] = o;
            if (o->letter) {
                *letter++ = o->letter;
                if (has_value)
                    *letter++ = ':';
            }
        }
}

static const struct args_option *parser_row(const struct parser *p, int value)
{
    if (value >= LONG_ONLY)
        return p->row[value - LONG_ONLY];
    for (int i = 0; i < p->count; i++)
        if (p->row[i]->letter == value)
            return p->row[i];
    return NULL;
}

bool args_size(const char *text, uint64_t *out)
{
    char *end;
    errno = 0;
    unsigned long long n = strtoull(text, &end, 10);
    if (end == text || errno || *text == '-')
        return false;
    const char *unit = *end ? strchr("KMGT", *end & ~0x20) : NULL;
    int shift = unit ? 10 * (int)(unit - "KMGT" + 1) : 0;
    if (*end && (!unit || end[1]))
        return false;
    if (shift && n >> (64 - shift))
        return false;
    *out = (uint64_t)n << shift;
    return true;
}

static bool list_add(struct args_list *list, const char *value, struct drd_error *e)
{
    const char **more = realloc(list->item, (list->count + 1) * sizeof *more);
    if (!more)
        return error_set(e, DRD_EXIT_FATAL, "out of memory");
    list->item = more;
    list->item[list->count++] = value;
    return true;
}

/* Is `value` one of the words of "a|b|c"? */
static bool choice_has(const char *choices, const char *value)
{
    size_t length = strlen(value);
    for (const char *p = choices; p; p = strchr(p, '|')) {
        p += *p == '|';
        if (length && !strncmp(p, value, length) && (p[length] == '|' || !p[length]))
            return true;
        if (!*p)
            break;
    }
    return false;
}

/* getopt takes an optional value only after "=". The next word is the value too, if it is one of the choices. */
static const char *optional_value(const struct args_option *o, int row, int argc, char **argv)
{
    if (optarg)
        return optarg;
    if (optind < argc && choice_has(o->argument, argv[optind]))
        return argv[optind++];
    static char first[OPTIONS_MAX][32]; /* It must live as long as argv. */
    snprintf(first[row], sizeof first[row], "%.*s", (int)strcspn(o->argument, "|"), o->argument);
    return first[row];
}

static bool option_int(const struct args_option *o, const char *value, struct drd_error *e)
{
    char *end;
    errno = 0;
    long long n = strtoll(value, &end, 10);
    if (end == value || *end || errno)
        return error_set(e, DRD_EXIT_USAGE, "--%s expects a number, not '%s'", o->name, value);
    *(int64_t *)o->target = n;
    return true;
}

double args_unit(const char *name)
{
    static const struct {
        const char *names; /* each with a blank around it */
        double seconds;
    } units[] = {
        {" ns ", 1e-9},
        {" us \xc2\xb5s \xce\xbcs usec usecs ", 1e-6}, /* both of Unicode's micro signs */
        {" ms msec msecs millisecond milliseconds ", 1e-3},
        {" s sec secs second seconds ", 1},
        {" m min mins minute minutes ", 60},
        {" h hr hrs hour hours ", 3600},
        {" d day days ", 86400},
    };
    char unit[20];
    if (!*name || strchr(name, ' ') || snprintf(unit, sizeof unit, " %s ", name) >= (int)sizeof unit)
        return 0;
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (strcasestr(units[i].names, unit))
            return units[i].seconds;
    return 0;
}

bool args_duration(const char *text, double *seconds)
{
    char *end;
    bool is_number = isdigit((unsigned char)*text) || *text == '.';
    double value = is_number ? strtod(text, &end) : -1;
    if (!is_number || end == text || !(value >= 0 && value < 1e12))
        return false;
    end += strspn(end, " ");
    const double unit = *end ? args_unit(end) : 1;
    *seconds = value * unit;
    return unit > 0;
}

/* In parts of a second: 1 or 1000. */
static bool option_time(const struct args_option *o, const char *value, int parts, struct drd_error *e)
{
    char *end;
    double seconds;
    errno = 0;
    long long whole = strtoll(value, &end, 10);
    if (end != value && !*end && !errno && llabs(whole) < INT64_MAX / parts) { /* below zero, too: who takes the value says what is wrong with it */
        *(int64_t *)o->target = whole * parts;
        return true;
    }
    if (!args_duration(value, &seconds) || seconds > 1e9)
        return error_set(e, DRD_EXIT_USAGE, "--%s expects a time such as 30s or 2min, not '%s'", o->name, value);
    const double exact = seconds * parts;
    int64_t down = (int64_t)exact;
    *(int64_t *)o->target = down + (exact > (double)down + 1e-6);
    return true;
}

static bool option_store(const struct args_option *o, const char *value, struct drd_error *e)
{
    switch (o->type) {
    case ARGS_FLAG:
        *(bool *)o->target = true;
        return true;
    case ARGS_STRING:
        *(const char **)o->target = value;
        return true;
    case ARGS_INT:
        return option_int(o, value, e);
    case ARGS_SECONDS:
        return option_time(o, value, 1, e);
    case ARGS_MILLISECONDS:
        return option_time(o, value, 1000, e);
    case ARGS_SIZE:
        if (args_size(value, o->target))
            return true;
        return error_set(e, DRD_EXIT_USAGE, "--%s expects a size such as 64M, not '%s'", o->name, value);
    case ARGS_LIST:
        return list_add(o->target, value, e);
    case ARGS_CHOICE:
    case ARGS_OPTIONAL_CHOICE:
        if (choice_has(o->argument, value)) {
            *(const char **)o->target = value;
            return true;
        }
        return error_set(e, DRD_EXIT_USAGE, "--%s takes %s, not '%s'", o->name, o->argument, value);
    case ARGS_END:
        break;
    }
    return error_set(e, DRD_EXIT_USAGE, "--%s cannot be used", o->name);
}

static bool takes_two(const struct args_option *o)
{
    return o->type == ARGS_LIST && o->argument && strchr(o->argument, ' ');
}

/* getopt said '?' or ':': name the word that it did not like. */
static bool refuse(const struct parser *p, int found, char **argv, struct drd_error *e)
{
    const struct args_option *o = optopt ? parser_row(p, optopt) : NULL;
    if (found == ':' && o)
        return error_set(e, DRD_EXIT_USAGE, "--%s expects a value: %s", o->name, o->argument);
    if (o && o->type == ARGS_FLAG)
        return error_set(e, DRD_EXIT_USAGE, "--%s takes no value", o->name);
    if (optopt && optopt < LONG_ONLY)
        return error_set(e, DRD_EXIT_USAGE, "unknown option '-%c'", optopt);
    return error_set(e, DRD_EXIT_USAGE, "unknown option '%s'", argv[optind - 1]);
}

bool args_parse(const struct args_option *const *tables, bool command, int *argc, char ***argv, struct drd_error *e)
{
    struct parser p;
    parser_init(&p, tables, command);
    opterr = 0;
    optind = 0; /* glibc: start anew */
    for (int found; (found = getopt_long(*argc, *argv, p.letters, p.longs, NULL)) != -1;) {
        const struct args_option *o = found == '?' || found == ':' ? NULL : parser_row(&p, found);
        if (!o)
            return refuse(&p, found, *argv, e);
        if (!option_store(o, o->type == ARGS_OPTIONAL_CHOICE ? optional_value(o, found - LONG_ONLY, *argc, *argv) : optarg, e))
            return false;
        if (!takes_two(o))
            continue;
        if (optind >= *argc)
            return error_set(e, DRD_EXIT_USAGE, "--%s expects two values: %s", o->name, o->argument);
        if (!option_store(o, (*argv)[optind++], e))
            return false;
    }
    *argc -= optind;
    *argv += optind;
    return true;
}

#define HELP_COLUMN 28
#define HELP_WIDTH 79

/* Prints `text` from HELP_COLUMN on, wrapped between words. The cursor is at that column already. */
static void help_wrap(const char *text, FILE *out)
{
    const size_t room = HELP_WIDTH - HELP_COLUMN;
    for (const char *blank; strlen(text) > room && (blank = memrchr(text, ' ', room + 1)); text = blank + 1)
        fprintf(out, "%.*s\n%*s", (int)(blank - text), text, HELP_COLUMN, "");
    fprintf(out, "%s\n", text);
}

void args_help(const struct args_option *table, FILE *out)
{
    for (const struct args_option *o = table; o->type != ARGS_END; o++) {
        char left[80], letter[8] = "    ";
        if (o->letter)
            snprintf(letter, sizeof letter, "-%c, ", o->letter);
        snprintf(left, sizeof left, o->type == ARGS_OPTIONAL_CHOICE ? "  %s--%s%s[%s]" : "  %s--%s%s%s", letter, o->name,
                 o->argument ? " " : "", o->argument ? o->argument : "");
        if (strlen(left) + 2 > HELP_COLUMN)
            fprintf(out, "%s\n%*s", left, HELP_COLUMN, "");
        else
            fprintf(out, "%-*s", HELP_COLUMN, left);
        help_wrap(o->help, out);
    }
}
