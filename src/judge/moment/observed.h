/* The requests that the clients of a run sent to its nodes, and the answers. The walk that reads the incidents collects
 * them. This works for any protocol, because bytes are only compared and quoted. */
#ifndef DRD_MOMENT_OBSERVED_H
#define DRD_MOMENT_OBSERVED_H

#include "incident/incident.h"
#include "requests/exchange.h"

#define OBSERVED_EXCHANGES 8 /* answers that are remembered, of different connections */
#define OBSERVED_HEARD 2048  /* bytes of an answer that are looked at */
#define OBSERVED_WORDS 120

/* What a client sent last on a connection, and what came back since. */
struct observed_exchange {
    uint64_t connection;
    uint32_t client, server; /* processes; server 0: not recorded */
    char sent[OBSERVED_HEARD + 1], heard[OBSERVED_HEARD + 1];
    size_t sent_length, heard_length;
    bool is_answered, is_refused;
    char address[FLOW_ADDRESS_MAX];          /* of the server */
    struct flow_at asked, arrived, answered; /* answered: the server's event; process 0: not seen */
    uint64_t abandoned; /* ns: when the client closed the connection before the server did; 0: it did not */
};

/* A request as it reached a node. */
struct observed_request {
    uint32_t server;
    char text[OBSERVED_WORDS]; /* "PUT /a: blue"; "" where it is no text */
    uint64_t key;              /* equal for equal requests, in another run, too */
    struct flow_at at;
};

struct observed {
    const struct store_process *process; /* not owned */
    size_t processes;
    uint32_t client;                                       /* whose words tell of the failure; 0: none */
    uint32_t thread;                                       /* of `client`, at the failure */
    uint64_t until;                                        /* ns */
    struct observed_exchange exchange[OBSERVED_EXCHANGES]; /* the latest first */
    struct observed_request *request;
    size_t requests;
    const struct incidents *incidents; /* of the same run; not owned */
    struct exchange_listener listener; /* for incidents_read */
};

/* Up to this event; process 0: to the end. */
struct observed *observed_create(const struct store_process *process, size_t processes, const struct flow_at *until);
/* Call it after the walk. NULL: the walk did not get that far. */
const struct observed *observed_finish(struct observed *o, const struct incidents *incidents);
void observed_free(struct observed *o); /* accepts NULL */

const struct store_process *observed_process(const struct observed *o, uint32_t number);
const char *observed_node(const struct observed *o, uint32_t number); /* "" where it is not known */

/* The text of a message: of HTTP what was asked for, or the body; of others their words. "" where it is none. */
void observed_text(const char *text, size_t length, bool is_answer, char *out, size_t size);
/* The same for a sentence: a message that DRD can decode has its fields. Of other binary data, an answer has its size,
 * and a request is "". */
void observed_request_words(const char *text, size_t length, char *out, size_t size);
void observed_answer_words(const char *text, size_t length, char *out, size_t size);
uint64_t observed_time(const struct observed_exchange *x);

#endif
