/* etcd: membership, as ConfChange, ConfChangeV2 and ConfState describe it. Sources: raft/confchange/confchange.go,
 * raftpb/confchange.go and etcdserver/api/membership/cluster.go of etcd 3.4. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "protocol/adapters/etcd.h"
#include "util/json_read.h"
#include "util/map.h"
#include "util/alloc.h"
#include "util/text.h"

#define STORE_JSON_MAX (16 << 20) /* The v2 store also holds the keys of the v2 API. */

enum change_type { ADD, REMOVE, UPDATE, ADD_LEARNER, CHANGE_TYPES };

struct change {
    uint64_t type, node;
};

/* The type is in `field`, the node in the next field: 2 in a ConfChange, 1 in a ConfChangeSingle. */
static bool change_read(const uint8_t *data, size_t length, uint32_t field, struct change *change)
{
    struct pb b = pb_of(data, length);
    *change = (struct change){0};
    while (pb_next(&b)) {
        if (b.field == field && !b.text)
            change->type = b.value;
        if (b.field == field + 1 && !b.text)
            change->node = b.value;
    }
    return !b.bad && change->type < CHANGE_TYPES;
}

/* ConfChangeV2 is {1: transition, 2: changes, 3: context}. */
struct changes {
    struct change change[ETCD_MEMBERS];
    size_t count;
    bool enters_joint, leaves_joint;
};

static bool changes_read(enum etcd_entry_type type, const uint8_t *data, size_t length, struct changes *all)
{
    *all = (struct changes){0};
    if (type == ETCD_CHANGE)
        return change_read(data, length, 2, &all->change[all->count++]);

    uint64_t transition = 0; /* 0: joint consensus only if it is needed */
    struct pb b = pb_of(data, length);
    while (pb_next(&b)) {
        if (b.field == 1 && !b.text)
            transition = b.value;
        if (b.field != 2 || !b.text)
            continue;
        if (all->count == ETCD_MEMBERS || !change_read(b.data, b.length, 1, &all->change[all->count++]))
            return false;
    }
    all->enters_joint = transition || all->count > 1;
    all->leaves_joint = !transition && !all->count;
    return !b.bad;
}

void etcd_change_text(enum etcd_entry_type type, const uint8_t *data, size_t length, char *out, size_t size)
{
    static const char *const word[CHANGE_TYPES] = {"add", "remove", "update", "add learner"};
    struct changes all;
    if (!changes_read(type, data, length, &all))
        return;

    char line[256] = "leave joint configuration";
    size_t used = 0;
    for (size_t i = 0; i < all.count && used < sizeof line; i++)
        used += (size_t)snprintf(line + used, sizeof line - used, "%s%s %" PRIx64, i ? ", " : "",
                                 word[all.change[i].type], all.change[i].node);
    if (all.count || all.leaves_joint)
        entry_text(out, size, line, strlen(line));
}

/* --- the set of members --- */

static struct etcd_member *member_find(struct etcd_members *m, uint64_t id)
{
    for (size_t i = 0; i < m->count; i++) {
        if (m->member[i].id == id)
            return &m->member[i];
    }
    return NULL;
}

/* NULL: there are too many. */
static struct etcd_member *member_make(struct etcd_members *m, uint64_t id)
{
    struct etcd_member *member = member_find(m, id);
    if (member || m->count == ETCD_MEMBERS)
        return member;

    m->member[m->count] = (struct etcd_member){.id = id};
    return &m->member[m->count++];
}

static void members_drop_roleless(struct etcd_members *m)
{
    for (size_t i = m->count; i-- > 0;) {
        if (!m->member[i].roles)
            m->member[i] = m->member[--m->count];
    }
}

/* --- changes that the etcd server refuses --- */

/* The server's context of a change is the member as JSON. Other programs put anything there. */
struct request {
    bool is_from_server, promotes;
    uint64_t url; /* digest of the first peer URL */
    size_t url_count;
    struct stored_member member;
};

static struct request request_parse(const void *json, size_t size)
{
    /* Member ids do not fit in a json_int_t. */
    json_t *member = json ? json_loadb(json, size, JSON_DECODE_INT_AS_REAL, NULL) : NULL;
    const json_t *urls = json_object_get(member, "peerURLs");
    struct request r = {.promotes = jr_bool(member, "isPromote")};
    r.is_from_server = json_object_get(member, "id") && json_object_get(member, "peerURLs");
    r.member.status = jr_bool(member, "isLearner") ? STORED_LEARNER : STORED_VOTER;
    for (const char *url; (url = json_string_value(json_array_get(urls, r.url_count))); r.url_count++) {
        text_appendf(r.member.urls, sizeof r.member.urls, "%s%s", *r.member.urls ? "," : "", url);
        r.url = r.url ? r.url : map_text_key(url);
    }
    json_decref(member);
    return r;
}

static struct request request_read(const uint8_t *change, size_t length)
{
    size_t size = 0;
    const uint8_t *context = pb_find(change, length, 4, &size);
    return request_parse(context, size);
}

bool etcd_member_read(struct stored_member *member, const void *json, size_t length)
{
    const struct request r = request_parse(json, length);
    *member = r.member;
    return r.is_from_server;
}

/* The server never admits an id twice. It derives an id from the URL and the time in seconds, so a member that is
 * replaced within a second gets a removed id. */
static bool was_removed(const struct etcd_members *m, uint64_t id)
{
    for (size_t i = 0; i < m->removed.count && i < ETCD_REMOVALS; i++) {
        if (m->removed.id[i] == id && m->removed.index[i] <= m->index)
            return true;
    }
    return false;
}

/* The server validates a change only when it applies it, and skips an invalid one. A client that repeats "member add"
 * after a timeout commits such a change. */
static bool is_refused(struct etcd_members *m, const struct change *change, const struct request *r)
{
    const struct etcd_member *member = member_find(m, change->node);
    if (!r->is_from_server || change->type == REMOVE)
        return false;
    if (r->promotes)
        return !member || !(member->roles & ETCD_LEARNER);

    bool must_exist = change->type == UPDATE;
    if (must_exist != (member != NULL) || (!member && was_removed(m, change->node)))
        return true;

    for (size_t i = 0; r->url && i < m->count; i++) {
        if (m->member[i].url == r->url && &m->member[i] != member)
            return true;
    }
    return false;
}

static bool has_learner(const struct etcd_members *m)
{
    for (size_t i = 0; i < m->count; i++) {
        if (m->member[i].roles & ETCD_LEARNER)
            return true;
    }
    return false;
}

/* --- applying changes --- */

static void change_apply(struct etcd_members *m, const struct change *change, uint64_t url)
{
    static const uint8_t roles[CHANGE_TYPES] = {[ADD] = ETCD_VOTER, [ADD_LEARNER] = ETCD_LEARNER};
    struct etcd_member *member = change->node ? member_make(m, change->node) : NULL; /* Node 0 cancels a change. */
    if (!member)
        return;

    if (change->type == REMOVE && member->roles) {
        const size_t slot = m->removed.count++ % ETCD_REMOVALS;
        m->removed.id[slot] = member->id;
        m->removed.index[slot] = m->index;
    }
    if (change->type != UPDATE)
        member->roles = (member->roles & ETCD_LEAVING) | roles[change->type];
    if (url)
        member->url = url;
}

static unsigned status_of(const struct etcd_member *member)
{
    if (!member)
        return STORED_REMOVED;
    return member->roles == ETCD_LEARNER ? STORED_LEARNER : STORED_VOTER;
}

/* Sets `changed`, after the change was applied or refused. */
static void change_describe(struct etcd_members *m, const struct change *change, const struct request *r,
                            bool is_applied)
{
    if (!is_applied && !m->is_uncertain)
        return;
    m->changed = r->member;
    etcd_id(m->changed.id, change->node);
    m->changed.index = m->index;
    m->changed.keeps_urls = r->promotes;
    m->changed.status = is_applied ? status_of(member_find(m, change->node)) : STORED_LEARNER | STORED_VOTER;
    if (m->is_uncertain && !(is_applied && r->promotes))
        m->changed.status |= STORED_ABSENT | STORED_REMOVED;
    if (!is_applied || (m->is_uncertain && change->type == UPDATE))
        *m->changed.urls = '\0';
}

bool etcd_members_change(struct etcd_members *m, enum etcd_entry_type type, const uint8_t *data, size_t length)
{
    struct changes all;
    m->changed.status = 0;
    if (!changes_read(type, data, length, &all))
        return false;

    struct request request = type == ETCD_CHANGE ? request_read(data, length) : (struct request){0};
    if (is_refused(m, &all.change[0], &request)) {
        change_describe(m, &all.change[0], &request, false);
        return false;
    }

    /* A setting decides whether a second learner is refused. It has no vote either way, but must not block its URL. */
    if (all.change[0].type == ADD_LEARNER && has_learner(m))
        request.url = 0;
    /* The server compares all URLs of all members, and is_refused only the first ones that it knows. */
    m->is_uncertain |= request.url_count > (request.url != 0);
    const bool is_about_a_member = all.change[0].type != REMOVE || member_find(m, all.change[0].node);

    for (size_t i = 0; i < m->count; i++) {
        if (all.enters_joint && m->member[i].roles & ETCD_VOTER)
            m->member[i].roles |= ETCD_LEAVING;
        if (all.leaves_joint)
            m->member[i].roles &= (uint8_t)~ETCD_LEAVING;
    }
    for (size_t i = 0; i < all.count; i++)
        change_apply(m, &all.change[i], request.url);
    members_drop_roleless(m);
    if (type == ETCD_CHANGE)
        change_describe(m, &all.change[0], &request, is_about_a_member);
    return true;
}

/* --- ConfState --- */

static void role_add(struct etcd_members *m, uint64_t id, enum etcd_role role)
{
    struct etcd_member *member = member_make(m, id);
    if (member)
        member->roles |= (uint8_t)role;
}

/* Repeated ids have one field each, or are packed into one field (proto3). */
static bool roles_add(struct etcd_members *m, const struct pb *field, enum etcd_role role)
{
    struct pb packed = pb_of(field->data, field->length);
    if (!field->text)
        role_add(m, field->value, role);
    while (field->text && packed.at < packed.end && pb_varint(&packed, &packed.value))
        role_add(m, packed.value, role);
    return !packed.bad;
}

/* ConfState is {1: voters, 2: learners, 3: outgoing voters, 4: outgoing voters that become learners, 5: auto leave}. */
bool etcd_members_state(struct etcd_members *m, const uint8_t *data, size_t length)
{
    static const enum etcd_role roles[] = {[1] = ETCD_VOTER, ETCD_LEARNER, ETCD_LEAVING, ETCD_LEARNER};
    struct pb b = pb_of(data, length);
    m->count = 0;
    while (pb_next(&b)) {
        if (b.field < sizeof roles / sizeof *roles && !roles_add(m, &b, roles[b.field]))
            return false;
    }
    return !b.bad && m->count;
}

/* --- the v2 store --- */

static json_t *store_child(const json_t *node, const char *name)
{
    return json_object_get(json_object_get(node, "Children"), name);
}

/* The store has /0/members/ID/raftAttributes, /0/members/ID/attributes and /0/removed_members/ID. */
void etcd_members_snapshot(struct etcd_members *m, struct walk *w, const uint8_t *store, size_t length)
{
    json_t *all =
        length <= STORE_JSON_MAX ? json_loadb((const char *)store, length, JSON_DECODE_INT_AS_REAL, NULL) : NULL;
    const json_t *cluster = store_child(json_object_get(all, "Root"), "0");
    for (struct etcd_member *member = m->member; member < m->member + m->count; member++) {
        char id[RAFT_NODE_NAME];
        etcd_id(id, member->id);
        const json_t *node = store_child(store_child(cluster, "members"), id);
        const json_t *value = json_object_get(store_child(node, "raftAttributes"), "Value");
        struct request r = request_parse(json_string_value(value), json_string_length(value));
        member->url = r.url;
        m->is_uncertain |= r.url_count != 1;

        memcpy(r.member.id, id, sizeof id);
        r.member.index = m->index;
        /* After a restore, etcd 3.4 puts a member into the database only when that member publishes its client URLs. */
        const char *published = json_string_value(json_object_get(store_child(node, "attributes"), "Value"));
        r.member.status = status_of(member) | (published && strstr(published, "\"clientURLs\"") ? 0 : STORED_ABSENT);
        walk_stored_member(w, &r.member);
    }

    json_t *removed = json_object_get(store_child(cluster, "removed_members"), "Children");
    for (void *i = json_object_iter(removed); i; i = json_object_iter_next(removed, i)) {
        struct stored_member member = {.index = m->index, .status = STORED_REMOVED};
        text_copy(json_object_iter_key(i), member.id, sizeof member.id);
        walk_stored_member(w, &member);
    }
    json_decref(all);
}

/* --- text --- */

static size_t members_write(const struct etcd_members *m, unsigned roles, char *out, size_t size)
{
    size_t used = 0;
    for (size_t i = 0; i < m->count; i++) {
        unsigned shown = m->member[i].roles & roles;
        if (shown)
            used += (size_t)snprintf(out + used, size - used, "%s%" PRIx64 "%s", used ? " " : "", m->member[i].id,
                                     shown == ETCD_LEARNER ? "*" : "");
    }
    return used;
}

char *etcd_members_text(const struct etcd_members *m)
{
    size_t size = 2 * m->count * (RAFT_NODE_NAME + 2) + 2;
    char *text = xcalloc(1, size);
    size_t used = members_write(m, ETCD_LEAVING, text, size);
    if (used)
        text[used++] = '|';
    members_write(m, ETCD_VOTER | ETCD_LEARNER, text + used, size - used);
    return text;
}
