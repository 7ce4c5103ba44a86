#include "failure/node_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "results/lines.h"
#include "util/alloc.h"
#include "util/text.h"

#define LABEL_MOST 24

/* The length of a label such as "nN: ", "node N: " or "NODE: " at the start of the phrase; 0: there is none. */
static size_t label_length(const char *phrase)
{
    const size_t name = strcspn(phrase, ":;,()[]{}");
    if (!name || name > LABEL_MOST || strncmp(phrase + name, ": ", 2) != 0)
        return 0;

    const bool is_named = name >= 4 && !strncmp(phrase + name - 4, "NODE", 4);
    return is_named || phrase[name - 1] == 'N' ? name + 2 : 0;
}

/* Returns the first item of a list, or NULL. `joint` becomes the text between two items: a separator and the label. */
static char *list_find(char *phrase, char joint[LABEL_MOST + 5])
{
    for (char *p = phrase; (p = strpbrk(p, ";,")) != NULL; p++) {
        const size_t label = p[1] == ' ' ? label_length(p + 2) : 0;
        char *first = label ? memmem(phrase, (size_t)(p - phrase), p + 2, label) : NULL;
        if (first) {
            snprintf(joint, LABEL_MOST + 5, "%.*s", (int)label + 2, p);
            return first + label;
        }
    }
    return NULL;
}

/* The last item ends with the phrase, or at the bracket that closes the list. */
static size_t last_item_length(const char *item)
{
    size_t length = 0;
    for (int depth = 0; item[length]; length++) {
        depth += strchr("([{", item[length]) != NULL;
        depth -= strchr(")]}", item[length]) != NULL;
        if (depth < 0)
            break;
    }
    return length;
}

/* The result is never longer than the list was. */
static void list_sort(char *list, const char *joint)
{
    char **item = NULL;
    size_t count = 0;
    char *copy = xstrdup(list);
    char *last = copy;
    for (char *end; (end = strstr(last, joint)) != NULL; last = end + strlen(joint)) {
        *end = '\0';
        *ARRAY_ADD(item, count) = last;
    }
    last[last_item_length(last)] = '\0';
    *ARRAY_ADD(item, count) = last;
    const char *rest = list + (last - copy) + strlen(last);

    qsort(item, count, sizeof *item, text_order);
    for (size_t i = 0; i < count; i++) {
        if (i && !strcmp(item[i], item[i - 1]))
            continue;
        list = mempcpy(list, joint, i ? strlen(joint) : 0);
        list = mempcpy(list, item[i], strlen(item[i]));
    }
    memmove(list, rest, strlen(rest) + 1);
    free(item);
    free(copy);
}

void node_list_phrase(const struct store_process *process, size_t processes, const char *text, char out[PHRASE_MAX])
{
    char phrase[LINES_LONGEST], joint[LABEL_MOST + 5];
    phrase_make(process, processes, text, phrase, sizeof phrase);
    char *list = list_find(phrase, joint);
    if (!list) {
        phrase_make(process, processes, text, out, PHRASE_MAX);
        return;
    }

    list_sort(list, joint);
    snprintf(out, PHRASE_MAX, "%.*s", PHRASE_MAX - 1, phrase);
}
