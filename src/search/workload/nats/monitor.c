/* The monitoring port. Only a leader answers requests of the API, but here each server describes its own state. */
#include "workload/nats/nats.h"

#include <unistd.h>

/* An answer in HTTP/1.0 has no chunks, and ends with its connection. */
static bool fetch(int node, const char *path, struct buffer *answer, struct drd_error *e)
{
    const uint64_t deadline = workload_now() + NATS_PATIENCE;
    const int fd = tcp_connect((uint16_t)(NATS_MONITOR_PORT + node), deadline, e);
    if (fd < 0)
        return false;
    char piece[16384];
    const int size = snprintf(piece, sizeof piece, "GET %s HTTP/1.0\r\n\r\n", path);
    long received = 0;
    if (tcp_send(fd, piece, (size_t)size, deadline, e))
        while ((received = tcp_receive(fd, piece, sizeof piece, deadline, e)) > 0)
            buffer_add(answer, piece, (size_t)received);
    close(fd);
    return received < 0;
}

json_t *nats_monitor(int node, const char *path, struct drd_error *e)
{
    struct buffer answer = {0};
    json_t *document = NULL;
    if (fetch(node, path, &answer, e)) {
        buffer_add(&answer, "", 1);
        const char *text = (const char *)answer.data, *body = memmem(text, answer.length, "\r\n\r\n", 4);
        document = body ? nats_json_load(body, strlen(body)) : NULL;
        if (!document || !text_starts(text + strcspn(text, " "), " 200")) {
            error_set(e, DRD_EXIT_CANNOT, "%s answers \"%.*s\" %s", path, (int)strcspn(text, "\r"), text,
                      jr_text(document, "error"));
            json_decref(document);
            document = NULL;
        }
    }
    free(answer.data);
    if (!document)
        error_wrap(e, "n%d", node);
    return document;
}

json_t *nats_view(int node, struct drd_error *e)
{
    return nats_monitor(node, "/jsz?accounts=true&streams=true&consumers=true&config=true", e);
}

static const json_t *named(const json_t *list, const char *name)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (text_is(jr_text(json_array_get(list, i), "name"), name))
            return json_array_get(list, i);
    return NULL;
}

const json_t *nats_view_stream(const json_t *view, const struct nats_stream *s)
{
    const json_t *accounts = json_object_get(view, "account_details"), *found = NULL;
    for (size_t i = 0; !found && i < json_array_size(accounts); i++)
        found = named(json_object_get(json_array_get(accounts, i), "stream_detail"), s->asset.name);
    return found;
}

const json_t *nats_view_consumer(const json_t *view, const struct nats_consumer *c)
{
    return named(json_object_get(nats_view_stream(view, c->stream), "consumer_detail"), c->asset.name);
}
