/* Runs the statements of a place, and writes their marks. */
#include <stdio.h>
#include <string.h>

#include <drd/drd.h>

#include "jvm/agent/agent.h"

#define NAME_MOST 64
#define NODES_MOST 4096
#define LOCAL_REFERENCES 64

/* Marks know nodes and groups by numbers. These are digests of the names, so that several JVMs agree on them. */
struct name {
    char text[NAME_MOST];
    uint64_t number;
};

/* The latest node with this group's name and id. */
struct node {
    uint64_t group_name, id;
    uint32_t group; /* differs between the tests that use the group's name */
    unsigned test;  /* in which it started or stopped last */
    bool is_running;
    int64_t commit;
};

static struct node nodes[NODES_MOST];
static size_t node_count;
static unsigned current_test;

void statements_next_test(void)
{
    agent_lock();
    current_test++;
    agent_unlock();
}

/* --- values --- */

static bool is_instance(struct hit *h, jobject object, const char *class_name)
{
    jclass class = JNI(h, FindClass, class_name);
    return class && JNI(h, IsInstanceOf, object, class);
}

static bool name_of(struct hit *h, struct value v, struct name *out)
{
    *out = (struct name){0};
    jobject string = v.object ? value_call(h, v.object, "toString").object : NULL;
    const char *text = string ? JNI(h, GetStringUTFChars, string, NULL) : NULL;
    if (v.is_missing || (v.object && !text))
        return false;

    if (text)
        snprintf(out->text, sizeof out->text, "%s", text);
    else
        snprintf(out->text, sizeof out->text, "%lld", (long long)v.number);
    const char *whole = text ? text : out->text;
    out->number = drd_digest(whole, strlen(whole)) % DRD_MARK_NODE_MOST + 1;
    if (text)
        JNI(h, ReleaseStringUTFChars, string, text);
    return true;
}

/* A boxed or atomic number counts as its value. */
static bool number_of(struct hit *h, const struct jvm_expression *x, uint64_t *out)
{
    struct value v = value_evaluate(h, x);
    const struct value unboxed = v.object ? value_call(h, v.object, "longValue") : (struct value){0};
    if (unboxed.is_missing)
        library_abandon(h->library, x->line, "expected a number, but the value is", "an object");
    *out = (uint64_t)v.number + (uint64_t)unboxed.number;
    return !v.is_missing && !unboxed.is_missing;
}

/* The hash code of a byte array is not that of its content. Returns 0 if the content is not known. */
static uint64_t digest_of(struct hit *h, struct value v)
{
    if (!v.object)
        return v.is_missing ? 0 : drd_digest(&v.number, sizeof v.number);

    if (!is_instance(h, v.object, "[B")) {
        const struct value hash = value_call(h, v.object, "hashCode");
        return hash.is_missing ? 0 : drd_digest(&hash.number, sizeof hash.number);
    }
    const jsize length = JNI(h, GetArrayLength, v.object);
    void *bytes = JNI(h, GetPrimitiveArrayCritical, v.object, NULL);
    const uint64_t digest = bytes ? drd_digest(bytes, (size_t)length) : 0;
    if (bytes)
        JNI(h, ReleasePrimitiveArrayCritical, v.object, bytes, JNI_ABORT);
    return digest;
}

static bool condition_holds(struct hit *h, const struct jvm_statement *s)
{
    if (!s->left.root)
        return true;

    const struct value left = value_evaluate(h, &s->left);
    const struct value right = value_evaluate(h, &s->right);
    const bool are_equal = left.number == right.number && JNI(h, IsSameObject, left.object, right.object);
    return !left.is_missing && !right.is_missing && are_equal == s->must_equal;
}

/* --- nodes --- */

static struct node *node_find(uint64_t group_name, uint64_t id)
{
    for (size_t i = 0; i < node_count; i++) {
        if (nodes[i].group_name == group_name && nodes[i].id == id)
            return &nodes[i];
    }
    return NULL;
}

/* Tests reuse names. A node belongs to a new cluster unless its group runs, or has run in the same test. */
static uint32_t group_choose(uint64_t group_name)
{
    bool is_reused = false;
    for (size_t i = 0; i < node_count; i++) {
        if (nodes[i].group_name == group_name && (nodes[i].is_running || nodes[i].test == current_test))
            return nodes[i].group;
        is_reused |= nodes[i].group_name == group_name;
    }
    return (uint32_t)(group_name + (is_reused ? (uint64_t)current_test * DRD_MARK_NODE_MOST : 0));
}

static struct node *node_start(struct hit *h, uint64_t group_name, const struct name *id)
{
    struct node *n = node_find(group_name, id->number);
    if (!n && node_count == NODES_MOST) {
        library_abandon(h->library, h->library->file.id.line, "the agent has no room for the node", id->text);
        return NULL;
    }

    const uint32_t group = group_choose(group_name);
    n = n ? n : &nodes[node_count++];
    *n = (struct node){group_name, id->number, group, current_test, true, 0};
    drd_group(group);
    drd_mark(drd_mark_of(n->id, DRD_MARK_NODE), n->id, current_test ? DRD_SAME_CLUSTER : 0, 0, id->text,
             DRD_MARK_STRING);
    return n;
}

/* Returns NULL if that object is no running node. */
static struct node *node_select(struct hit *h, jobject object, bool is_born)
{
    const struct jvm_file *f = &h->library->file;
    struct name id, group;
    h->node = object;
    if (!object || !name_of(h, value_evaluate(h, &f->id), &id) || !name_of(h, value_evaluate(h, &f->group), &group))
        return NULL;

    agent_lock();
    struct node *n = is_born ? node_start(h, group.number, &id) : node_find(group.number, id.number);
    agent_unlock();
    return n;
}

/* --- statements --- */

static void mark(struct hit *h, struct node *n, enum drd_mark_kind kind, uint64_t a, uint64_t b, uint64_t c)
{
    agent_lock();
    /* Threads may read the commit index in one order, and get here in another. */
    const bool is_old = kind == DRD_MARK_COMMIT && (int64_t)a <= n->commit;
    if (n->is_running && !is_old && !h->library->is_abandoned) {
        drd_group(n->group);
        drd_mark(drd_mark_of(n->id, (int)kind), a, b, c, NULL, 0);
        n->commit = kind == DRD_MARK_COMMIT ? (int64_t)a : n->commit;
        n->is_running = kind != DRD_MARK_STOP;
        n->test = current_test;
    }
    agent_unlock();
}

static void entry_append(struct hit *h, struct node *n, jobject entry)
{
    const struct jvm_expression *part = h->library->file.entry;
    uint64_t index, term;
    h->entry = entry;
    if (number_of(h, &part[JVM_ENTRY_INDEX], &index) && number_of(h, &part[JVM_ENTRY_TERM], &term))
        mark(h, n, DRD_MARK_APPEND, index, term, digest_of(h, value_evaluate(h, &part[JVM_ENTRY_CONTENT])));
}

static void entries_append(struct hit *h, struct node *n, jobject entries)
{
    if (!is_instance(h, entries, "java/util/Collection")) {
        entry_append(h, n, entries);
        return;
    }

    jobject array = value_call(h, entries, "toArray").object;
    const jsize count = array ? JNI(h, GetArrayLength, array) : 0;
    for (jsize i = 0; i < count && JNI(h, PushLocalFrame, LOCAL_REFERENCES) == 0; i++) {
        entry_append(h, n, JNI(h, GetObjectArrayElement, array, i));
        JNI(h, PopLocalFrame, NULL);
    }
}

static void statement_run(struct hit *h, struct node *n, const struct jvm_statement *s)
{
    static const struct {
        enum drd_mark_kind kind;
        enum drd_role role;
    } marks[JVM_WORDS] = {
        [JVM_GONE] = {DRD_MARK_STOP, 0},
        [JVM_TERM] = {DRD_MARK_TERM, 0},
        [JVM_LEADER] = {DRD_MARK_ROLE, DRD_LEADER},
        [JVM_CANDIDATE] = {DRD_MARK_ROLE, DRD_CANDIDATE},
        [JVM_FOLLOWER] = {DRD_MARK_ROLE, DRD_FOLLOWER},
        [JVM_TRUNCATE] = {DRD_MARK_TRUNCATE, 0},
        [JVM_COMMIT] = {DRD_MARK_COMMIT, 0},
        [JVM_APPLY] = {DRD_MARK_APPLY, 0},
        [JVM_SNAPSHOT] = {DRD_MARK_SNAPSHOT, 0},
    };
    uint64_t first, second;
    if (s->word == JVM_APPEND) {
        jobject entries = value_evaluate(h, &s->value[0]).object;
        if (entries)
            entries_append(h, n, entries);
    } else if (s->word == JVM_VOTE) {
        struct name candidate;
        if (name_of(h, value_evaluate(h, &s->value[0]), &candidate) && number_of(h, &s->value[1], &second))
            mark(h, n, DRD_MARK_VOTE, second, candidate.number, 0);
    } else if (number_of(h, &s->value[0], &first) && number_of(h, &s->value[1], &second)) {
        mark(h, n, marks[s->word].kind, first, second + marks[s->word].role, 0);
    }
}

void statements_run(struct hit *h, const struct jvm_place *place)
{
    const struct jvm_expression receiver = {.root = JVM_THIS, .line = place->line};
    const struct jvm_statement *first = &h->library->file.statement[place->first_statement];
    struct node *n = NULL;
    for (const struct jvm_statement *s = first; s < first + place->statements && !h->library->is_abandoned; s++) {
        const bool names_node = s->word == JVM_OF || s->word == JVM_BORN;
        if (s == first && !names_node)
            n = node_select(h, value_evaluate(h, &receiver).object, false);
        if (!condition_holds(h, s))
            continue;

        if (names_node)
            n = node_select(h, value_evaluate(h, &s->value[0]).object, s->word == JVM_BORN);
        else if (n)
            statement_run(h, n, s);
    }
}
