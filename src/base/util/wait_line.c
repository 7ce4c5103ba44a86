#include "util/wait_line.h"

#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/units.h"

#define SILENCE_MOST (3 * SECOND / 2) /* With one interval more, the line is there before two seconds have passed. */
#define INTERVAL (SECOND / 4)
#define ERASE "\r\033[K"

enum destination { TO_FILE, TO_TERMINAL, TO_PROGRAM };

struct outlet {
    FILE *stream;
    enum destination destination;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for `line`, and for writing to the terminal */

static struct {
    const char *command; /* NULL: there is no line */
    const char *step;
    uint64_t started, last_output;
    bool is_over;
    bool is_visible;
    bool is_row_taken; /* The command's output has not ended its line. */
} line;

static void terminal_write(const char *text)
{
    /* A line that cannot be written is no reason to fail a command. */
    (void)!write(STDERR_FILENO, text, strlen(text));
}

static void line_erase(void)
{
    if (line.is_visible)
        terminal_write(ERASE);
    line.is_visible = false;
}

static bool is_in_background(void)
{
    const pid_t foreground = tcgetpgrp(STDERR_FILENO);
    return foreground > 0 && foreground != getpgrp();
}

static void line_draw(void)
{
    const uint64_t now = monotonic_ns();
    if (line.is_row_taken || now - line.last_output < SILENCE_MOST || is_in_background())
        return;

    char words[128];
    snprintf(words, sizeof words, "drd %s: %s, %llu s", line.command, line.step ?: "reading the run",
             (unsigned long long)((now - line.started) / SECOND));

    /* A line that wraps cannot be drawn again in place. */
    struct winsize size = {0};
    ioctl(STDERR_FILENO, TIOCGWINSZ, &size);
    const int room = size.ws_col ? size.ws_col - 1 : (int)sizeof words;

    char text[sizeof words + sizeof ERASE];
    snprintf(text, sizeof text, "\r%.*s\033[K", room, words);
    terminal_write(text);
    line.is_visible = true;
}

static void *line_run(void *unused)
{
    for (bool is_over = false; !is_over;) {
        nanosleep(&(struct timespec){.tv_nsec = INTERVAL}, NULL);
        pthread_mutex_lock(&lock);
        is_over = line.is_over;
        if (!is_over)
            line_draw();
        pthread_mutex_unlock(&lock);
    }
    return unused;
}

/* ---- the command's own output ---- */

static ssize_t outlet_write(void *cookie, const char *data, size_t size)
{
    const struct outlet *o = cookie;
    pthread_mutex_lock(&lock);
    if (size && o->destination != TO_FILE) {
        line_erase();
        line.last_output = monotonic_ns();
        line.is_row_taken = data[size - 1] != '\n';
        /* A pager, or another reader of a pipe, may write to the terminal at any time from now on. */
        line.is_over |= o->destination == TO_PROGRAM;
    }
    const bool is_written = fwrite(data, 1, size, o->stream) == size && !fflush(o->stream);
    pthread_mutex_unlock(&lock);
    return is_written ? (ssize_t)size : 0;
}

static FILE *outlet_open(struct outlet *o, FILE *stream, int descriptor)
{
    struct stat st;
    *o = (struct outlet){stream, TO_FILE};
    if (isatty(descriptor))
        o->destination = TO_TERMINAL;
    else if (!fstat(descriptor, &st) && (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode)))
        o->destination = TO_PROGRAM;

    fflush(stream);
    FILE *filter = fopencookie(o, "w", (cookie_io_functions_t){.write = outlet_write});
    if (!filter)
        out_of_memory(sizeof *o);
    setvbuf(filter, NULL, _IONBF, 0);
    return filter;
}

/* ---- starting and stopping ---- */

static void fork_prepare(void)
{
    pthread_mutex_lock(&lock);
}

static void fork_end_in_parent(void)
{
    pthread_mutex_unlock(&lock);
}

static void fork_end_in_child(void)
{
    line.is_over = true; /* The child has no thread, and draws no bars either. It may erase the parent's line. */
    pthread_mutex_unlock(&lock);
}

/* The thread blocks all signals, because a tracer waits for them in the main thread. */
static bool thread_start(void)
{
    sigset_t all, old;
    pthread_t thread;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    const bool is_started = !pthread_create(&thread, NULL, line_run, NULL);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (is_started)
        pthread_detach(thread);
    return is_started;
}

void wait_line_start(const char *command)
{
    static struct outlet output, errors;
    assert(!line.command);
    if (!isatty(STDERR_FILENO))
        return;

    line.command = command;
    line.started = line.last_output = monotonic_ns();
    if (!thread_start()) {
        line.command = NULL;
        return;
    }
    pthread_atfork(fork_prepare, fork_end_in_parent, fork_end_in_child);
    stdout = outlet_open(&output, stdout, STDOUT_FILENO);
    stderr = outlet_open(&errors, stderr, STDERR_FILENO);
}

void wait_line_stop(void)
{
    pthread_mutex_lock(&lock);
    line_erase();
    line.is_over = true;
    pthread_mutex_unlock(&lock);
}

bool wait_line_name(const char *step)
{
    if (!line.command)
        return false;
    pthread_mutex_lock(&lock);
    line.step = step;
    pthread_mutex_unlock(&lock);
    return true;
}
