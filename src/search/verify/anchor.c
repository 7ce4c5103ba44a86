#include "verify/anchor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "trace/java.h"

#define EQUAL 4                   /* the score of two equal marks */
#define SAME_CALLS 3              /* of two lines that call the same functions */
#define SIMILAR 2                 /* of two lines without calls and of about one size */
#define OWN_WEIGHT 3              /* of the line itself against one neighbour */
#define WINDOW (3 * ANCHOR_REACH) /* lines among which the neighbours are looked for */
#define PERFECT (EQUAL * (OWN_WEIGHT + 2 * ANCHOR_REACH))

const char *anchor_place_suffix(const char *place)
{
    return java_is_place(place) ? strchrnul(strrchr(place, ':'), '+') : place + strlen(place);
}

bool anchor_is_line_of(const char *line, const char *place)
{
    const size_t length = (size_t)(anchor_place_suffix(place) - place);
    return strlen(line) == length && !memcmp(line, place, length);
}

bool anchor_place_split(const char *place, char file[SCHEDULE_PLACE], unsigned *line)
{
    const char *colon = strrchr(place, ':');
    if (!colon || !colon[1] || colon + 1 + strspn(colon + 1, "0123456789") != anchor_place_suffix(place))
        return false;
    snprintf(file, SCHEDULE_PLACE, "%.*s", (int)(colon - place), place);
    *line = (unsigned)strtoul(colon + 1, NULL, 10);
    return true;
}

/* The mark of the line at a distance from line `at`; 0 outside its function. */
static uint16_t mark_at(const struct outline *o, size_t at, int distance)
{
    const size_t other = at + (size_t)distance; /* Before the first line this wraps around, and is too large. */
    const bool is_inside = other < o->count && !strcmp(o->line[other].function, o->line[at].function);
    return is_inside ? o->line[other].mark : 0;
}

void anchor_make(struct anchor *a, const struct outline *o, const char *file, size_t at)
{
    *a = (struct anchor){.mark = o->line[at].mark};
    snprintf(a->place, sizeof a->place, "%.80s:%u", file, o->line[at].line);
    memcpy(a->function, o->line[at].function, sizeof a->function);
    while (mark_at(o, at, -1 - (int)a->index))
        a->index++;
    for (int i = 0; i < ANCHOR_REACH; i++) {
        a->before[i] = mark_at(o, at, -1 - i);
        a->after[i] = mark_at(o, at, 1 + i);
    }
}

/* An edit elsewhere in a function changes registers and jumps, and so the size of other lines. */
static int similarity(uint16_t a, uint16_t b)
{
    if (a == b)
        return EQUAL;
    if (!a || !b || a >> 8 != b >> 8)
        return 0;
    if (a >> 8)
        return SAME_CALLS;
    return 3 * abs(a - b) <= (a > b ? a : b) ? SIMILAR : 0;
}

/* Aligns the neighbours on one side with the lines on that side of `at`. Each inserted line costs a point. */
static int side_score(const uint16_t neighbour[ANCHOR_REACH], const struct outline *o, size_t at, int direction)
{
    int score[ANCHOR_REACH + 1][WINDOW + 1] = {0};
    for (int k = WINDOW - 1; k >= 0; k--) {
        const uint16_t mark = mark_at(o, at, direction * (k + 1));
        for (int i = ANCHOR_REACH - 1; i >= 0; i--) {
            const int paired = similarity(neighbour[i], mark) + score[i + 1][k + 1];
            score[i][k] = MAX(paired, MAX(score[i + 1][k], score[i][k + 1] - 1));
        }
    }
    return score[0][0];
}

/* A line that does not resemble the anchor's counts only if it was edited in place, between the same neighbours. */
static int line_score(const struct anchor *a, const struct outline *o, size_t at)
{
    const int own = similarity(a->mark, o->line[at].mark);
    const bool has_same_neighbours = similarity(a->before[0], mark_at(o, at, -1)) >= SAME_CALLS &&
                                     similarity(a->after[0], mark_at(o, at, 1)) >= SAME_CALLS;
    if (!own && !has_same_neighbours)
        return 0;
    return OWN_WEIGHT * own + side_score(a->before, o, at, -1) + side_score(a->after, o, at, 1);
}

static bool has_function(const struct outline *o, const char *function)
{
    for (size_t i = 0; i < o->count; i++)
        if (!strcmp(o->line[i].function, function))
            return true;
    return false;
}

/* Among equal lines, the one whose position in the function changed least wins. If the function is gone it may have
 * been renamed; then the code must be unchanged, and there must be only one such line. */
bool anchor_find(const struct anchor *a, const struct outline *o, size_t *at)
{
    const bool is_renamed = !has_function(o, a->function);
    int best = is_renamed ? PERFECT : PERFECT / 2;
    int nearest = 0;
    int index = 0;
    size_t found = 0;
    for (size_t i = 0; i < o->count; i++) {
        index = mark_at(o, i, -1) ? index + 1 : 0;
        if (!is_renamed && strcmp(o->line[i].function, a->function) != 0)
            continue;

        const int score = line_score(a, o, i);
        const int distance = abs(index - (int)a->index);
        if (score < best)
            continue;
        if (!found++ || score > best || distance < nearest) {
            best = score;
            nearest = distance;
            *at = i;
        }
    }
    return is_renamed ? found == 1 : found > 0;
}
