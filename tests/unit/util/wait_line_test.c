#include "util/wait_line.h"

#include <poll.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/check.h"
#include "util/term.h"

#define PATIENCE_MS 60000
#define ERASE "\r\033[K"

/* A command on a terminal, which works until the test lets it go on. */
struct command {
    pid_t pid;
    int terminal;
    int go_on[2];
    char screen[1 << 16];
    size_t length;
};

static void work(const struct command *c)
{
    char byte;
    if (read(c->go_on[0], &byte, 1) != 1)
        _exit(1);
}

static void command_start(struct command *c, void (*body)(const struct command *c))
{
    *c = (struct command){0};
    assert_int_equal(pipe(c->go_on), 0);
    fflush(NULL);
    c->pid = forkpty(&c->terminal, NULL, NULL, NULL);
    if (c->pid < 0)
        skip(); /* A sandbox without /dev/pts has no terminals. */
    if (c->pid)
        return;

    close(c->go_on[1]);
    wait_line_start("explain");
    body(c);
    wait_line_stop();
    _exit(0);
}

/* False: the command has ended. */
static bool screen_read(struct command *c)
{
    assert_int_equal(poll(&(struct pollfd){.fd = c->terminal, .events = POLLIN}, 1, PATIENCE_MS), 1);
    const ssize_t got = read(c->terminal, c->screen + c->length, sizeof c->screen - 1 - c->length);
    c->length += got > 0 ? (size_t)got : 0;
    return got > 0;
}

/* Lets the command go on once the screen shows the step. Returns the seconds in that line. */
static long step_await(struct command *c, const char *step)
{
    const char *line;
    while (!(line = strstr(c->screen, step)) || !strstr(line, " s"))
        assert_true(screen_read(c));
    assert_int_equal(write(c->go_on[1], "", 1), 1);
    return strtol(line + strlen(step), NULL, 10);
}

static void command_await(struct command *c)
{
    int status;
    while (screen_read(c))
        ;
    assert_int_equal(waitpid(c->pid, &status, 0), c->pid);
    assert_int_equal(status, 0);
    close(c->terminal);
    close(c->go_on[0]);
    close(c->go_on[1]);
}

static void answer_in_two_parts(const struct command *c)
{
    struct progress bar = {.what = "comparing states"};
    work(c);
    puts("first screen");
    progress_step(&bar, 1, 2);
    work(c);
    progress_finish(&bar);
    fputs("a warning\n", stderr);
}

static void one_line_counts_on_and_gives_way_to_output(void **state)
{
    (void)state;
    static struct command c;
    command_start(&c, answer_in_two_parts);
    const long first = step_await(&c, "\rdrd explain: reading the run, ");
    const long second = step_await(&c, "\rdrd explain: comparing states, ");
    command_await(&c);

    assert_true(first >= 1 && second > first);
    assert_non_null(strstr(c.screen, ERASE "first screen\r\n"));
    assert_string_equal(strstr(c.screen, ERASE "a warning"), ERASE "a warning\r\n");
    assert_null(strchr(c.screen, '%'));
}

static void wait_silently(const struct command *c)
{
    work(c);
}

static void the_line_is_gone_at_the_end(void **state)
{
    (void)state;
    static struct command c;
    command_start(&c, wait_silently);
    step_await(&c, "reading the run, ");
    command_await(&c);
    assert_string_equal(c.screen + c.length - strlen(ERASE), ERASE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_line_counts_on_and_gives_way_to_output),
        cmocka_unit_test(the_line_is_gone_at_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
