#include "record/containers.h"

#include <string.h>

#include "trace/msgpack.h"
#include "util/text.h"

#define LINE_MOST 300
#define WORDS_MOST 32

/* Source: Docker Engine API, ContainerStart; Podman has the same below /libpod. */
void containers_asked(struct missing_list *l, const struct trace_event *event)
{
    static const char method[] = "POST /", collection[] = "/containers/", action[] = "/start";
    const struct trace_bytes *data = &event->input[1];
    char path[LINE_MOST], name[MISSING_NAME];
    if (data->length < sizeof method || memcmp(data->data, method, strlen(method)))
        return;
    size_t length = data->length < sizeof path ? data->length : sizeof path - 1;
    memcpy(path, data->data + strlen("POST "), length - strlen("POST "));
    path[length - strlen("POST ")] = 0;
    path[strcspn(path, " ?\r\n")] = 0;
    char *container = strstr(path, collection);
    char *end = container ? strstr(container, action) : NULL;
    if (!end || end[strlen(action)])
        return;
    container += strlen(collection);
    bool is_id = end - container == 64; /* of which 12 digits are shown everywhere */
    snprintf(name, sizeof name, "container %.*s", is_id ? 12 : (int)(end - container), container);
    missing_add(l, name, "", SPOOL_REASON_CONTAINER);
}

void containers_started(struct missing_list *l, char *const *word)
{
    static const char *const clients[] = {"docker", "podman", "nerdctl", "docker-compose", "podman-compose", NULL};
    static const char *const groups[] = {"container", "compose", NULL};
    static const char *const starts[] = {"run", "start", "restart", "up", NULL};
    const char *client = text_base_name(*word);
    char name[MISSING_NAME];
    if (!text_is_any(client, clients))
        return;
    bool may_be_value = false; /* "-H ADDRESS" */
    for (word++; *word; word++) {
        bool is_option = **word == '-';
        if (text_is_any(*word, starts)) {
            snprintf(name, sizeof name, "%s %s", client, *word);
            missing_add(l, name, "", SPOOL_REASON_CONTAINER);
            return;
        }
        if (!is_option && !may_be_value && !text_is_any(*word, groups))
            return;
        may_be_value = is_option && !strchr(*word, '=');
    }
}

void containers_executed(struct missing_list *l, const struct trace_event *event)
{
    const struct trace_bytes *list = &event->field_bytes[1];
    const uint8_t *p = list->data, *end = p + list->length;
    char text[WORDS_MOST][64], *word[WORDS_MOST + 1] = {NULL};
    struct unpack u;
    if (!p || !(p = unpack_next(p, end, &u)) || u.type != UNPACK_ARRAY)
        return;
    uint32_t words = u.count < WORDS_MOST ? u.count : WORDS_MOST;
    for (uint32_t i = 0; i < words && (p = unpack_next(p, end, &u)) && u.type == UNPACK_STR; i++) {
        snprintf(text[i], sizeof text[i], "%.*s", (int)u.length, (const char *)u.data);
        word[i] = text[i];
    }
    containers_started(l, word);
}
