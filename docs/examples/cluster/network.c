/* A node's connections. They are Unix sockets, so that several clusters can run at once without choosing ports. */
#include "message.h"

#include <err.h>
#include <stdio.h>
#include <sys/un.h>
#include <unistd.h>

struct connection {
    uv_pipe_t pipe;
    msgpack_unpacker input;
};

static struct raft *node;
static struct connection *peers[NODES + 1]; /* This node sends on these. Each peer opens its own connection to reply. */
static struct connection *clients[MAX_LOG]; /* the client that waits for each index to be committed */

static void on_closed(uv_handle_t *pipe)
{
    struct connection *c = pipe->data;
    msgpack_unpacker_destroy(&c->input);
    free(c);
}

void network_drop(struct connection *c)
{
    for (int peer = 1; peer <= NODES; peer++)
        if (peers[peer] == c)
            peers[peer] = NULL;
    for (int index = 1; index < MAX_LOG; index++)
        if (clients[index] == c)
            clients[index] = NULL;
    if (!uv_is_closing((uv_handle_t *)&c->pipe))
        uv_close((uv_handle_t *)&c->pipe, on_closed);
}

static void on_allocate(uv_handle_t *pipe, size_t size, uv_buf_t *buffer)
{
    struct connection *c = pipe->data;
    if (!msgpack_unpacker_reserve_buffer(&c->input, size))
        errx(1, "out of memory");
    *buffer = uv_buf_init(msgpack_unpacker_buffer(&c->input), size);
}

static void on_read(uv_stream_t *pipe, ssize_t size, const uv_buf_t *buffer)
{
    (void)buffer;
    struct connection *c = pipe->data;
    if (size < 0) {
        network_drop(c);
        return;
    }
    msgpack_unpacker_buffer_consumed(&c->input, size);
    msgpack_unpacked object;
    msgpack_unpacked_init(&object);
    while (msgpack_unpacker_next(&c->input, &object) == MSGPACK_UNPACK_SUCCESS) {
        struct message m;
        if (message_unpack(&object.data, &m))
            raft_receive(node, &m, c);
    }
    msgpack_unpacked_destroy(&object);
}

static struct connection *connection_create(void)
{
    struct connection *c = malloc(sizeof *c);
    if (!c || !msgpack_unpacker_init(&c->input, MSGPACK_UNPACKER_INIT_BUFFER_SIZE))
        errx(1, "out of memory");
    uv_pipe_init(uv_default_loop(), &c->pipe, 0);
    c->pipe.data = c;
    return c;
}

static void on_connection(uv_stream_t *listener, int status)
{
    if (status < 0)
        return;
    struct connection *c = connection_create();
    uv_stream_t *pipe = (uv_stream_t *)&c->pipe;
    if (uv_accept(listener, pipe) < 0 || uv_read_start(pipe, on_allocate, on_read) < 0)
        network_drop(c);
}

void network_listen(struct raft *r)
{
    static uv_pipe_t listener;
    char path[32];
    snprintf(path, sizeof path, "n%d.sock", r->id);
    unlink(path); /* A killed node leaves its socket behind. */
    node = r;
    uv_pipe_init(uv_default_loop(), &listener, 0);
    if (uv_pipe_bind(&listener, path) < 0 || uv_listen((uv_stream_t *)&listener, 16, on_connection) < 0)
        errx(1, "cannot listen on %s", path);
}

/* Raft repeats lost messages, so a connection that cannot take the whole message is simply closed. */
static void write_message(struct connection *c, const struct message *m)
{
    msgpack_sbuffer bytes;
    message_pack(&bytes, m);
    uv_buf_t buffer = uv_buf_init(bytes.data, bytes.size);
    if (uv_try_write((uv_stream_t *)&c->pipe, &buffer, 1) != (int)bytes.size)
        network_drop(c);
    msgpack_sbuffer_destroy(&bytes);
}

int network_connect(int id)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "n%d.sock", id);
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    if (fd < 0)
        err(1, "cannot create a socket");
    if (connect(fd, (struct sockaddr *)&address, sizeof address) == 0)
        return fd;
    close(fd);
    return -1;
}

void network_send(int to, const struct message *m)
{
    if (!peers[to]) {
        int fd = network_connect(to);
        if (fd < 0)
            return;
        peers[to] = connection_create();
        uv_pipe_open(&peers[to]->pipe, fd);
    }
    write_message(peers[to], m);
}

void network_answer_later(struct connection *client, int index)
{
    clients[index] = client;
}

void network_answer_clients(const struct raft *r)
{
    struct message reply = {.type = ADD_REPLY, .entry_count = r->commit_index};
    memcpy(reply.entries, &r->log[1], r->commit_index * sizeof *reply.entries);
    for (int index = 1; index <= r->commit_index; index++) {
        struct connection *client = clients[index];
        clients[index] = NULL;
        if (client)
            write_message(client, &reply);
    }
}

void network_drop_clients(void)
{
    for (int index = 1; index < MAX_LOG; index++)
        if (clients[index])
            network_drop(clients[index]);
}
