/* Evaluates expressions at a breakpoint. */
#include <stdio.h>
#include <string.h>

#include <drd/drd.h>

#include "jvm/agent/agent.h"

#define ACC_STATIC 0x0008

static const struct value missing = {.is_missing = true};

/* --- parameters --- */

static const char *type_skip(const char *type)
{
    type += strspn(type, "[");
    return *type == 'L' ? strchr(type, ';') + 1 : type + 1;
}

size_t signature_parameters(const char *signature)
{
    size_t count = 0;
    for (const char *type = signature + 1; *type != ')'; type = type_skip(type))
        count++;
    return count;
}

static struct value local_read(struct hit *h, jint depth, size_t parameter)
{
    jmethodID method = h->method;
    if (depth && JVMTI(GetFrameLocation, h->thread, depth, &method, &(jlocation){0}))
        return missing;

    char *signature;
    jint modifiers;
    if (JVMTI(GetMethodModifiers, method, &modifiers) || JVMTI(GetMethodName, method, NULL, &signature, NULL))
        return missing;

    jint slot = modifiers & ACC_STATIC ? 0 : 1;
    const char *type = signature + 1;
    for (; parameter; parameter--, type = type_skip(type))
        slot += *type == 'J' || *type == 'D' ? 2 : 1;

    struct value v = {0};
    jlong wide = 0;
    jint narrow = 0;
    if (*type == 'L' || *type == '[')
        v.is_missing = JVMTI(GetLocalObject, h->thread, depth, slot, &v.object);
    else if (*type == 'J')
        v.is_missing = JVMTI(GetLocalLong, h->thread, depth, slot, &wide);
    else
        v.is_missing = JVMTI(GetLocalInt, h->thread, depth, slot, &narrow);
    v.number = wide + narrow;
    v.is_null = (*type == 'L' || *type == '[') && !v.object;
    agent_release(signature);
    return v;
}

/* Each read lets other threads run. Places without messages repeat their reads, so that old seeds give the same runs.
 */
static struct value parameter_read(struct hit *h, size_t parameter)
{
    const size_t own = h->place->method.parameters;
    if (!h->has_parameter[parameter])
        h->parameter[parameter] = parameter < own ? local_read(h, 0, parameter) : local_read(h, 1, parameter - own);
    h->has_parameter[parameter] = h->place->subjects & JVM_ABOUT_MESSAGES;
    return h->parameter[parameter];
}

/* --- members --- */

static void field_find(jclass class, const char *name, struct resolved *out)
{
    jint count;
    jfieldID *fields;
    if (JVMTI(GetClassFields, class, &count, &fields))
        return;

    for (jint i = 0; i < count && !out->id; i++) {
        char *its_name, *signature;
        jint modifiers;
        if (JVMTI(GetFieldModifiers, class, fields[i], &modifiers) || modifiers & ACC_STATIC ||
            JVMTI(GetFieldName, class, fields[i], &its_name, &signature, NULL))
            continue;
        if (!strcmp(its_name, name))
            *out = (struct resolved){class, fields[i], *signature};
        agent_release(its_name);
        agent_release(signature);
    }
    agent_release(fields);
}

static void method_find(jclass class, const char *name, struct resolved *out)
{
    jint count;
    jmethodID *methods;
    if (JVMTI(GetClassMethods, class, &count, &methods))
        return;

    for (jint i = 0; i < count && !out->id; i++) {
        char *its_name, *signature;
        jint modifiers;
        if (JVMTI(GetMethodModifiers, methods[i], &modifiers) || modifiers & ACC_STATIC ||
            JVMTI(GetMethodName, methods[i], &its_name, &signature, NULL))
            continue;
        if (!strcmp(its_name, name) && signature[1] == ')')
            *out = (struct resolved){class, methods[i], signature[2]};
        agent_release(its_name);
        agent_release(signature);
    }
    agent_release(methods);
}

/* A method may be the default of an interface. */
static void member_find(struct hit *h, jclass class, struct jvm_member member, struct resolved *out)
{
    if (!member.is_call)
        field_find(class, member.name, out);
    else
        method_find(class, member.name, out);

    jclass parent = out->id ? NULL : JNI(h, GetSuperclass, class);
    if (parent)
        member_find(h, parent, member, out);

    jint count;
    jclass *interfaces;
    if (out->id || !member.is_call || JVMTI(GetImplementedInterfaces, class, &count, &interfaces))
        return;
    for (jint i = 0; i < count && !out->id; i++)
        member_find(h, interfaces[i], member, out);
    agent_release(interfaces);
}

static struct value member_read(struct hit *h, jobject object, const struct resolved *r, bool is_call)
{
#define READ(Type) (is_call ? JNI(h, Call##Type##Method, object, r->id) : JNI(h, Get##Type##Field, object, r->id))
    struct value v = {0};
    switch (r->type) {
    case 'J': v.number = READ(Long); break;
    case 'I': v.number = READ(Int); break;
    case 'S': v.number = READ(Short); break;
    case 'B': v.number = (uint8_t)READ(Byte); break;
    case 'Z': v.number = READ(Boolean); break;
    case 'L':
    case '[':
        v.object = READ(Object);
        v.is_null = !v.object;
        break;
    default: return missing;
    }
#undef READ
    if (!JNI(h, ExceptionCheck))
        return v;
    JNI(h, ExceptionClear);
    return missing;
}

struct value value_call(struct hit *h, jobject object, const char *method, const char *signature)
{
    jclass class = JNI(h, GetObjectClass, object);
    const struct resolved r = {class, JNI(h, GetMethodID, class, method, signature), signature[strlen("()")]};
    if (!r.id)
        JNI(h, ExceptionClear);
    return r.id ? member_read(h, object, &r, true) : missing;
}

/* The cache follows the latest class, since a trial may load the library again. */
static struct resolved member_resolve(struct hit *h, jobject object, size_t index)
{
    struct resolved *cached = &h->library->resolved[index];
    agent_lock();
    struct resolved r = *cached;
    if (!r.owner || !JNI(h, IsInstanceOf, object, r.owner)) {
        r = (struct resolved){0};
        member_find(h, JNI(h, GetObjectClass, object), h->library->file.member[index], &r);
        if (cached->owner)
            JNI(h, DeleteGlobalRef, cached->owner);
        *cached = (struct resolved){r.id ? JNI(h, NewGlobalRef, r.owner) : NULL, r.id, r.type};
    }
    agent_unlock();
    return r;
}

static struct value member_follow(struct hit *h, jobject object, size_t index, unsigned line)
{
    const struct jvm_member member = h->library->file.member[index];
    const struct resolved r = member_resolve(h, object, index);
    if (r.id)
        return member_read(h, object, &r, member.is_call);

    library_abandon(h->library, line, member.is_call ? "the object has no method" : "the object has no field",
                    member.name);
    return missing;
}

/* --- expressions --- */

static struct value receiver_read(struct hit *h, jint depth)
{
    if (!h->receiver[depth] && JVMTI(GetLocalInstance, h->thread, depth, &h->receiver[depth]))
        return missing;
    return (struct value){.object = h->receiver[depth]};
}

static struct value root_read(struct hit *h, const struct jvm_expression *x)
{
    struct value v = {0};
    if (x->root == JVM_THIS || x->root == JVM_CALLER)
        v = receiver_read(h, x->root == JVM_CALLER);
    else if (x->root == JVM_PARAMETER)
        v = parameter_read(h, x->parameter);
    else if (x->root == JVM_NODE)
        v.object = h->node;
    else if (x->root == JVM_ENTRY)
        v.object = h->entry;
    return v;
}

struct value value_evaluate(struct hit *h, const struct jvm_expression *x)
{
    struct value v = root_read(h, x);
    if (v.is_missing)
        library_abandon(h->library, x->line, "the JVM cannot read", "this, caller or the parameter");

    for (size_t i = 0; i < x->members; i++) {
        if (!v.object)
            return missing;
        v = member_follow(h, v.object, x->first_member + i, x->line);
    }
    v.number = (int64_t)((uint64_t)v.number + (uint64_t)x->addend);
    return v;
}

bool value_name(struct hit *h, struct value v, struct name *out)
{
    *out = (struct name){0};
    jobject string = v.object ? value_call(h, v.object, "toString", "()Ljava/lang/String;").object : NULL;
    const char *text = string ? JNI(h, GetStringUTFChars, string, NULL) : NULL;
    if (v.is_missing || (v.object && !text))
        return false;

    if (text)
        snprintf(out->text, sizeof out->text, "%s", text);
    else
        snprintf(out->text, sizeof out->text, "%lld", (long long)v.number);
    const char *whole = text ? text : out->text;
    out->digest = drd_digest(whole, strlen(whole));
    if (text)
        JNI(h, ReleaseStringUTFChars, string, text);
    return true;
}

bool value_number(struct hit *h, const struct jvm_expression *x, uint64_t *out)
{
    struct value v = value_evaluate(h, x);
    const struct value unboxed = v.object ? value_call(h, v.object, "longValue", "()J") : (struct value){0};
    if (unboxed.is_missing)
        library_abandon(h->library, x->line, "expected a number, but the value is", "an object");
    *out = (uint64_t)v.number + (uint64_t)unboxed.number;
    return !v.is_missing && !unboxed.is_missing;
}
