#include "reasons/member_ids.h"

#include <string.h>

#include "protocol/entry_names.h"
#include "util/text.h"

#define IDS_MOST 2    /* of one text */
#define ID_SHORTEST 8 /* A short id, such as "1", also is an ordinary number or word. */

struct search {
    struct reasons *out;
    const struct raft_model *model;
    size_t first; /* of the added reasons */
};

/* NULL: no node has the id, or several have. */
static const char *node_with_id(const struct raft_model *m, const char *id)
{
    const char *name = NULL;
    for (const struct raft_node *n = m->node; n < m->node + m->nodes; n++) {
        const struct raft_cluster *c = &m->cluster[n->cluster];
        bool has_id = text_is(n->id, id);
        for (const struct raft_peer *p = c->peer; p < c->peer + c->peers; p++)
            has_id |= p->node == n - m->node && text_is(p->id, id);
        if (has_id && name && !text_is(name, n->name))
            return NULL;
        name = has_id ? n->name : name;
    }
    return name;
}

static void word_see(void *context, const char *word, size_t length)
{
    const struct search *s = context;
    char id[RAFT_NODE_NAME];
    if (length < ID_SHORTEST || length >= sizeof id || s->out->count - s->first == IDS_MOST)
        return;

    snprintf(id, sizeof id, "%.*s", (int)length, word);
    const char *node = node_with_id(s->model, id);
    for (size_t i = s->first; node && i < s->out->count; i++) {
        if (text_is(s->out->item[i].text, id))
            return;
    }
    if (node && !text_ends(node, id))
        reasons_add(s->out, (struct reason){.kind = REASON_ID_OF, .text = id, .node = node, .continues = true});
}

void member_ids_add(struct reasons *out, const struct raft_model *m, const char *text)
{
    entry_words_each(text, strlen(text), word_see, &(struct search){out, m, out->count});
}

static bool is_quote(const struct reason *r)
{
    switch (r->kind) {
    case REASON_SAID:
    case REASON_MEANWHILE:
    case REASON_LAST_ERROR:
    case REASON_HTTP_ERROR: return r->text && !r->is_hidden;
    default: return false;
    }
}

void member_ids_resolve(struct reasons *all, const struct raft_model *m)
{
    for (size_t i = 0; i < all->count; i++) {
        const size_t added = all->count;
        if (!is_quote(&all->item[i]))
            continue;

        size_t end = i + 1;
        while (end < added && all->item[end].continues)
            end++;
        member_ids_add(all, m, all->item[i].text);
        reasons_move(all, added, end);
    }
}
