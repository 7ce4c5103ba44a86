#include "workload/etcd/grpc.h"

#include <arpa/inet.h>
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"
#include "workload/workload.h"

#define PREFIX_SIZE 5 /* of a message: a flag for compression, and the length */

struct grpc {
    struct grpc *next_idle;
    uint16_t port;
    int fd;
    nghttp2_session *session;
    bool is_spent; /* The connection has failed, or the server is shutting down. */

    int32_t stream;
    struct buffer in, out;
    bool has_sent_all, has_ended;
    char status[200];
};

static struct grpc *idle;

static void buffer_drop(struct buffer *b, size_t length)
{
    b->length -= length;
    if (b->length)
        memmove(b->data, b->data + length, b->length);
}

/* ---- Callbacks of nghttp2 ---- */

static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *data, size_t length,
                   void *context)
{
    (void)session, (void)flags, (void)stream;
    buffer_add(&((struct grpc *)context)->in, data, length);
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_length,
                     const uint8_t *value, size_t value_length, uint8_t flags, void *context)
{
    (void)session, (void)frame, (void)name_length, (void)value_length, (void)flags;
    struct grpc *g = context;
    if (text_is((const char *)name, "grpc-message"))
        text_copy((const char *)value, g->status, sizeof g->status);
    return 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
    (void)session;
    struct grpc *g = context;
    g->is_spent |= frame->hd.type == NGHTTP2_GOAWAY;
    if (frame->hd.stream_id == g->stream)
        g->has_ended |= frame->hd.type == NGHTTP2_RST_STREAM || (frame->hd.flags & NGHTTP2_FLAG_END_STREAM);
    return 0;
}

static ssize_t on_room(nghttp2_session *session, int32_t stream, uint8_t *to, size_t room, uint32_t *flags,
                       nghttp2_data_source *source, void *context)
{
    (void)session, (void)stream, (void)source;
    struct grpc *g = context;
    const size_t length = g->out.length < room ? g->out.length : room;
    if (!length)
        return NGHTTP2_ERR_DEFERRED;
    memcpy(to, g->out.data, length);
    buffer_drop(&g->out, length);
    if (g->has_sent_all && !g->out.length)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)length;
}

/* ---- Connections ---- */

static struct grpc *connection_create(uint16_t port, uint64_t deadline, struct drd_error *e)
{
    const int fd = tcp_connect(port, deadline, e);
    if (fd < 0)
        return NULL;
    struct grpc *g = xcalloc(1, sizeof *g);
    g->port = port;
    g->fd = fd;

    nghttp2_session_callbacks *callbacks;
    if (nghttp2_session_callbacks_new(&callbacks))
        out_of_memory(0);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    if (nghttp2_session_client_new(&g->session, callbacks, g))
        out_of_memory(0);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(g->session, NGHTTP2_FLAG_NONE, NULL, 0);
    return g;
}

static void connection_destroy(struct grpc *g)
{
    nghttp2_session_del(g->session);
    close(g->fd);
    free(g->in.data);
    free(g->out.data);
    free(g);
}

static struct grpc *idle_take(uint16_t port)
{
    for (struct grpc **link = &idle; *link; link = &(*link)->next_idle) {
        struct grpc *g = *link;
        if (g->port == port) {
            *link = g->next_idle;
            return g;
        }
    }
    return NULL;
}

void grpc_disconnect(uint16_t port)
{
    for (struct grpc *g; (g = idle_take(port));)
        connection_destroy(g);
}

/* All frames leave in one system call, since each call is an event of the run. */
static bool frames_send(struct grpc *g, uint64_t deadline, struct drd_error *e)
{
    struct buffer frames = {0};
    const uint8_t *data;
    for (ssize_t length; (length = nghttp2_session_mem_send(g->session, &data)) > 0;)
        buffer_add(&frames, data, (size_t)length);
    const bool is_sent = tcp_send(g->fd, frames.data, frames.length, deadline, e);
    free(frames.data);
    return is_sent;
}

/* Returns as grpc_receive does. */
static int frames_exchange(struct grpc *g, uint64_t deadline, struct drd_error *e)
{
    uint8_t data[1 << 16];
    const long length = frames_send(g, deadline, e) ? tcp_receive(g->fd, data, sizeof data, deadline, e) : -1;
    if (!length)
        return 0;
    if (length > 0 && nghttp2_session_mem_recv(g->session, data, (size_t)length) == length)
        return 1;
    if (length > 0)
        error_set(e, DRD_EXIT_CANNOT, "the answer is not HTTP/2");
    g->is_spent = true;
    grpc_disconnect(g->port);
    return -1;
}

/* ---- Calls ---- */

static nghttp2_nv header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value), NGHTTP2_NV_FLAG_NONE};
}

struct grpc *grpc_open(uint16_t port, const char *path, uint64_t deadline, struct drd_error *e)
{
    struct grpc *g = idle_take(port);
    if (!g)
        g = connection_create(port, deadline, e);
    if (!g)
        return NULL;

    const nghttp2_nv headers[] = {
        header(":method", "POST"),         header(":scheme", "http"), header(":path", path),
        header(":authority", "127.0.0.1"), header("te", "trailers"),  header("content-type", "application/grpc"),
    };
    g->in.length = g->out.length = 0;
    g->has_sent_all = g->has_ended = false;
    g->status[0] = '\0';
    g->stream = nghttp2_submit_request(g->session, NULL, headers, sizeof headers / sizeof *headers,
                                       &(nghttp2_data_provider){.read_callback = on_room}, NULL);
    if (g->stream < 0)
        out_of_memory(0);
    return g;
}

void grpc_send(struct grpc *g, const struct buffer *message)
{
    const uint32_t length = htonl((uint32_t)message->length);
    buffer_add(&g->out, "", 1);
    buffer_add(&g->out, &length, sizeof length);
    if (message->length)
        buffer_add(&g->out, message->data, message->length);
    nghttp2_session_resume_data(g->session, g->stream);
}

static bool message_take(struct grpc *g, struct buffer *message)
{
    uint32_t length;
    if (g->in.length < PREFIX_SIZE)
        return false;
    memcpy(&length, g->in.data + 1, sizeof length);
    length = ntohl(length);
    if (g->in.length - PREFIX_SIZE < length)
        return false;
    message->length = 0;
    if (length)
        buffer_add(message, g->in.data + PREFIX_SIZE, length);
    buffer_drop(&g->in, PREFIX_SIZE + (size_t)length);
    return true;
}

int grpc_receive(struct grpc *g, struct buffer *message, uint64_t deadline, struct drd_error *e)
{
    while (!message_take(g, message)) {
        /* A server that shuts down waits for open streams. It still answers a single request. */
        const bool is_unwanted = g->is_spent && !g->has_sent_all;
        if (g->has_ended || is_unwanted) {
            error_set(e, DRD_EXIT_CANNOT, "%s", *g->status ? g->status : "the server has ended the call");
            return -1;
        }
        const int result = frames_exchange(g, deadline, e);
        if (result <= 0)
            return result;
    }
    return 1;
}

void grpc_close(struct grpc *g)
{
    if (!g)
        return;
    const bool is_reusable = g->has_ended && g->has_sent_all && !g->is_spent;
    if (!is_reusable) {
        connection_destroy(g);
        return;
    }
    g->next_idle = idle;
    idle = g;
}

bool grpc_call(uint16_t port, const char *path, const struct buffer *request, struct buffer *answer, uint64_t deadline,
               struct drd_error *e)
{
    struct grpc *g = grpc_open(port, path, deadline, e);
    if (!g)
        return false;
    grpc_send(g, request);
    g->has_sent_all = true;
    const bool is_answered = grpc_receive(g, answer, deadline, e) > 0;
    while (is_answered && !g->has_ended && frames_exchange(g, deadline, NULL) > 0)
        continue;
    grpc_close(g);
    return is_answered;
}
