/* One request to one node. */
#include "workload/service/service.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"

#define ANSWER_MOST (1 << 20)
#define PIECE 16384
#define QUOTED_COLUMNS 100

struct answer command_ask(const char *command, const char *directory, uint64_t patience)
{
    int end[2];
    if (pipe2(end, O_CLOEXEC))
        workload_unchecked("cannot create a pipe");
    const uint64_t deadline = workload_now() + patience;
    const pid_t pid = shell_start(command, directory, NULL, end[1]);
    close(end[1]);

    struct buffer output = {0};
    char piece[PIECE];
    struct pollfd wanted = {.fd = end[0], .events = POLLIN};
    while (output.length < ANSWER_MOST && workload_now() < deadline && workload_poll(&wanted, 1, deadline)) {
        const ssize_t size = read(end[0], piece, sizeof piece);
        if (size <= 0)
            break;
        buffer_add(&output, piece, (size_t)size);
    }
    close(end[0]);

    int status = 0;
    for (uint64_t pause = MILLISECOND; !waitpid(pid, &status, WNOHANG); pause *= 2) {
        if (workload_now() >= deadline)
            kill(-pid, SIGKILL);
        workload_sleep(pause);
    }
    struct answer a = {.kind = ANSWER_NONE, .status = WEXITSTATUS(status)};
    if (WIFEXITED(status))
        a.kind = a.status ? ANSWER_REFUSED : ANSWER_GIVEN;
    a.text = WIFEXITED(status) ? answer_text(output.data, output.length) : xstrdup("no answer in time");
    free(output.data);
    return a;
}

static struct answer socket_ask(const struct node *n, enum request_kind kind, const char *request)
{
    const uint64_t deadline = workload_now() + n->service->patience;
    struct drd_error e = {.message = "an answer of more than 1 MiB"};
    const int fd = tcp_connect_to(n->target.host, (uint16_t)n->target.number, deadline, &e);
    if (fd < 0)
        return (struct answer){.kind = ANSWER_UNSENT, .text = xstrdup(e.message)};

    struct answer a = {0};
    struct buffer bytes = {0};
    char piece[PIECE];
    bool goes_on = tcp_send(fd, request, strlen(request), deadline, &e);
    while (goes_on && bytes.length < ANSWER_MOST) {
        const long size = tcp_receive(fd, piece, sizeof piece, deadline, &e);
        if (size > 0)
            buffer_add(&bytes, piece, (size_t)size);
        goes_on = size && !answer_parse(&a, kind, &bytes, size < 0);
    }
    close(fd);
    free(bytes.data);
    return a.text ? a : (struct answer){.kind = ANSWER_NONE, .text = xstrdup(e.message)};
}

static struct request_words words_of(const struct node *n, const struct write *w, char port[TEXT_MAX])
{
    text_number(n->target.number, port, TEXT_MAX);
    return (struct request_words){w->key, w->value, n->target.host, port, n->line->name};
}

static struct answer request_send(struct node *n, enum request_kind kind, const char *filled,
                                  const struct request_words *words)
{
    if (!n->target.number)
        return (struct answer){.kind = ANSWER_UNSENT, .text = xstrdup("the node listens on no port")};
    if (kind == REQUEST_COMMAND)
        return command_ask(filled, NULL, n->service->patience);
    char *bytes = request_encode(kind, filled, words);
    const struct answer a = socket_ask(n, kind, bytes);
    free(bytes);
    return a;
}

static void ask(struct exchange *x, enum request_kind kind, const char *request)
{
    struct node *n = x->node;
    char port[TEXT_MAX];
    const struct request_words words = words_of(n, x->write, port);
    char *filled = request_fill(request, &words);
    exchange_begin(x, filled);
    exchange_end(x, request_send(n, kind, filled, &words));
    n->answers |= x->answer.kind >= ANSWER_REFUSED;
    free(filled);
}

/* Keys and values have only letters and digits, and are valid base64 too, so they need no escapes anywhere. A real run
 * leaves its data behind, and some services refuse a key that exists. */
struct write *service_put(struct node *n, struct write *replaces)
{
    struct service *s = n->service;
    struct write *w = xcalloc(1, sizeof *w);
    const unsigned number = (unsigned)s->writes % 10000000;
    *ARRAY_ADD(s->write, s->writes) = w;
    *w = (struct write){.put = {.kind = OPERATION_PUT, .node = n, .write = w}, .replaces = replaces};
    snprintf(w->key, sizeof w->key, "%sk%03u", s->is_simulated ? "" : s->tag, number);
    snprintf(w->value, sizeof w->value, "v%07u%s", number, s->tag);
    if (replaces) {
        text_copy(replaces->key, w->key, sizeof w->key);
        replaces->replaced_by = w;
    }
    ask(&w->put, s->put_kind, s->put);
    w->answered = workload_now();
    if (!w->known && write_is_acknowledged(w))
        w->known = w->answered;
    return w;
}

const struct exchange *service_get(struct node *n, struct write *w)
{
    struct exchange *x = xmalloc(sizeof *x);
    *x = (struct exchange){.kind = OPERATION_GET, .node = n, .write = w};
    ask(x, n->service->get_kind, n->service->get);
    return x;
}

struct write *write_shown(const struct answer *a, struct write *w)
{
    while (w->replaced_by)
        w = w->replaced_by;
    while (w && !answer_shows(a, w->value))
        w = w->replaces;
    return w;
}

bool service_shows(struct node *n, struct write *w)
{
    return answer_shows(&service_get(n, w)->answer, w->value);
}

bool write_is_acknowledged(const struct write *w)
{
    return w->put.outcome == OPERATION_DONE;
}

/* ---- for people ---- */

char *words_flatten(const char *text)
{
    char *line = xstrdup(text);
    size_t length = 0;
    for (; *text; text++) {
        if (!strchr(" \t\r\n", *text))
            line[length++] = *text;
        else if (length && !strchr(" \t\r\n", text[1]))
            line[length++] = ' ';
    }
    line[length] = '\0';
    return line;
}

static char *text_shorten(const char *text)
{
    char *line = words_flatten(text);
    char *visible = text_visible(line, strlen(line), QUOTED_COLUMNS);
    free(line);
    return visible;
}

/* A JVM first prints the options that DRD has set. */
static const char *own_text(const struct answer *a)
{
    return a->text + (text_starts(a->text, "Picked up JAVA_TOOL_OPTIONS") ? strcspn(a->text, "\n") : 0);
}

char *answer_line(enum request_kind kind, const struct answer *a)
{
    char *text = words_flatten(own_text(a));
    if (a->kind < ANSWER_REFUSED || kind == REQUEST_REDIS)
        return text;
    char *line = xasprintf("status %d%s%s", a->status, *text ? ": " : "", text);
    free(text);
    return line;
}

const char *answer_words(enum request_kind kind, const struct answer *a, char out[WORDS_SIZE])
{
    char *text = text_shorten(own_text(a));
    if (a->kind < ANSWER_REFUSED)
        snprintf(out, WORDS_SIZE, "failed: %s", text);
    else if (kind == REQUEST_REDIS)
        snprintf(out, WORDS_SIZE, "got '%s'", text);
    else
        snprintf(out, WORDS_SIZE, "%s %d and '%s'", kind == REQUEST_HTTP ? "got status" : "ended with status",
                 a->status, text);
    free(text);
    return out;
}

static void exchange_words(const struct node *n, const char *request, const struct write *w, const char *answer,
                           char out[WORDS_SIZE])
{
    char port[TEXT_MAX];
    const struct request_words words = words_of(n, w, port);
    char *filled = request_fill(request, &words);
    char *shown = text_shorten(filled);
    snprintf(out, WORDS_SIZE, "'%s' to %s (port %s) %.200s", shown, n->line->name, port, answer);
    free(shown);
    free(filled);
}

const char *put_words(const struct write *w, char out[WORDS_SIZE])
{
    const struct service *s = w->put.node->service;
    exchange_words(w->put.node, s->put, w, answer_words(s->put_kind, &w->put.answer, (char[WORDS_SIZE]){0}), out);
    return out;
}

const char *get_words(struct node *n, struct write *w, char out[WORDS_SIZE])
{
    const struct answer a = service_get(n, w)->answer;
    exchange_words(n, n->service->get, w, answer_words(n->service->get_kind, &a, (char[WORDS_SIZE]){0}), out);
    return out;
}
