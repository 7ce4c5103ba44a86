/* Packets of the GDB remote protocol: $DATA#CHECKSUM. The transports are reliable, so nothing is sent twice. */
#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "debugger/debugger.h"
#include "util/alloc.h"
#include "util/digits.h"

#define INTERRUPT 3

static bool fill(struct connection *c)
{
    const ssize_t got = read(c->in, c->buffer, sizeof c->buffer);
    c->at = 0;
    c->size = got > 0 ? (size_t)got : 0;
    c->is_closed |= got <= 0;
    return got > 0;
}

static int byte_read(struct debugger *d)
{
    struct connection *c = &d->connection;
    if (c->at == c->size && (c->is_closed || !debugger_wait(d, c->in) || !fill(c)))
        return EOF;
    return c->buffer[c->at++];
}

static void send_all(struct connection *c, const char *bytes, size_t length)
{
    while (length && !c->is_closed) {
        ssize_t sent = send(c->out, bytes, length, MSG_NOSIGNAL);
        if (sent < 0 && errno == ENOTSOCK)
            sent = write(c->out, bytes, length);
        c->is_closed = sent <= 0;
        bytes += sent > 0 ? sent : 0;
        length -= sent > 0 ? (size_t)sent : 0;
    }
}

bool packet_read(struct debugger *d, char packet[PACKET_MOST + 1])
{
    size_t length = 0;
    int byte;
    while ((byte = byte_read(d)) != EOF && byte != '$')
        ;
    while (byte != EOF && (byte = byte_read(d)) != EOF && byte != '#') {
        if (length < PACKET_MOST)
            packet[length++] = (char)byte;
    }
    packet[length] = 0;
    for (int i = 0; i < 2 && byte != EOF; i++) /* the checksum */
        byte = byte_read(d);
    if (byte != EOF && d->connection.is_acknowledged)
        send_all(&d->connection, "+", 1);
    return byte != EOF;
}

/* A client that has left wants nothing more either. */
bool packet_has_interrupt(struct connection *c)
{
    struct pollfd input = {.fd = c->in, .events = POLLIN};
    if (c->at == c->size && poll(&input, 1, 0) > 0 && !fill(c))
        return true;
    while (c->at < c->size && c->buffer[c->at] != '$') {
        if (c->buffer[c->at++] == INTERRUPT)
            return true;
    }
    return false;
}

void packet_write(struct connection *c, const void *data, size_t length)
{
    char *text = xmalloc(2 * length + 5), *at = text;
    unsigned sum = 0;
    *at++ = '$';
    for (const char *p = data; length--; p++) {
        const bool is_escaped = *p && strchr("$#}*", *p);
        if (is_escaped)
            *at++ = '}';
        *at++ = is_escaped ? *p ^ 0x20 : *p;
    }
    for (const char *p = text + 1; p < at; p++)
        sum += (uint8_t)*p;
    at += sprintf(at, "#%02x", sum & 255);
    send_all(c, text, (size_t)(at - text));
    free(text);
}

void packet_printf(struct connection *c, const char *format, ...)
{
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    packet_write(c, text, strlen(text));
}

void packet_write_hex(struct connection *c, const char *prefix, const void *data, size_t length)
{
    char *text = xmalloc(strlen(prefix) + 2 * length + 1);
    const char *at = hex_write(data, length, stpcpy(text, prefix));
    packet_write(c, text, (size_t)(at - text));
    free(text);
}

size_t packet_unhex(const char *text, void *out, size_t size)
{
    const size_t count = hex_read(text, out, size - 1);
    ((uint8_t *)out)[count] = 0;
    return count;
}
