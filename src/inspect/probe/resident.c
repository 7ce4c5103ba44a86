#include "probe/resident.h"

#include <stdlib.h>
#include <string.h>

#include "store/mask.h"
#include "trace/hooks.h"
#include "tracer/queue.h"
#include "util/alloc.h"

#define TERMINATE(text) ((text)[sizeof(text) - 1] = 0)

/* The engine has neither DWARF nor the run's secrets, and does not know the nodes of other processes. */
static bool suits(const struct nodes *n, struct tracer *t)
{
    const struct tracer_object *object;
    if (n->lives || !tracer_resident_suits(t) || mask_has_values(n->run->store) || !tracer_objects(t, &object))
        return false;
    struct go_program *go = go_open(object->file, object->base);
    const bool is_go = go != NULL;
    go_close(go);
    return is_go;
}

static void text_add(struct buffer *b, const char *text)
{
    buffer_add(b, text, strlen(text) + 1);
}

static struct buffer request_make(const struct nodes *n, const struct store_process *p)
{
    const struct table *table = n->sampled == table_add ? n->context : NULL;
    const struct resident_request head = {.events = p->events,
                                          .number = p->number,
                                          .mode = n->mode[p - n->run->process],
                                          .files = n->files,
                                          .fills_table = table != NULL,
                                          .origins = n->origins ? n->origins->wanted : (struct origins_wanted){0},
                                          .bytes_enough = table ? table->bytes_enough : 0};
    struct buffer request = {0};
    buffer_add(&request, &head, offsetof(struct resident_request, text));
    text_add(&request, p->node);
    text_add(&request, p->exe);
    text_add(&request, n->run->sought ? n->run->sought : "");
    for (size_t i = 0; i < n->files; i++) {
        text_add(&request, n->file[i]->name);
        text_add(&request, n->file[i]->text);
    }
    return request;
}

/* ---- The results. The process could write to them, so every pointer, length and string is checked. ---- */

/* It keeps what clusters.c needs, and nothing that only a further hit would. */
static struct life *life_copy(struct tracer *t, const struct life *address, const struct store_process *p)
{
    struct life *l = tracer_resident_copy(t, address, 1, sizeof *l);
    if (!l)
        return NULL;
    l->process = p;
    l->type = NULL;
    l->members = NULL;
    l->log.entry = NULL;
    l->log.entries = l->log.room = l->group = 0;
    l->raw_log = (struct buffer){0};
    TERMINATE(l->id);
    TERMINATE(l->group_name);
    TERMINATE(l->test.name);

    l->peer = tracer_resident_copy(t, l->peer, l->peers, sizeof *l->peer);
    if (!l->peer) {
        free(l);
        return NULL;
    }
    for (size_t i = 0; i < l->peers; i++)
        TERMINATE(l->peer[i]);
    return l;
}

/* `by_address` gets the copy of each life. */
static bool lives_copy(struct nodes *to, const struct nodes *from, struct tracer *t, const struct store_process *p,
                       struct map *by_address)
{
    struct life **address = tracer_resident_copy(t, from->life, from->lives, sizeof *address);
    struct life *l;
    for (size_t i = 0; address && i < from->lives && (l = life_copy(t, address[i], p)) != NULL; i++) {
        kin_add(&to->kin, l, to->lives);
        *ARRAY_ADD(to->life, to->lives) = l;
        map_put(by_address, (uintptr_t)address[i], l);
    }
    free(address);
    return to->lives == from->lives;
}

static bool facts_copy(struct nodes *to, const struct nodes *from, struct tracer *t, const struct map *lives)
{
    const size_t size = from->encoded.length;
    to->encoded = (struct buffer){tracer_resident_copy(t, from->encoded.data, size, 1), size, size};
    to->fact = tracer_resident_copy(t, from->fact, from->facts, sizeof *to->fact);
    to->facts = from->facts;
    if (!to->encoded.data || !to->fact)
        return false;

    for (struct probed_fact *f = to->fact; f < to->fact + to->facts; f++) {
        f->life = map_get(lives, (uintptr_t)f->life);
        if (!f->life || f->event >= f->life->process->events || f->at > size || f->length > size - f->at)
            return false;
    }
    return true;
}

static bool lines_copy(struct nodes *to, const struct buffer *from, struct tracer *t,
                       void (*add)(struct nodes *, const char *, ...))
{
    char *lines = tracer_resident_copy(t, from->data, from->length, 1);
    const char *end;
    for (const char *at = lines; at && (end = memchr(at, '\n', from->length - (size_t)(at - lines))); at = end + 1)
        add(to, "%.*s", (int)(end - at), at);
    const bool is_copied = lines != NULL;
    free(lines);
    return is_copied;
}

static bool notes_copy(struct nodes *to, const struct nodes *from, struct tracer *t)
{
    return lines_copy(to, &from->notes, t, nodes_note) && lines_copy(to, &from->unwatched, t, nodes_give_up) &&
           lines_copy(to, &from->give_ups, t, nodes_give_up_list);
}

/* Whoever reads the table checks its content. */
static bool table_copy(struct nodes *n, const struct table *from, struct tracer *t)
{
    if (n->sampled != table_add)
        return true;
    void *rows = tracer_resident_copy(t, from->rows.data, from->rows.length, 1);
    void *texts = tracer_resident_copy(t, from->texts.data, from->texts.length, 1);
    void *deliveries = tracer_resident_copy(t, from->deliveries.data, from->deliveries.length, 1);
    if (!rows || !texts || !deliveries) {
        free(deliveries);
        free(rows);
        free(texts);
        return false;
    }
    struct table *to = n->context;
    to->rows = (struct buffer){rows, from->rows.length, from->rows.length};
    to->deliveries = (struct buffer){deliveries, from->deliveries.length, from->deliveries.length};
    to->texts = (struct buffer){texts, from->texts.length, from->texts.length};
    return true;
}

static bool origins_copy(struct origins *to, const struct origins *from, struct tracer *t)
{
    to->item = tracer_resident_copy(t, from->item, to->count = from->count, sizeof *to->item);
    to->byte = tracer_resident_copy(t, from->byte, to->bytes = from->bytes, sizeof *to->byte);
    if (!to->item || !to->byte)
        origins_fini(to);
    return to->item != NULL;
}

static bool result_take(struct nodes *n, const struct resident_result *result, struct tracer *t,
                        const struct store_process *p)
{
    size_t file = 0;
    while (file < n->files && result->file[file] != result->nodes.applied)
        file++;

    struct nodes copy = {0};
    struct map lives = {0};
    const bool is_whole = file < n->files && lives_copy(&copy, &result->nodes, t, p, &lives) &&
                          facts_copy(&copy, &result->nodes, t, &lives) && notes_copy(n, &result->nodes, t) &&
                          table_copy(n, &result->table, t) &&
                          (!n->origins || origins_copy(n->origins, &result->origins, t));
    map_fini(&lives);
    if (is_whole) {
        n->applied = n->tried = n->file[file];
        n->was_resident = true;
        memcpy(n->place_hits, result->nodes.place_hits, sizeof n->place_hits);
    }

    /* Without lives, another file is tried. It would add to arrays that ARRAY_ADD did not allocate. */
    if (!is_whole || !copy.lives) {
        nodes_fini(&copy);
        return is_whole;
    }
    n->life = copy.life;
    n->lives = copy.lives;
    n->kin = copy.kin;
    n->fact = copy.fact;
    n->facts = copy.facts;
    n->encoded = copy.encoded;
    return true;
}

enum session_offer resident_offer(void *nodes, struct tracer *t, const struct store_process *p, struct drd_error *e)
{
    struct nodes *n = nodes;
    if (!suits(n, t))
        return OFFER_DECLINED;

    if (n->origins && n->origins->wanted.until < p->events - 1)
        tracer_resident_until(t, n->origins->wanted.until);
    struct buffer request = request_make(n, p);
    const bool has_run = tracer_resident_run(t, request.data, request.length, e);
    struct resident_result *result = has_run ? tracer_resident_copy(t, (void *)RESIDENT_HEAP, 1, sizeof *result) : NULL;
    const bool is_done = result && result_take(n, result, t, p);
    free(result);
    free(request.data);
    return is_done ? OFFER_DONE : OFFER_SPOILED;
}
