/* A cluster of one node with an HTTP server, and its client.
 *
 *   node serve              answers until a request for /stop. The query says what becomes of a PUT.
 *   node "PUT /key?fate"... sends these requests
 *   node replay MESSAGE     panics while it applies three entries */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <drd/drd.h>

static const struct sockaddr_un address = {AF_UNIX, "socket"};
static uint64_t term = 1, last;

static void append(const char *operation, const char *key)
{
    char text[64];
    snprintf(text, sizeof text, "%s %s", operation, key);
    drd_append_text(++last, term, drd_digest(text, strlen(text)), text);
}

static void term_begin(void)
{
    drd_term(++term);
    drd_role(term, 2);
    append("no-op", "");
}

static void handle(int client, const char *method, const char *key, const char *fate)
{
    const int fails = !strcmp(fate, "late") || !strcmp(fate, "lost");
    if (!strcmp(method, "PUT"))
        append("put", key);
    if (!fails)
        drd_commit(last);
    dprintf(client, "HTTP/1.1 %s\r\n\r\n%s", fails ? "500 Error" : "200 OK", fails ? "deposed" : "done");
    close(client);

    if (!strcmp(fate, "lost")) {
        drd_term(++term);
        drd_role(term, 0);
        drd_truncate(--last);
    }
    if (fails)
        term_begin();
    drd_commit(last);
}

static int serve(void)
{
    const int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    if (bind(listener, (const struct sockaddr *)&address, sizeof address) || listen(listener, 8))
        return 2;
    term_begin();
    for (;;) {
        char request[256] = "", method[8], key[32], fate[32] = "";
        const int client = accept(listener, NULL, NULL);
        if (read(client, request, sizeof request - 1) <= 0 ||
            sscanf(request, "%7s /%31[^? ]?%31s", method, key, fate) < 2)
            return 2;
        if (!strcmp(key, "stop"))
            return unlink(address.sun_path);
        handle(client, method, key, fate);
    }
}

static void ask(const char *request)
{
    char answer[256];
    const int server = socket(AF_UNIX, SOCK_STREAM, 0);
    while (connect(server, (const struct sockaddr *)&address, sizeof address))
        usleep(10000);
    dprintf(server, "%s HTTP/1.1\r\n\r\n", request);
    while (read(server, answer, sizeof answer) > 0)
        continue;
    close(server);
    usleep(10000);
}

static int replay(const char *message)
{
    drd_term(1);
    append("add", "1122334455667788");
    append("remove", "99aabbccddeeff00");
    append("put", "a");
    drd_commit(last);
    fprintf(stderr, "panic: %s\n\ngoroutine 7 [running]:\nmain.applyEntries(0x2)\n\t/src/kv.go:9 +0x1\n", message);
    return 2;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strchr(argv[1], '/')) {
        for (int i = 1; i < argc; i++)
            ask(argv[i]);
        return 0;
    }
    drd_node(987654321);
    return argc > 2 ? replay(argv[2]) : serve();
}
