/* Evaluates the statements of a place, and passes their values to nodes.c. */
#include <drd/drd.h>

#include "jvm/agent/agent.h"

#define LOCAL_REFERENCES 64

/* --- values --- */

/* FindClass would run the code of the test's class loader each time. */
static bool is_instance(struct hit *h, jobject object, const char *class_name, jclass *cached)
{
    jclass class = __atomic_load_n(cached, __ATOMIC_ACQUIRE);
    if (!class) {
        jclass local = JNI(h, FindClass, class_name);
        class = JNI(h, NewGlobalRef, local);
        __atomic_store_n(cached, class, __ATOMIC_RELEASE);
    }
    return class && JNI(h, IsInstanceOf, object, class);
}

/* Returns NULL if the object is no collection. */
static jobjectArray elements_of(struct hit *h, jobject object)
{
    static jclass collection;
    if (!object || !is_instance(h, object, "java/util/Collection", &collection))
        return NULL;
    return value_call(h, object, "toArray", "()[Ljava/lang/Object;").object;
}

/* Returns 0 if the content is not known. A follower may have null where its leader has empty content. The hash code of
 * a byte array is not that of its content. */
static uint64_t digest_of(struct hit *h, struct value v)
{
    static jclass byte_array;
    if (!v.object)
        return v.is_missing || v.is_null ? 0 : drd_digest(&v.number, sizeof v.number);

    if (!is_instance(h, v.object, "[B", &byte_array)) {
        const struct value hash = value_call(h, v.object, "hashCode", "()I");
        return hash.is_missing ? 0 : drd_digest(&hash.number, sizeof hash.number);
    }
    const jsize length = JNI(h, GetArrayLength, v.object);
    void *bytes = JNI(h, GetPrimitiveArrayCritical, v.object, NULL);
    const uint64_t digest = bytes ? drd_digest(bytes, (size_t)length) : 0;
    if (bytes)
        JNI(h, ReleasePrimitiveArrayCritical, v.object, bytes, JNI_ABORT);
    return digest;
}

/* The order of the voters does not matter. */
static uint64_t voters_digest(struct hit *h, jobject voters)
{
    uint64_t sum = 0;
    jobjectArray array = elements_of(h, voters);
    const jsize count = array ? JNI(h, GetArrayLength, array) : 0;
    for (jsize i = 0; i < count && JNI(h, PushLocalFrame, LOCAL_REFERENCES) == 0; i++) {
        struct name member;
        if (value_name(h, (struct value){.object = JNI(h, GetObjectArrayElement, array, i)}, &member))
            sum += drd_digest(&member.digest, sizeof member.digest);
        JNI(h, PopLocalFrame, NULL);
    }
    return sum;
}

bool conditions_hold(struct hit *h, const struct jvm_statement *s)
{
    for (const struct jvm_condition *c = s->condition; c < s->condition + s->conditions; c++) {
        const struct value left = value_evaluate(h, &c->left);
        const struct value right = value_evaluate(h, &c->right);
        const bool are_equal = left.number == right.number && JNI(h, IsSameObject, left.object, right.object);
        if (left.is_missing || right.is_missing || are_equal != c->must_equal)
            return false;
    }
    return true;
}

/* --- nodes --- */

static bool names_read(struct hit *h, jobject object, struct start *out)
{
    const struct jvm_file *f = &h->library->file;
    *out = (struct start){.object = object};
    h->node = object;
    return object && value_name(h, value_evaluate(h, &f->id), &out->id) &&
           value_name(h, value_evaluate(h, &f->group), &out->group);
}

/* A node is the object that was born. Others may have its name: its earlier life, whose threads are still running, or a
 * test's own copy. A user's file may name a node by another object. */
static jlong life_of(struct hit *h, jobject object)
{
    jlong life = 0;
    struct start named;
    h->node = object;
    if (!object || JVMTI(GetTag, object, &life))
        return 0;
    return !life && h->library->is_users && names_read(h, object, &named) ? life_named(&named.group, &named.id) : life;
}

static bool is_about_loaded_state(const struct jvm_statement *s)
{
    return s->word == JVM_TERM || s->word == JVM_TRUNCATE;
}

/* The loaded term and log decide which cluster a node joins. So this also runs the statements after `born` that report
 * them, and advances `*s` to the last of those. */
static jlong birth_run(struct hit *h, const struct jvm_statement **s, const struct jvm_statement *end)
{
    struct start start;
    if (!names_read(h, value_evaluate(h, &(*s)->value[0]).object, &start))
        return 0;

    while (*s + 1 < end && is_about_loaded_state(*s + 1)) {
        const struct jvm_statement *loaded = ++*s;
        if (!conditions_hold(h, loaded))
            continue;
        if (loaded->word == JVM_TERM)
            start.has_term = value_number(h, &loaded->value[0], &start.term);
        else
            start.has_last = value_number(h, &loaded->value[0], &start.last);
    }
    return h->library->is_abandoned ? 0 : life_begin(h, &start);
}

/* --- statements --- */

static void entry_append(struct hit *h, jlong life, jobject entry)
{
    const struct jvm_expression *part = h->library->file.entry;
    struct report r = {.word = JVM_APPEND};
    h->entry = entry;
    if (!value_number(h, &part[JVM_ENTRY_INDEX], &r.value[0]) || !value_number(h, &part[JVM_ENTRY_TERM], &r.value[1]))
        return;
    r.value[2] = digest_of(h, value_evaluate(h, &part[JVM_ENTRY_CONTENT]));
    life_report(h, life, &r);
}

static void entries_append(struct hit *h, jlong life, jobject entries)
{
    jobjectArray array = elements_of(h, entries);
    if (entries && !array)
        entry_append(h, life, entries);

    const jsize count = array ? JNI(h, GetArrayLength, array) : 0;
    for (jsize i = 0; i < count && JNI(h, PushLocalFrame, LOCAL_REFERENCES) == 0; i++) {
        entry_append(h, life, JNI(h, GetObjectArrayElement, array, i));
        JNI(h, PopLocalFrame, NULL);
    }
}

static void statement_run(struct hit *h, jlong life, const struct jvm_statement *s)
{
    struct report r = {.word = s->word};
    struct name candidate;
    if (jvm_is_message(s)) {
        message_run(h, life, s);
    } else if (s->word == JVM_APPEND) {
        entries_append(h, life, value_evaluate(h, &s->value[0]).object);
    } else if (s->word == JVM_VOTERS) {
        r.value[0] = voters_digest(h, value_evaluate(h, &s->value[0]).object);
        life_report(h, life, &r);
    } else if (s->word == JVM_VOTE) {
        if (!value_name(h, value_evaluate(h, &s->value[0]), &candidate) || !value_number(h, &s->value[1], &r.value[0]))
            return;
        r.value[1] = candidate.digest;
        life_report(h, life, &r);
    } else if (value_number(h, &s->value[0], &r.value[0]) && value_number(h, &s->value[1], &r.value[1])) {
        life_report(h, life, &r);
    }
}

static bool has_birth(const struct jvm_statement *s, const struct jvm_statement *end)
{
    while (s < end && s->word != JVM_BORN)
        s++;
    return s < end;
}

static void place_note(struct hit *h, jlong life)
{
    const ptrdiff_t place = h->place - h->library->file.place;
    if (life || nodes_are_running())
        __atomic_store_n(life ? &h->library->had_node[place] : &h->library->was_reached[place], true, __ATOMIC_RELAXED);
}

void statements_run(struct hit *h)
{
    const struct jvm_place *place = h->place;
    const struct jvm_expression receiver = {.root = JVM_THIS, .line = place->line};
    const struct jvm_statement *first = &h->library->file.statement[place->first_statement];
    const struct jvm_statement *end = first + place->statements;
    if (!nodes_are_running() && !has_birth(first, end)) /* A unit test may give the class mocks that lack fields. */
        return;

    jlong life = 0;
    bool has_node = false;
    for (const struct jvm_statement *s = first; s < end && !h->library->is_abandoned; s++) {
        if (jvm_is_message(s) && !s->value[JVM_PART_PEER].root) {
            answer_run(h, s);
            continue;
        }
        const bool names_node = s->word == JVM_OF || s->word == JVM_BORN;
        if (!has_node && !names_node)
            life = life_of(h, value_evaluate(h, &receiver).object);
        has_node = true;
        if (!names_node && s->word != JVM_GONE)
            place_note(h, life);
        if ((!life && !names_node) || !conditions_hold(h, s))
            continue;

        if (s->word == JVM_BORN)
            life = birth_run(h, &s, end);
        else if (s->word == JVM_OF)
            life = life_of(h, value_evaluate(h, &s->value[0]).object);
        else
            statement_run(h, life, s);
    }
}
