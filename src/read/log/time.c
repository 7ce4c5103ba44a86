#include "log/time.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "util/units.h"

#define CLOCK_WITHIN 48 /* bytes */
#define DATE_LONGEST 13
#define EPOCH_LEAST 1e9
#define EPOCH_MOST 4e9
#define YEAR_ASSUMED 100 /* 2000, which has a 29 February */
#define YEAR_MOST 300

static bool is_clock(const char *p)
{
    for (const char *form = "00:00:00"; *form; form++, p++) {
        if (*form == ':' ? *p != ':' : !isdigit((unsigned char)*p))
            return false;
    }
    return true;
}

/* Reads the longest date that ends before the clock. */
static struct tm date_read(const char *line, const char *clock)
{
    static const char *const forms[] = {"%Y-%m-%d", "%Y/%m/%d", "%d %b %Y", "%d-%b-%Y:", "%b %d", "%m%d"};
    for (const char *p = clock - line > DATE_LONGEST ? clock - DATE_LONGEST : line; p < clock; p++) {
        const bool begins_word = isalnum((unsigned char)*p) && (p == line || !isdigit((unsigned char)p[-1]));
        for (size_t i = 0; begins_word && i < sizeof forms / sizeof *forms; i++) {
            struct tm date = {.tm_year = YEAR_ASSUMED};
            if (strptime(p, forms[i], &date) == clock - 1)
                return date;
        }
    }
    return (struct tm){.tm_year = YEAR_ASSUMED, .tm_mday = 1};
}

static uint64_t clock_read(const char *line)
{
    const char *clock = line;
    while (*clock && clock - line < CLOCK_WITHIN && !is_clock(clock))
        clock++;
    if (!is_clock(clock))
        return 0;

    struct tm time = date_read(line, clock);
    const char *rest = strptime(clock, "%H:%M:%S", &time);
    if (!rest || time.tm_year <= 70 || time.tm_year > YEAR_MOST)
        return 0;

    uint64_t ns = (uint64_t)timegm(&time) * SECOND;
    if (*rest != '.' && *rest != ',')
        return ns;
    for (uint64_t unit = SECOND / 10; isdigit((unsigned char)*++rest); unit /= 10)
        ns += unit * (uint64_t)(*rest - '0');
    return ns;
}

/* zap writes seconds since 1970, and pino milliseconds. */
static uint64_t epoch_read(const char *text)
{
    double seconds = strtod(text, NULL);
    if (seconds > EPOCH_MOST)
        seconds /= 1000;
    return seconds > EPOCH_LEAST && seconds < EPOCH_MOST ? (uint64_t)(seconds * (double)SECOND) : 0;
}

uint64_t log_time_read(const char *line)
{
    static const char *const keys[] = {"\"ts\":", "\"time\":", "timestamp\":"};
    if (*line != '{')
        return clock_read(line);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        const char *value = strstr(line, keys[i]);
        if (!value)
            continue;
        value += strlen(keys[i]);
        value += strspn(value, " ");
        return *value == '"' ? clock_read(value) : epoch_read(value);
    }
    return 0;
}
