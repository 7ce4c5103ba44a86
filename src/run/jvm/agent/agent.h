/* libdrd_jvm.so: a JVMTI agent that turns the places of probe files into marks (include/drd/drd.h). It runs inside the
 * recorded JVM, and has only static memory. */
#ifndef DRD_JVM_AGENT_AGENT_H
#define DRD_JVM_AGENT_AGENT_H

#include <jvmti.h>

#include "jvm/file.h"

extern jvmtiEnv *agent_jvmti;

#define JVMTI(function, ...) (*agent_jvmti)->function(agent_jvmti, __VA_ARGS__)
#define JNI(hit, function, ...) (*(hit)->jni)->function((hit)->jni, ##__VA_ARGS__)

/* A member as one class has it. */
struct resolved {
    jclass owner;
    void *id;
    char type; /* the first letter of its signature */
};

struct library {
    const char *name; /* of its file */
    struct jvm_file file;
    struct resolved resolved[JVM_MEMBERS]; /* for the first class that each member was read from */
    bool is_abandoned;                     /* A line does not fit, so later marks could be misleading. */
};

/* A thread is at a place. */
struct hit {
    JNIEnv *jni;
    jthread thread;
    jmethodID method;
    struct library *library;
    jobject node, entry;
};

/* Either part is 0 if the value is of the other kind. */
struct value {
    jobject object;
    int64_t number;
    bool is_missing; /* A null was on its way, or a call threw an exception. */
};

/* agent.c */
void agent_lock(void);
void agent_unlock(void);
void agent_release(void *memory); /* that JVMTI returned */
void library_abandon(struct library *l, unsigned line, const char *problem, const char *name);

bool breakpoint_is_in(jmethodID method);
void breakpoints_restore(jmethodID method); /* NULL: those of all methods */

/* redefine.c. A thread is at the start or the end of a method that redefines the classes in its argument. */
void redefinition_begin(JNIEnv *jni, jthread thread);
void redefinition_end(JNIEnv *jni);

/* value.c */
struct value value_evaluate(struct hit *h, const struct jvm_expression *x);
/* Calls a method that every object of this kind has, such as hashCode. */
struct value value_call(struct hit *h, jobject object, const char *method);
size_t signature_parameters(const char *signature);

/* statement.c */
void statements_run(struct hit *h, const struct jvm_place *place);
void statements_next_test(void);

#endif
