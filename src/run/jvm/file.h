/* A probe file for a JVM: docs/java.md. The agent parses it inside the recorded process, so nothing is allocated. */
#ifndef DRD_JVM_FILE_H
#define DRD_JVM_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define JVM_TEXT_MOST 65536 /* bytes of a file */
#define JVM_PLACES 64
#define JVM_STATEMENTS 192
#define JVM_MEMBERS 1024
#define JVM_PARAMETERS 16
#define JVM_NAMES 16384

enum jvm_root { JVM_NOTHING, JVM_NUMBER, JVM_THIS, JVM_CALLER, JVM_PARAMETER, JVM_NODE, JVM_ENTRY };

/* A field, or a method without parameters. */
struct jvm_member {
    const char *name;
    bool is_call;
};

/* `this.log.getLast().index + 1` */
struct jvm_expression {
    enum jvm_root root;
    size_t parameter;
    size_t first_member, members;
    int64_t addend;
    unsigned line;
};

enum jvm_word {
    JVM_OF,
    JVM_BORN,
    JVM_GONE,
    JVM_TERM,
    JVM_VOTE,
    JVM_LEADER,
    JVM_CANDIDATE,
    JVM_FOLLOWER,
    JVM_APPEND,
    JVM_TRUNCATE,
    JVM_COMMIT,
    JVM_APPLY,
    JVM_SNAPSHOT,
    JVM_VOTERS,
    JVM_FORCED,
    JVM_WORDS
};

struct jvm_statement {
    enum jvm_word word;
    struct jvm_expression value[2];
    struct jvm_expression left, right; /* of its condition; JVM_NOTHING if it has none */
    bool must_equal;                   /* otherwise they must differ */
};

struct jvm_place {
    const char *class_signature; /* "Lorg/example/Node;" */
    const char *method;
    const char *caller; /* the name of the calling method; NULL: any */
    size_t parameters;
    bool has_more_parameters, is_after, is_optional;
    size_t first_statement, statements;
    unsigned line;
};

enum { JVM_ENTRY_INDEX, JVM_ENTRY_TERM, JVM_ENTRY_CONTENT, JVM_ENTRY_PARTS };

struct jvm_file {
    struct jvm_expression id, group, entry[JVM_ENTRY_PARTS];
    struct jvm_place place[JVM_PLACES];
    struct jvm_statement statement[JVM_STATEMENTS];
    struct jvm_member member[JVM_MEMBERS];
    char names[JVM_NAMES];
    size_t places, statements, members, names_used;

    const char *error; /* NULL if the file is right */
    unsigned error_line;
};

/* `text` is UTF-8, with any line endings. */
bool jvm_file_parse(struct jvm_file *f, const char *text);

#endif
