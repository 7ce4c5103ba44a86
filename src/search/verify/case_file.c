/* A case as text: one keyword and its value per line. */
#include "verify/case.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "runner/native.h"
#include "store/fault.h"
#include "store/origin.h"
#include "trace/watch.h"
#include "util/alloc.h"
#include "util/git.h"
#include "util/text.h"
#include "util/textfile.h"
#include "verify/relocation.h"

#define HEAD "drd-verify"
#define VERSION "1"
#define BLANKS " \t\r"
#define FILE_MOST (1 << 20) /* bytes */

/* ---- reading ---- */

static char *word_next(char **rest)
{
    char *word = *rest + strspn(*rest, BLANKS);
    char *end = word + strcspn(word, BLANKS);
    *rest = *end ? end + 1 : end;
    *end = 0;
    return word;
}

static bool number_read(const char *word, int base, uint64_t most, uint64_t *value)
{
    char *end;
    errno = 0;
    *value = strtoull(word, &end, base);
    return isxdigit((unsigned char)*word) && !*end && !errno && *value <= most;
}

static bool text_read(const char *value, char *out, size_t size)
{
    text_copy(value, out, size);
    return strlen(value) < size;
}

static bool read_test(struct verify_case *c, char *value)
{
    return text_read(value, c->test, sizeof c->test);
}

static bool read_release(struct verify_case *c, char *value)
{
    return *value && text_read(value, c->release, sizeof c->release);
}

static bool failure_read(struct case_failure *f, char *value)
{
    const char *kind = word_next(&value);
    *f = (struct case_failure){0};
    while (f->kind < TRIAGE_BROKEN && strcasecmp(kind, triage_kinds[f->kind].id) != 0)
        f->kind++;
    return f->kind < TRIAGE_BROKEN && text_read(word_next(&value), f->fingerprint, sizeof f->fingerprint) &&
           *f->fingerprint && text_read(value + strspn(value, BLANKS), f->title, sizeof f->title);
}

static bool read_failure(struct verify_case *c, char *value)
{
    return failure_read(&c->failure, value);
}

static bool read_other(struct verify_case *c, char *value)
{
    return failure_read(ARRAY_ADD(c->other, c->others), value);
}

static bool read_select(struct verify_case *c, char *value)
{
    return text_read(value, c->select, sizeof c->select);
}

static bool read_suite(struct verify_case *c, char *value)
{
    return text_read(value, c->suite, sizeof c->suite);
}

static bool read_directory(struct verify_case *c, char *value)
{
    return text_read(value, c->directory, sizeof c->directory);
}

/* Reads one word with the quotes of a shell, in place. Nothing is expanded. NULL if a quote is not closed. */
static char *shell_word_next(char **rest)
{
    char *word = *rest;
    char *from = word;
    char *to = word;
    char quote = 0;
    for (; *from && (quote || !strchr(BLANKS, *from)); from++) {
        const bool is_escape = *from == '\\' && from[1] && (!quote || (quote == '"' && strchr("\"\\$`", from[1])));
        if (is_escape)
            *to++ = *++from;
        else if (*from == quote)
            quote = 0;
        else if (!quote && (*from == '\'' || *from == '"'))
            quote = *from;
        else
            *to++ = *from;
    }
    *rest = from + strspn(from, BLANKS);
    *to = 0;
    return quote ? NULL : word;
}

static bool read_command(struct verify_case *c, char *value)
{
    if (c->command.count)
        return false;
    while (*value) {
        const char *word = shell_word_next(&value);
        if (!word)
            return false;
        words_add(&c->command, word);
    }
    return c->command.count > 0;
}

static bool read_seed(struct verify_case *c, char *value)
{
    return number_read(value, 10, UINT64_MAX, &c->seed);
}

static bool read_recovery(struct verify_case *c, char *value)
{
    return number_read(value, 10, INT32_MAX, &c->recovery);
}

/* The fields are those of the project's drd.probes, or of a new guess. */
static bool read_watch(struct verify_case *c, char *value)
{
    c->watch = c->watch ?: xstrdup(WATCH_GUESS);
    return !*value;
}

static bool read_variation(struct verify_case *c, char *value)
{
    const char *name = word_next(&value);
    const char *also = word_next(&value);
    c->needs_clock = !strcasecmp(also, "clock");
    for (c->variation = 0; c->variation < VARIATIONS; c->variation++)
        if (!strcasecmp(name, case_variation_names[c->variation]))
            return (c->needs_clock || !*also) && !*value;
    return false;
}

static bool read_before(struct verify_case *c, char *value)
{
    uint64_t failed;
    uint64_t runs;
    if (!number_read(word_next(&value), 10, CASE_RUNS_MOST, &failed) || strcasecmp(word_next(&value), "of") != 0 ||
        !number_read(word_next(&value), 10, CASE_RUNS_MOST, &runs))
        return false;
    c->failed = (unsigned)failed;
    c->runs = (unsigned)runs;
    return failed <= runs && !*value;
}

static bool read_survived(struct verify_case *c, char *value)
{
    int64_t ns = 0;
    const bool is_time = fault_duration(value, &ns) && ns >= 0;
    c->survived = (uint64_t)ns;
    return is_time;
}

static bool count_read(const char *word, unsigned *count)
{
    uint64_t value;
    const bool is_number = number_read(word, 10, INT32_MAX, &value);
    *count = (unsigned)value;
    return is_number;
}

static bool need_word_read(struct raft_reach *need, char *word)
{
    const char *name = strsep(&word, "=");
    if (!word && text_is(name, "compared")) {
        need->has_compared = true;
        return true;
    }
    if (!word) {
        need->sight |= sight_of_id(name);
        return sight_of_id(name) != 0;
    }

    if (text_is(name, "nodes"))
        return count_read(word, &need->nodes);
    if (text_is(name, "logs"))
        return count_read(word, &need->logs);
    if (text_is(name, "led"))
        return count_read(word, &need->led);
    return text_is(name, "index") && number_read(word, 10, UINT64_MAX, &need->index);
}

static bool read_needs(struct verify_case *c, char *value)
{
    bool is_good = *value != '\0';
    for (char *word; is_good && *(word = word_next(&value));)
        is_good = need_word_read(&c->need, word);
    return is_good;
}

static bool read_situation(struct verify_case *c, char *value)
{
    uint64_t states = 0;
    const enum situation_kind kind = situation_of_id(word_next(&value));
    const bool is_good =
        kind && number_read(word_next(&value), 16, UINT16_MAX, &states) && count_read(word_next(&value), &c->right);
    c->need.situation = (struct situation){kind, (uint16_t)states};
    return is_good && states && c->right <= CASE_RUNS_MOST && !*value;
}

static bool mark_read(char **rest, uint16_t *mark)
{
    uint64_t value;
    const bool is_mark = number_read(word_next(rest), 16, UINT16_MAX, &value);
    *mark = (uint16_t)value;
    return is_mark;
}

static bool read_place(struct verify_case *c, char *value)
{
    struct anchor *a = ARRAY_ADD(c->anchor, c->anchors);
    char file[SCHEDULE_PLACE];
    unsigned line;
    uint64_t index = 0;
    *a = (struct anchor){0};
    bool is_good = text_read(word_next(&value), a->place, sizeof a->place) &&
                   anchor_place_split(a->place, file, &line) &&
                   text_read(word_next(&value), a->function, sizeof a->function) &&
                   number_read(word_next(&value), 10, INT32_MAX, &index);
    a->index = (unsigned)index;

    for (int i = ANCHOR_REACH; is_good && i--;)
        is_good = mark_read(&value, &a->before[i]);
    is_good = is_good && mark_read(&value, &a->mark);
    for (int i = 0; is_good && i < ANCHOR_REACH; i++)
        is_good = mark_read(&value, &a->after[i]);
    return is_good && !*value;
}

static const struct keyword {
    const char *name;
    const char *expected;
    bool (*read)(struct verify_case *c, char *value);
} keywords[] = {
    {"release", "a version of DRD, as drd --version prints it", read_release},
    {"test", "a shorter name", read_test},
    {"select", "a shorter name", read_select},
    {"suite", "a shorter name", read_suite},
    {"failure", "a kind such as check, a fingerprint and a title", read_failure},
    {"other", "a kind such as check, a fingerprint and a title", read_other},
    {"needs", "words such as nodes=3 logs=3 led=1 index=2 compared log commits", read_needs},
    {"situation", "a name, hexadecimal states and a number of runs, such as behind 400 0", read_situation},
    {"directory", "a shorter path", read_directory},
    {"command", "one command, with all its quotes closed", read_command},
    {"seed", "a number", read_seed},
    {"recover-within", "a number of seconds", read_recovery},
    {"watch-state", "no value", read_watch},
    {"vary", "seed or schedule, and optionally clock", read_variation},
    {"before", "failures and runs, such as 25 of 26", read_before},
    {"survived", "a time, such as 2ms", read_survived},
    {"place", "FILE:LINE, a function, an index and 11 marks", read_place},
};

static bool step_read(struct verify_case *c, const char *value, struct drd_error *e)
{
    struct plan one;
    struct drd_error why = {0};
    if (!plan_read(&one, value, &why)) {
        const char *after_line = strstr(why.message, ": ");
        return error_set(e, DRD_EXIT_USAGE, "%s", after_line ? after_line + 2 : why.message);
    }
    const bool is_added = !one.count || plan_add(&c->plan, one.step, e);
    c->plan.is_of_earlier_release |= one.is_of_earlier_release;
    plan_fini(&one);
    return is_added;
}

static bool line_read(struct verify_case *c, char *line, bool *has_head, struct drd_error *e)
{
    text_trim_end(line, BLANKS);
    const char *name = word_next(&line);
    char *value = line + strspn(line, BLANKS);
    if (!*name || *name == '#')
        return true;

    if (!*has_head) {
        *has_head = !strcasecmp(name, HEAD);
        if (*has_head && strcmp(value, VERSION) != 0)
            return error_set(e, DRD_EXIT_USAGE, "format %.20s is not known; upgrade DRD", value);
        return *has_head ||
               error_set(e, DRD_EXIT_USAGE, "not a file of drd verify --save; expected '" HEAD " " VERSION "'");
    }

    if (!strcasecmp(name, "step"))
        return step_read(c, value, e);
    for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++)
        if (!strcasecmp(name, keywords[i].name))
            return keywords[i].read(c, value) ||
                   error_set(e, DRD_EXIT_USAGE, "%s: expected %s", keywords[i].name, keywords[i].expected);
    return error_set(e, DRD_EXIT_USAGE, "%.64s: unknown keyword; see docs/drd-verify.md", name);
}

bool case_parse(struct verify_case *c, const char *text, struct drd_error *e)
{
    *c = (struct verify_case){0};
    if (strlen(text) > FILE_MOST)
        return error_set(e, DRD_EXIT_USAGE, "longer than 1 MiB, so not a file of drd verify --save");

    char *copy = xstrdup(text);
    char *rest = copy;
    bool has_head = false;
    bool is_good = true;
    for (unsigned number = 1; is_good && rest; number++)
        is_good = line_read(c, strsep(&rest, "\n"), &has_head, e) || error_wrap(e, "line %u", number);
    free(copy);
    if (c->plan.is_of_earlier_release)
        *c->release = 0;
    c->is_of_other_release = !text_is(c->release, version_full());

    if (is_good && (!*c->failure.fingerprint || !c->command.count))
        return error_set(e, DRD_EXIT_USAGE, "the line '%s' is missing; write the file again with drd verify --save",
                         *c->failure.fingerprint ? "command" : "failure");
    return is_good;
}

bool case_is_file(const char *path)
{
    struct stat file;
    if (stat(path, &file) || !S_ISREG(file.st_mode))
        return false;
    if (text_ends(path, CASE_SUFFIX))
        return true;

    char *text = file.st_size <= FILE_MOST ? textfile_read(path, DRD_EXIT_USAGE, NULL) : NULL;
    const bool has_head = text && !strncasecmp(text, HEAD " ", strlen(HEAD " "));
    free(text);
    return has_head;
}

/* A job's container may lack git, or git may refuse a checkout of another user. */
static bool is_in_checkout(const char *path)
{
    char head[80];
    char here[PATH_MAX];
    char top[PATH_MAX];
    char file[PATH_MAX];
    return git_head(head, sizeof head) && getcwd(here, sizeof here) && checkout_top_find(here, top) &&
           realpath(path, file) && text_is_below(file, top);
}

/* Only the repository of the current directory is asked, because a download may bring its own. */
bool case_is_own(const char *path)
{
    if (origin_text_is_local(path))
        return true;

    struct native_result r;
    char *const list[] = {"git", "--literal-pathspecs", "ls-files", "-t", "--cached", "--modified",
                          "--",  (char *)path,          NULL};
    const bool is_listed = native_run(&(struct native_command){.word = list}, &r, NULL) && !r.status;
    const bool is_own = is_listed ? text_starts(r.output, "H ") && !strstr(r.output, "\nC ") : is_in_checkout(path);
    native_result_fini(&r);
    return is_own;
}

static bool home_find(const char *path, char home[PATH_MAX], struct drd_error *e)
{
    char copy[PATH_MAX];
    text_copy(path, copy, sizeof copy);
    return realpath(dirname(copy), home) || error_set_errno(e, DRD_EXIT_FATAL, "cannot open the directory of %s", path);
}

bool case_load(struct verify_case *c, const char *path, struct drd_error *e)
{
    char home[PATH_MAX];
    *c = (struct verify_case){0};
    char *text = textfile_read(path, DRD_EXIT_FATAL, e);
    const bool is_read = text && (case_parse(c, text, e) || error_wrap(e, "%s", path)) && home_find(path, home, e);
    free(text);
    if (!is_read || *c->directory == '/')
        return is_read;

    char *joined = xasprintf("%s/%s", home, c->directory);
    text_copy(joined, c->directory, sizeof c->directory);
    free(joined);
    return true;
}

/* ---- writing ---- */

/* A value ends with its line, so control characters become blanks. */
static void value_print(const char *name, const char *value, size_t length, FILE *out)
{
    fprintf(out, "%-10s ", name);
    for (size_t i = 0; i < length; i++)
        fputc(iscntrl((unsigned char)value[i]) ? ' ' : value[i], out);
    fputc('\n', out);
}

static void lines_print(const char *name, const char *text, FILE *out)
{
    while (text && *text) {
        const size_t length = strcspn(text, "\n");
        if (length && *text != '#')
            value_print(name, text, length, out);
        text += length + (text[length] != 0);
    }
}

static void place_print(const struct anchor *a, FILE *out)
{
    fprintf(out, "place      %s %s %u ", a->place, a->function, a->index);
    for (int i = ANCHOR_REACH; i--;)
        fprintf(out, " %x", a->before[i]);
    fprintf(out, "  %x ", a->mark);
    for (int i = 0; i < ANCHOR_REACH; i++)
        fprintf(out, " %x", a->after[i]);
    fputc('\n', out);
}

static void command_print(char *const *command, FILE *out)
{
    fputs("command   ", out);
    for (; *command; command++) {
        const bool is_flag = **command == '-' && isalpha((unsigned char)(*command)[strspn(*command, "-")]);
        const size_t dashes = is_flag ? strspn(*command, "-") : 0; /* text_shell would quote them */
        fprintf(out, " %.*s", (int)dashes, *command);
        text_shell(*command + dashes, out);
    }
    fputc('\n', out);
}

static void failure_print(const char *name, const struct case_failure *f, FILE *out)
{
    char *value = xasprintf("%s %s %s", triage_kinds[f->kind].id, f->fingerprint, f->title);
    value_print(name, value, strlen(value), out);
    free(value);
}

static void need_print(const struct raft_reach *need, FILE *out)
{
    fprintf(out, "needs      nodes=%u logs=%u led=%u index=%" PRIu64 "%s", need->nodes, need->logs, need->led,
            need->index, need->has_compared ? " compared" : "");
    for (unsigned bit = 1; bit <= need->sight; bit <<= 1) {
        if (need->sight & bit)
            fprintf(out, " %s", sight_id(bit));
    }
    fputc('\n', out);
}

void case_print(const struct verify_case *c, FILE *out)
{
    char *steps = plan_text(&c->plan);
    fputs(HEAD " " VERSION "\n", out);
    /* The counts stay those of the release that measured them. */
    lines_print("release", c->is_of_other_release ? c->release : version_full(), out);
    if (*c->test)
        value_print("test", c->test, strlen(c->test), out);
    failure_print("failure", &c->failure, out);
    if (c->need.nodes || c->need.sight)
        need_print(&c->need, out);
    if (c->need.situation.kind)
        fprintf(out, "situation  %s %x %u\n", situation_rows[c->need.situation.kind].id, c->need.situation.states,
                c->right);
    for (size_t i = 0; i < c->others; i++)
        failure_print("other", &c->other[i], out);
    if (*c->directory)
        value_print("directory", c->directory, strlen(c->directory), out);
    command_print(c->command.word, out);
    if (*c->select)
        value_print("select", c->select, strlen(c->select), out);
    if (*c->suite)
        value_print("suite", c->suite, strlen(c->suite), out);

    fprintf(out, "seed       %" PRIu64 "\nvary       %s%s\n", c->seed, case_variation_names[c->variation],
            c->needs_clock ? " clock" : "");
    if (c->recovery)
        fprintf(out, "recover-within %" PRIu64 "\n", c->recovery);
    if (c->watch)
        fputs("watch-state\n", out);
    lines_print("step", steps, out);
    for (size_t i = 0; i < c->anchors; i++)
        place_print(&c->anchor[i], out);

    if (c->runs)
        fprintf(out, "before     %u of %u\n", c->failed, c->runs);
    if (c->survived >= 1000)
        fprintf(out, "survived   %" PRIu64 "us\n", c->survived / 1000);
    free(steps);
}

/* The path from one absolute directory to another. */
static void path_relative(const char *from, const char *to, char out[PATH_MAX])
{
    char *start = xasprintf("%s/", strcmp(from, "/") ? from : "");
    char *goal = xasprintf("%s/", strcmp(to, "/") ? to : "");
    size_t shared = 0;
    for (size_t i = 0; start[i] && start[i] == goal[i]; i++)
        if (start[i] == '/')
            shared = i + 1;

    size_t used = 0;
    for (const char *at = start + shared; *at && used + 4 < PATH_MAX; at++)
        if (*at == '/')
            used += (size_t)sprintf(out + used, "../");
    text_copy(goal + shared, out + used, PATH_MAX - used);
    if (*out)
        out[strlen(out) - 1] = 0;
    free(start);
    free(goal);
}

bool case_print_for(const struct verify_case *c, const char *path, FILE *out, struct drd_error *e)
{
    char home[PATH_MAX];
    char directory[PATH_MAX];
    for (char **word = c->command.word; *word; word++)
        for (const char *at = *word; *at; at++)
            if (iscntrl((unsigned char)*at))
                return error_set(e, DRD_EXIT_USAGE,
                                 "cannot save a command with a line break or tab; put it in a script");
    if (!home_find(path, home, e))
        return false;
    if (!realpath(*c->directory ? c->directory : ".", directory))
        return error_set_errno(e, DRD_EXIT_FATAL, "cannot open %s", c->directory);

    struct verify_case saved = *c;
    path_relative(home, directory, saved.directory);
    case_print(&saved, out);
    return true;
}
