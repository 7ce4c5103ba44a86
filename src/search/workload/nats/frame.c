/* Reads what a server sends to a client. */
#include "workload/nats/wire.h"

#include <stdlib.h>
#include <string.h>

#include "util/text.h"

#define LINE_MOST 16384 /* INFO lists the addresses of all servers. */
#define PAYLOAD_MOST (64 << 20)
#define WORDS_MOST 16

/* Cuts `text` in place. Returns 0 if it has too many words. */
static size_t split(char *text, const char *separators, char *word[WORDS_MOST])
{
    size_t count = 0;
    for (char *rest, *w = strtok_r(text, separators, &rest); w; w = strtok_r(NULL, separators, &rest)) {
        if (count == WORDS_MOST)
            return 0;
        word[count++] = w;
    }
    return count;
}

static bool number_read(const char *word, uint64_t *number)
{
    *number = strtoull(word, NULL, 10);
    return !word[strspn(word, "0123456789")];
}

/* The number after the first `label` in the headers */
static uint64_t number_after(const struct nats_frame *f, const char *label)
{
    const char *at = f->headers_size ? memmem(f->headers, f->headers_size, label, strlen(label)) : NULL;
    if (!at)
        return 0;
    uint64_t number = 0;
    for (at += strlen(label); at < f->headers + f->headers_size && *at >= '0' && *at <= '9'; at++)
        number = number * 10 + (uint64_t)(*at - '0');
    return number;
}

uint64_t nats_frame_number(const struct nats_frame *f, const char *header)
{
    char label[80];
    snprintf(label, sizeof label, "\r\n%s: ", header);
    return number_after(f, label);
}

/* MSG SUBJECT SUBSCRIPTION [REPLY] SIZE, or HMSG SUBJECT SUBSCRIPTION [REPLY] HEADERS_SIZE SIZE */
static long message_read(struct nats_frame *f, char *line, const char *body, size_t available)
{
    char *word[WORDS_MOST];
    const bool has_headers = *line == 'H';
    const size_t count = split(line, " \t", word), least = has_headers ? 5 : 4;
    uint64_t size, headers_size = 0;
    if (count != least && count != least + 1)
        return -1;
    if (!number_read(word[2], &f->subscription) || !number_read(word[count - 1], &size))
        return -1;
    if (has_headers && !number_read(word[count - 2], &headers_size))
        return -1;
    if (size > PAYLOAD_MOST || headers_size > size)
        return -1;
    if (available < size + 2)
        return 0;
    if (memcmp(body + size, "\r\n", 2))
        return -1;

    f->verb = NATS_MESSAGE;
    text_copy(word[1], f->subject, sizeof f->subject);
    text_copy(count > least ? word[3] : "", f->reply, sizeof f->reply);
    f->headers = body;
    f->headers_size = headers_size;
    f->payload = body + headers_size;
    f->size = size - headers_size;
    f->status = (int)(number_after(f, "NATS/1.0 ") % 1000);
    return (long)size + 2;
}

long nats_frame_read(struct nats_frame *f, const char *data, size_t size)
{
    *f = (struct nats_frame){.verb = NATS_OTHER};
    const char *end = size ? memmem(data, size < LINE_MOST ? size : LINE_MOST, "\r\n", 2) : NULL;
    if (!end)
        return size < LINE_MOST ? 0 : -1;
    char line[LINE_MOST];
    const size_t length = (size_t)(end - data);
    memcpy(line, data, length);
    line[length] = '\0';

    if (text_starts(line, "MSG ") || text_starts(line, "HMSG ")) {
        const long body = message_read(f, line, end + 2, size - length - 2);
        return body > 0 ? (long)length + 2 + body : body;
    }
    if (text_is(line, "PING"))
        f->verb = NATS_PING;
    else if (text_starts(line, "-ERR "))
        *f = (struct nats_frame){.verb = NATS_ERROR, .payload = data + 5, .size = length - 5};
    else if (!text_starts_any(line, (const char *const[]){"INFO ", "PONG", "+OK", NULL}))
        return -1;
    return (long)length + 2;
}

/* $JS.ACK.STREAM.CONSUMER.COUNT.SEQUENCE.CONSUMER_SEQUENCE.TIME.PENDING. The newer form has a domain and an account
 * before the stream, and may have more at its end. */
bool nats_delivery_read(struct nats_delivery *d, const char *reply)
{
    char copy[256], *word[WORDS_MOST];
    text_copy(reply, copy, sizeof copy);
    const size_t count = split(copy, ".", word), at = count == 9 ? 4 : 6;
    if (!text_starts(reply, "$JS.ACK.") || (count != 9 && count < 11))
        return false;
    return number_read(word[at], &d->count) && number_read(word[at + 1], &d->sequence);
}
