/* Words are made last, and nobody reads them again: no function may search, compare or take apart what a teller wrote.
 * What is to be known of a sentence is in its parts (util/sentence.h), or in the data that it was made of. */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"

/* Those that write a sentence, or a part of one, into a buffer that is followed by its size: by the end of their names.
 */
static const char *const tellers[] = {"_words",        "_label",       "_title",        "_predicate",
                                      "sentence_text", "account_item", "verdict_entry", "words_message",
                                      "words_change",  "words_feed",   "words_incident"};
static const char *const readers[] = {"strstr", "strcasestr", "strcmp", "strncmp", "strcasecmp", "strncasecmp",
                                      "strchr", "strrchr",    "strspn", "strcspn", "strpbrk",    "strtok",
                                      "strsep", "sscanf",     "memmem", "fnmatch", "regexec"};
#define COUNT(list) (sizeof(list) / sizeof *(list))

static int violations;

static int is_letter(char c)
{
    return c && strchr("_abcdefghijklmnopqrstuvwxyz0123456789", c);
}

/* A piece of the source. */
struct piece {
    const char *text;
    size_t length;
};

/* The next call behind `*p`: its name; its arguments are up to the next ';' or '{'. */
static int call_next(const char **p, struct piece *name, struct piece *arguments)
{
    const char *open = strchr(*p, '(');
    if (!open)
        return 0;
    const char *begin = open;
    while (begin > *p && is_letter(begin[-1]))
        begin--;
    *name = (struct piece){begin, (size_t)(open - begin)};
    *arguments = (struct piece){open + 1, strcspn(open + 1, ";{")};
    *p = open + 1;
    return 1;
}

static int ends_with(const struct piece *name, const char *end)
{
    const size_t length = strlen(end);
    return name->length >= length && !memcmp(name->text + name->length - length, end, length);
}

/* The buffer that a teller fills: what stands before ", sizeof". */
static int buffer_of(const struct piece *name, const struct piece *arguments, struct piece *buffer)
{
    const char *size = memmem(arguments->text, arguments->length, ", sizeof", 8), *begin = size;
    int tells = 0;
    for (size_t i = 0; i < COUNT(tellers); i++)
        tells |= ends_with(name, tellers[i]);
    while (tells && begin && begin > arguments->text && (is_letter(begin[-1]) || strchr("->.", begin[-1])))
        begin--;
    *buffer = (struct piece){begin, (size_t)(size - begin)};
    return tells && size && size > begin;
}

static int has_word(const struct piece *in, const struct piece *word)
{
    const char *end = in->text + in->length;
    for (const char *p = in->text; (p = memmem(p, (size_t)(end - p), word->text, word->length)); p += word->length) {
        const int begins = !is_letter(p[-1]) && !strchr(">.", p[-1]);
        if (begins && !is_letter(p[word->length]))
            return 1;
    }
    return 0;
}

static int is_read(const char *body, const struct piece *buffer)
{
    struct piece name, arguments;
    while (call_next(&body, &name, &arguments)) {
        for (size_t i = 0; i < COUNT(readers); i++) {
            if (strlen(readers[i]) == name.length && ends_with(&name, readers[i]) && has_word(&arguments, buffer))
                return 1;
        }
    }
    return 0;
}

static int check_function(const char *body)
{
    struct piece name, arguments, buffer;
    int found = 0;
    for (const char *p = body; call_next(&p, &name, &arguments);)
        found += buffer_of(&name, &arguments, &buffer) && is_read(body, &buffer);
    return found;
}

/* Functions begin and end in the first column. */
static void check_file(const char *path)
{
    char *text = file_text(path);
    for (char *begin = strstr(text, "\n{\n"), *end; begin && (end = strstr(begin, "\n}\n"));
         begin = strstr(end, "\n{\n")) {
        *end = '\0';
        if (check_function(begin)) {
            char *name = begin - 1;
            while (name > text && name[-1] != '\n')
                name--;
            print_error("%s: this function reads words again: %.*s\n", path, (int)(begin - name), name);
            violations++;
        }
        *end = '\n';
    }
    free(text);
}

static void check_folder(const char *path)
{
    DIR *d = opendir(path);
    assert_non_null(d);
    for (struct dirent *entry; (entry = readdir(d));) {
        char inside[PATH_MAX];
        const char *dot = strrchr(entry->d_name, '.');
        snprintf(inside, sizeof inside, "%s/%s", path, entry->d_name);
        if (entry->d_type == DT_DIR && *entry->d_name != '.')
            check_folder(inside);
        else if (dot && !strcmp(dot, ".c"))
            check_file(inside);
    }
    closedir(d);
}

static void no_words_are_read_again(void **state)
{
    (void)state;
    check_folder(DRD_SOURCE_DIR "/src");
    assert_int_equal(violations, 0);
}

static void the_test_itself_sees_readers(void **state)
{
    (void)state;
    assert_int_equal(check_function("{ sentence_text(&s, text, sizeof text); return strstr(text, \"n1\") != NULL; "),
                     1);
    assert_int_equal(
        check_function("{ incident_state_words(i, n, a->state, sizeof a->state); x = !strcmp(a->state, y); "), 1);
    assert_int_equal(check_function("{ sentence_text(&s, text, sizeof text); return strstr(context, \"n1\") != NULL; "),
                     0);
    assert_int_equal(check_function("{ sentence_text(&s, text, sizeof text); fputs(text, out); "), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_test_itself_sees_readers),
        cmocka_unit_test(no_words_are_read_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
