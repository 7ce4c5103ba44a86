/* A request as the user writes it, and its answer. These functions only convert bytes. */
#ifndef DRD_WORKLOAD_SERVICE_REQUEST_H
#define DRD_WORKLOAD_SERVICE_REQUEST_H

#include "util/buffer.h"

#define ANSWER_MOST (1 << 20)

/* DRD's client sends the first two kinds itself. The last is a line for the program of --client. */
enum request_kind { REQUEST_HTTP, REQUEST_REDIS, REQUEST_COMMAND, REQUEST_LINE };

struct request_words {
    const char *key, *value, *host, *port, *node;
};

/* ---- request.c ---- */

enum request_kind request_kind_of(const char *request);
bool request_names(const char *request, const char *placeholder);
/* Replaces KEY, VALUE, HOST, PORT and NODE. This result and the next are to be freed. */
char *request_fill(const char *request, const struct request_words *with);
char *request_encode(enum request_kind kind, const char *filled, const struct request_words *with);

/* ---- answer.c ---- */

enum answer_kind {
    ANSWER_UNSENT,  /* No connection was made. */
    ANSWER_NONE,    /* It is late, cut short, or in another protocol. */
    ANSWER_REFUSED, /* by its status */
    ANSWER_GIVEN,
};

struct answer {
    enum answer_kind kind;
    int status; /* of HTTP or of the command; for Redis, the first byte */
    char *text; /* owned: the body or the output, or why there is none */
};

/* False: more bytes are needed, which is never so if the connection `has_ended`. */
bool answer_parse(struct answer *a, enum request_kind kind, const struct buffer *bytes, bool has_ended);
void answer_drop_interim(struct buffer *bytes);    /* removes whole answers of HTTP with status 1xx from the start */
char *answer_text(const void *bytes, size_t size); /* Null bytes become blanks. */
bool answer_shows(const struct answer *a, const char *value);
bool answer_may_acknowledge(const struct answer *a); /* by its status */

#endif
