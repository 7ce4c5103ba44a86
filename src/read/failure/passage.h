/* All that a text says of a failure in Go or Java: each line of its message, and each frame of its stacks. An item has
 * only the first line and a few frames, which is too little to compare two failures. */
#ifndef DRD_FAILURE_PASSAGE_H
#define DRD_FAILURE_PASSAGE_H

#include "failure/failure.h"
#include "failure/site.h"
#include "runner/words.h"
#include "util/buffer.h"

#define JAVA_HEADING_END " ms <<< FAILURE!" /* DrdMain.java prints it above an exception. */

struct passage_frame {
    struct site site; /* Its function is shortened. */
    char *function;   /* as it was printed; "" in testify's trace and in Gradle's short format */
    bool is_library;
};

/* A goroutine, an exception or its cause, or testify's trace. */
struct passage_stack {
    char heading[64];
    struct passage_frame *frame; /* innermost first */
    size_t frames;
};

enum passage_kind {
    PASSAGE_GO_MESSAGE, /* of t.Log or t.Error */
    PASSAGE_GO_CRASH,   /* a panic, a fatal error or a signal */
    PASSAGE_GO_LEAK,    /* goleak's report at the end of a test program */
    PASSAGE_EXCEPTION,  /* with which a test on the JVM failed */
};

struct passage {
    enum passage_kind kind;
    char *first;        /* its first line, without the place of a Go message; only the class of an exception */
    struct buffer text; /* the message, as a string without indentation */
    struct passage_stack *stack;
    size_t stacks;
    struct words creators; /* shortened names of the functions that started its goroutines */

    /* Of a Go message. */
    struct site at;
    size_t more_lines;
    bool is_of_testify; /* Then the text is one line, without labels and dumps, and the last stack is the trace. */
    struct buffer error, remark; /* testify's "Error:" and "Messages:", as strings */

    /* Of an exception. */
    bool is_assertion;
    bool lacks_message; /* Gradle's short format has only the class and the line. */
};

/* The first passage of this kind that failure_read_test has found, or NULL. */
const struct passage *failure_passage(const struct failure *f, enum passage_kind kind);
const char *passage_text(const struct buffer *text); /* "" if it is empty */
/* The same as one line with single blanks. */
void passage_text_flatten(const struct buffer *text, char *out, size_t size);

#endif
