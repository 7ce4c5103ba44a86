/* cut_stream NAME ADDRESS: executes the word in the file NAME.order on Unix streams, and writes NAME.answer.
 * An address that begins with @ is abstract. The answer is "ok", "refused", "closed", or the number of bytes read. */
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static struct sockaddr_un address = {.sun_family = AF_UNIX};
static socklen_t size;
static int listener, stream[16], streams;

/* Each stream gets a byte. */
static const char *all_send(void)
{
    int sent = 0;
    for (int i = 0; i < streams; i++)
        sent += send(stream[i], "x", 1, MSG_NOSIGNAL) == 1;
    return sent ? "ok" : "closed";
}

static const char *all_read(void)
{
    static char text[16];
    long bytes = 0;
    for (int i = 0; i < streams; i++) {
        const long got = recv(stream[i], text, sizeof text, MSG_DONTWAIT);
        bytes += got > 0 ? got : 0;
    }
    snprintf(text, sizeof text, "%d", (int)bytes);
    return !bytes && !recv(stream[streams - 1], text, 1, MSG_DONTWAIT | MSG_PEEK) ? "closed" : text;
}

static const char *execute(const char *order)
{
    if (!strcmp(order, "send"))
        return all_send();
    if (!strcmp(order, "read"))
        return all_read();
    if (!strcmp(order, "accept"))
        return (stream[streams++] = accept(listener, NULL, NULL)) < 0 ? "closed" : "ok";

    const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    if (!strcmp(order, "listen"))
        return bind(listener = fd, (struct sockaddr *)&address, size) || listen(fd, 8) ? "refused" : "ok";
    if (connect(fd, (struct sockaddr *)&address, size))
        return "refused";
    stream[streams++] = fd;
    return "ok";
}

int main(int argc, char **argv)
{
    char order[64], draft[64], answer[64], word[16];
    if (argc != 3)
        return 2;
    snprintf(order, sizeof order, "%s.order", argv[1]);
    snprintf(draft, sizeof draft, "%s.draft", argv[1]);
    snprintf(answer, sizeof answer, "%s.answer", argv[1]);
    snprintf(address.sun_path, sizeof address.sun_path, "%s", argv[2]);
    size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(argv[2]));
    if (*argv[2] == '@')
        *address.sun_path = '\0';

    for (;;) {
        FILE *file;
        while (!(file = fopen(order, "r")))
            usleep(5000);
        if (fscanf(file, "%15s", word) != 1 || fclose(file) || unlink(order) || !strcmp(word, "exit"))
            return 0;
        file = fopen(draft, "w");
        if (!file || fputs(execute(word), file) < 0 || fclose(file) || rename(draft, answer))
            return 1;
    }
}
