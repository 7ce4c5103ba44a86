/* A probe file for a JVM: docs/java.md. The agent parses it inside the recorded process, so nothing is allocated. */
#ifndef DRD_JVM_FILE_H
#define DRD_JVM_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "trace/message_mark.h"

#define JVM_TEXT_MOST 65536 /* bytes of a file */
#define JVM_PLACES 64
#define JVM_STATEMENTS 192
#define JVM_MEMBERS 1024
#define JVM_PARAMETERS 16
#define JVM_CONDITIONS 3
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
    size_t parameter; /* Those of the caller follow those of the place. */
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
    JVM_RESTORED,
    JVM_SNAPSHOT,
    JVM_VOTERS,
    JVM_FORCED,
    JVM_SEND,
    JVM_RECEIVE,
    JVM_WORDS
};

#define JVM_MESSAGE(name, ...) JVM_##name,
enum jvm_message { MESSAGE_KINDS(JVM_MESSAGE) JVM_MESSAGES };
extern const char *const jvm_message_names[JVM_MESSAGES];

static inline bool jvm_message_is_result(enum jvm_message kind)
{
    return kind % 2;
}

/* The values of a message are those of enum marked_number, and then these. */
enum { JVM_PART_ENTRIES = MARKED_NUMBERS, JVM_PART_PEER, JVM_PART_CALL, JVM_PARTS };

struct jvm_condition {
    struct jvm_expression left, right;
    bool must_equal; /* otherwise they must differ */
};

struct jvm_statement {
    enum jvm_word word;
    enum jvm_message message;
    struct jvm_expression value[JVM_PARTS];
    struct jvm_condition condition[JVM_CONDITIONS];
    size_t conditions;
};

static inline bool jvm_is_message(const struct jvm_statement *s)
{
    return s->word == JVM_SEND || s->word == JVM_RECEIVE;
}

/* The agent can do without messages and applies, and still checks the state. */
enum jvm_subject { JVM_ABOUT_STATE = 1, JVM_ABOUT_MESSAGES = 2, JVM_ABOUT_APPLIES = 4 };

struct jvm_method {
    const char *name;
    size_t parameters;
    bool has_more_parameters;
};

struct jvm_place {
    const char *class_signature; /* "Lorg/example/Node;" */
    struct jvm_method method;
    struct jvm_method caller; /* without a name: any */
    bool is_after, is_optional;
    unsigned subjects; /* of its statements: enum jvm_subject */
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
    bool has_messages, has_restores;

    const char *error; /* NULL if the file is right */
    unsigned error_line;
};

/* `text` is UTF-8, with any line endings. */
bool jvm_file_parse(struct jvm_file *f, const char *text);

#endif
