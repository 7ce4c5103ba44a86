/* One request to one node. */
#include "workload/service/service.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"

#define PIECE 16384

struct answer command_ask(const char *command, const char *directory, char *const *variables, uint64_t patience)
{
    int end[2];
    if (pipe2(end, O_CLOEXEC))
        workload_unchecked("cannot create a pipe");
    const uint64_t deadline = workload_now() + patience;
    const pid_t pid = shell_start(command, directory, variables, -1, end[1]);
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
        if (kind == REQUEST_HTTP)
            answer_drop_interim(&bytes);
        goes_on = size && !answer_parse(&a, kind, &bytes, size < 0);
    }
    close(fd);
    free(bytes.data);
    return a.text ? a : (struct answer){.kind = ANSWER_NONE, .text = xstrdup(e.message)};
}

bool service_names(const struct service *s, const char *request, const char *placeholder)
{
    return request_names(request, placeholder) || (s->client && request_names(s->client, placeholder));
}

bool request_reaches_each_node(const struct service *s, const char *request, enum request_kind kind)
{
    return kind < REQUEST_COMMAND || service_names(s, request, "PORT") || service_names(s, request, "NODE") ||
           service_names(s, request, "HOST");
}

enum request_kind exchange_kind(const struct exchange *x)
{
    return x->kind == OPERATION_PUT ? x->node->service->put_kind : x->node->service->get_kind;
}

static struct request_words words_of(const struct exchange *x, char port[TEXT_MAX])
{
    text_number(x->port.number, port, TEXT_MAX);
    return (struct request_words){x->write->key, x->write->value, x->port.host, port, x->node->line->name};
}

char *exchange_fill(const struct exchange *x, const char *request)
{
    char port[TEXT_MAX];
    const struct request_words words = words_of(x, port);
    return request_fill(request, &words);
}

static struct answer request_send(const struct exchange *x, const char *filled)
{
    struct node *n = x->node;
    const enum request_kind kind = exchange_kind(x);
    if (!x->port.number)
        return (struct answer){.kind = ANSWER_UNSENT, .text = xstrdup("the node listens on no port for clients")};
    if (kind == REQUEST_COMMAND)
        return command_ask(filled, NULL, NULL, n->service->patience);

    char port[TEXT_MAX];
    const struct request_words words = words_of(x, port);
    char *text = kind == REQUEST_LINE ? request_fill(n->service->client, &words) : request_encode(kind, filled, &words);
    const struct answer a = kind == REQUEST_LINE ? program_ask(n, text, filled) : socket_ask(n, kind, text);
    free(text);
    return a;
}

static void ask(struct exchange *x, const char *request)
{
    char *filled = exchange_fill(x, request);
    exchange_begin(x, filled);
    exchange_end(x, request_send(x, filled));
    free(filled);
    x->node->answers |= x->answer.kind >= ANSWER_REFUSED;
    target_note(x);
}

/* Keys and values have only letters and digits, and are valid base64 too, so they need no escapes anywhere. A real run
 * leaves its data behind, and some services refuse a key that exists. */
struct write *service_put(struct node *n, struct write *replaces)
{
    struct service *s = n->service;
    struct write *w = xcalloc(1, sizeof *w);
    const unsigned number = (unsigned)s->writes % 10000000;
    *ARRAY_ADD(s->write, s->writes) = w;
    *w = (struct write){.put = exchange_create(n, OPERATION_PUT, w), .replaces = replaces};
    const int digits = number >= 1000 ? 7 : 3;
    snprintf(w->key, sizeof w->key, "%sk%0*u", s->is_simulated ? "" : s->tag, digits, number);
    snprintf(w->value, sizeof w->value, "v%07u%s", number, s->tag);
    if (replaces) {
        text_copy(replaces->key, w->key, sizeof w->key);
        replaces->replaced_by = w;
    }
    ask(w->put, s->put);
    w->answered = workload_now();
    if (!w->known && write_is_acknowledged(w))
        w->known = w->answered;
    return w;
}

const struct exchange *service_get(struct node *n, struct write *w)
{
    struct exchange *x = exchange_create(n, OPERATION_GET, w);
    ask(x, n->service->get);
    return x;
}

bool service_shows(struct node *n, struct write *w)
{
    return answer_shows(&service_get(n, w)->answer, w->value);
}

size_t round_put(struct service *s)
{
    const size_t first = s->writes;
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        target_renew(n);
        service_put(n, NULL);
    }
    return first;
}

bool write_is_readable(struct write *w)
{
    struct service *s = w->put->node->service;
    for (struct node *n = s->node; w->put->answer.kind == ANSWER_GIVEN && n < s->node + s->nodes; n++) {
        if (service_shows(n, w))
            return true;
    }
    return false;
}
