/* A server that keeps words, and its client. Usage: shelf ID [REQUEST], with the requests put/WORD, all and id.
 * Server 2 garbles the word "plum", and server 3 drops "fig". With the variable HTTP, answers have headers. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char words[256];

static void word_store(int id, char *word)
{
    if (id == 2 && !strcmp(word, "plum"))
        word[3] = 'g'; /* GARBLES */
    if (id != 3 || strcmp(word, "fig") != 0)
        snprintf(words + strlen(words), sizeof words - strlen(words), " %.16s", word); /* STORES */
}

static void request_serve(int id, int fd)
{
    char request[64] = "";
    if (read(fd, request, sizeof request - 1) > 0 && !strncmp(request, "put/", 4))
        word_store(id, request + 4);
    if (getenv("HTTP"))
        dprintf(fd, "HTTP/1.0 200 OK\r\nLeads: %d\r\n\r\n", id == 1);
    if (!strcmp(request, "id"))
        dprintf(fd, "%d\n", id);
    else
        dprintf(fd, "%d has%s\n", id, strcmp(request, "all") != 0 ? " stored it" : words);
    close(fd);
}

int main(int argc, char **argv)
{
    const int id = argv[1][0] - '0';
    const struct sockaddr_in address = {AF_INET, htons(8000 + id), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (argc > 2) {
        if (connect(fd, (const struct sockaddr *)&address, sizeof address) || dprintf(fd, "%s", argv[2]) < 0)
            return 1;
        while (read(fd, words, sizeof words) > 0)
            continue;
        return 0;
    }
    if (bind(fd, (const struct sockaddr *)&address, sizeof address) || listen(fd, 1))
        return 1;
    for (;;)
        request_serve(id, accept(fd, NULL, NULL));
}
