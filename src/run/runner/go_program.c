/* The programs that `go test` builds, and their flags. */
#include "runner/internal.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "runner/native.h"
#include "store/built.h"
#include "util/alloc.h"
#include "util/processors.h"
#include "util/text.h"

#define PARALLEL_LEAST 4
#define LIST_SECONDS 60
#define COUNT_FLAGS "-test.count --test.count"
#define RUN_FLAGS "-test.run --test.run"

unsigned runner_parallel(void)
{
    const unsigned processors = processors_usable();
    return processors > PARALLEL_LEAST ? processors : PARALLEL_LEAST;
}

struct image {
    char *data; /* NULL: the file is no Go program */
    size_t size;
};

static void image_close(struct image *image)
{
    if (image->data)
        munmap(image->data, image->size);
    *image = (struct image){0};
}

static struct image image_open(const char *path)
{
    struct stat st;
    struct image image = {0};
    const int fd = strchr(path, '/') ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    if (fd < 0)
        return image;
    const bool is_file = !fstat(fd, &st) && S_ISREG(st.st_mode) && st.st_size > 4096;
    char *data = is_file ? mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    close(fd);
    if (data == MAP_FAILED)
        return image;

    /* Go's linker puts a note with its build id into the first page. Other programs are not searched. */
    static const char note[] = "\4\0\0\0Go\0";
    image = (struct image){data, (size_t)st.st_size};
    if (memcmp(data, "\177ELF", 4) != 0 || !memmem(data, 4096, note, sizeof note))
        image_close(&image);
    return image;
}

static const char *image_find(const struct image *image, const char *from, const char *text)
{
    return from ? memmem(from, image->size - (size_t)(from - image->data), text, strlen(text)) : NULL;
}

/* Only `go test` generates a main function that imports testdeps. Even a stripped program has the names of its
 * functions. */
static bool is_test_image(const struct image *image)
{
    return image_find(image, image->data, "testing/internal/testdeps.TestDeps.MatchString");
}

static bool is_test_program(const char *path)
{
    struct image image = image_open(path);
    const bool is_test = is_test_image(&image);
    image_close(&image);
    return is_test;
}

/* Counts the x86-64 instructions "lea REGISTER, [rip + OFFSET]" that point at `target`. Go puts code before constants,
 * at the same distance in the file as in memory. */
static size_t references_count(const struct image *image, const char *target)
{
    enum { LEA = 0x8d, LENGTH = 6, MODE_MASK = 0xc7, MODE_RIP = 0x05 };
    size_t count = 0;
    for (const char *at = image->data; (at = memchr(at, LEA, (size_t)(target - at))); at++) {
        int32_t offset;
        memcpy(&offset, at + 2, sizeof offset);
        count += (at[1] & MODE_MASK) == MODE_RIP && offset == target - at - LENGTH;
    }
    return count;
}

/* Package testing names the flag once, to define it. A comparison with the name has its first eight bytes in an
 * instruction, and any other use has the address of the one constant. */
static bool looks_for_parallel(const struct image *image)
{
    const char *first = image_find(image, image->data, "test.par");
    const char *name = image_find(image, first, "test.parallel");
    if (!name)
        return false;
    const bool is_compared = first < name && first - image->data > 2 && (first[-2] & 0xfe) == 0x48; /* movabs */
    return is_compared || image_find(image, image->data, "-test.parallel") || references_count(image, name) > 1 ||
           image_find(image, name, "/onsi/ginkgo/v2.RunSpecs");
}

/* All tests of a program ask in a row, and the answer takes several passes over its file. */
static bool needs_parallel(const char *path)
{
    static struct stat last;
    static bool needs;
    struct stat st;
    if (stat(path, &st))
        return false;
    if (st.st_ino == last.st_ino && st.st_dev == last.st_dev && st.st_ctime == last.st_ctime)
        return needs;

    struct image image = image_open(path);
    needs =
        is_test_image(&image) && image_find(&image, image.data, "testing.(*T).Parallel") && !looks_for_parallel(&image);
    last = st;
    image_close(&image);
    return needs;
}

void go_names_check(const char *program, struct words *names)
{
    struct image image = image_open(program);
    const char *functions = image.data; /* The names of functions are in one table, so later searches are short. */
    for (size_t i = 0; image.data && i < names->count;) {
        char *name = xasprintf(".%s", names->word[i]);
        const size_t length = strlen(name) + 1;
        const char *at = memmem(functions, image.size - (size_t)(functions - image.data), name, length);
        at = at ? at : memmem(image.data, image.size, name, length);
        functions = at ? at : functions;
        if (at && strcmp(name, ".TestMain") != 0)
            i++;
        else
            words_remove(names, i);
        free(name);
    }
    image_close(&image);
}

static bool sets_parallel(const struct words *command)
{
    for (size_t i = 1; i < command->count; i++)
        if (words_option(&command->word[i], "-test.parallel --test.parallel -test.cpu --test.cpu", ""))
            return true;
    return getenv("GOMAXPROCS") != NULL;
}

bool runner_go_parallel(struct words *command)
{
    /* A program whose first argument is no flag may be a helper that reads os.Args by itself. */
    const bool takes_flags = command->count == 1 || (command->count > 1 && *command->word[1] == '-');
    if (!takes_flags || sets_parallel(command) || !needs_parallel(command->word[0]))
        return false;

    char flag[32];
    snprintf(flag, sizeof flag, "-test.parallel=%u", runner_parallel());
    words_insert(command, 1, flag);
    return true;
}

/* A duration as Go writes it, such as "10m0s". */
static double seconds_of(const char *text)
{
    static const struct {
        const char *name;
        double seconds;
    } units[] = {{"h", 3600}, {"m", 60}, {"s", 1}, {"ms", 1e-3}};
    double seconds = 0;
    while (text && *text) {
        char *unit;
        const double number = strtod(text, &unit);
        const size_t length = strcspn(unit, "0123456789.");
        for (size_t i = 0; i < sizeof units / sizeof *units; i++)
            seconds += words_listed(units[i].name, unit, length) ? number * units[i].seconds : 0;
        text = length ? unit + length : NULL;
    }
    return seconds > 0 ? seconds : 0;
}

void go_test_finish(struct runner_test *t)
{
    t->is_go = true;
    t->seconds = seconds_of(words_value(t->command.word, "-test.timeout --test.timeout"));
    if (runner_go_parallel(&t->command))
        words_add(&t->own_flags, t->command.word[1]);
}

bool runner_is_go_test(char *const *command)
{
    return is_test_program(command[0]);
}

bool runner_go_list(char *const *command, const char *directory, struct words *names)
{
    const char *pattern = words_value(command, RUN_FLAGS);
    const bool takes_flags = !command[1] || *command[1] == '-';
    if (!takes_flags || !is_test_program(command[0]) || (pattern && strchr(pattern, '/')))
        return false;

    struct words list = {0};
    struct native_result r;
    words_add_all(&list, command);
    char *flag = xasprintf("-test.list=%s", pattern && *pattern ? pattern : ".");
    words_insert(&list, 1, flag);
    free(flag);
    const struct native_command native = {.word = list.word, .directory = directory, .seconds = LIST_SECONDS};
    const bool is_listed = native_run(&native, &r, NULL) && !r.status;
    for (char *rest = r.output, *line; is_listed && (line = strsep(&rest, "\n"));)
        if (text_starts(line, "Test") && !strpbrk(line, " \t:=./-"))
            words_add(names, line);
    go_names_check(command[0], names);
    native_result_fini(&r);
    words_fini(&list);
    return is_listed;
}

bool runner_go_select(struct words *command, const char *test, struct drd_error *e)
{
    if (!command->count || !is_test_program(command->word[0]))
        return error_set(e, DRD_EXIT_USAGE, "plan: test %.100s: the command is no Go test program", test);

    struct words selected = {0};
    char *flag = xasprintf("-test.run=^%s$", test);
    words_add_except(&selected, command->word, "", RUN_FLAGS);
    words_insert(&selected, 1, flag);
    free(flag);
    words_fini(command);
    *command = selected;
    return true;
}

bool runner_go_repeat(struct words *out, char *const *command, unsigned count, uint64_t seconds)
{
    const char *own_count = words_value(command, COUNT_FLAGS);
    const double timeout = seconds_of(words_value(command, "-test.timeout --test.timeout"));
    const bool takes_flags = !command[1] || *command[1] == '-';
    const bool conflicts = (own_count && !text_is(own_count, "1")) || (timeout > 0 && timeout < (double)seconds);
    if (!takes_flags || conflicts || !is_test_program(command[0]))
        return false;

    words_fini(out);
    words_add(out, command[0]);
    words_take(out, xasprintf("-test.count=%u", count));
    words_add(out, "-test.failfast");
    words_add_except(out, command + 1, "", COUNT_FLAGS);
    return true;
}

bool runner_go_split(struct runner_tests *tests)
{
    const struct runner_test *whole = tests->test;
    struct runner_tests split = {0};
    struct words names = {0};
    runner_go_list(whole->command.word, whole->directory, &names);
    for (size_t i = 0; i < names.count; i++) {
        struct runner_test *t = ARRAY_ADD(split.test, split.count);
        *t = (struct runner_test){
            .name = xstrdup(names.word[i]), .suite = xstrdup(""), .directory = xstrdup(whole->directory)};
        words_add_all(&t->command, whole->command.word);
        runner_go_select(&t->command, t->name, NULL);
        for (size_t r = 0; r < whole->reports; r++)
            if (words_listed(t->name, whole->report[r]->name, strcspn(whole->report[r]->name, "/")))
                test_report_add(t, whole->report[r]);
        go_test_finish(t);
    }
    words_fini(&names);
    if (!split.count)
        return false;
    runner_tests_fini(tests);
    *tests = split;
    tests_finish(tests, NULL);
    return true;
}

void go_command_clean(struct words *to, char *const *command)
{
    static const char files[] = "-test.testlogfile -test.gocoverdir -test.coverprofile -test.outputdir";
    for (; *command; command++) {
        if (!strcmp(*command, "-test.v=test2json"))
            words_add(to, "-test.v=true");
        else if (!strchr(*command, '=') || !words_option(command, files, ""))
            words_add(to, *command);
    }
}

bool runner_go_adopt(struct words *command, struct drd_error *e)
{
    const char *program = command->count ? command->word[0] : "";
    if (!strstr(program, "/go-build") || !text_ends(program, ".test") || !is_test_program(program))
        return true;

    char directory[PATH_MAX];
    char copy[PATH_MAX];
    if (!built_directory(directory, e) || !built_keep(directory, program, copy, e))
        return false;

    /* `go test -json` needs its framing, so only the log file in the directory that Go deletes is left out. */
    struct words adopted = {0};
    words_add(&adopted, copy);
    for (size_t i = 1; i < command->count; i++)
        if (!text_starts(command->word[i], "-test.testlogfile="))
            words_add(&adopted, command->word[i]);
    runner_go_parallel(&adopted);
    words_fini(command);
    *command = adopted;
    return true;
}
