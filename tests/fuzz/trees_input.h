/* Gives the same bytes to each reader of trees and schemas, and the trees to the generic adapter. */
#ifndef DRD_TESTS_TREES_INPUT_H
#define DRD_TESTS_TREES_INPUT_H

#include <stdlib.h>

#include "formats/fields.h"
#include "formats/schema.h"
#include "generic/generic_parts.h"
#include "util/alloc.h"

/* Two nodes speak in turns. */
static void trees_input_see(void *context, const struct tree_message *t)
{
    struct generic *g = context;
    struct generic_message *m = generic_add(g, t);
    if (!m)
        return;
    m->is_from_server = !(g->messages % 2);
    m->sent = (struct passage){.at.process = 1 + m->is_from_server, .order = 2 * g->messages};
    m->received = (struct passage){.at.process = 2 - m->is_from_server, .order = m->sent.order + 1};
    m->server = "7000";
    generic_process(g, m->sent.at.process)->is_server = true;
}

/* Returns the number of messages. */
static size_t trees_input(const uint8_t *data, size_t size)
{
    struct generic g = {0};
    trees_find(data, size, trees_input_see, &g);
    char fields[80];
    fields_text(data, size, '"', fields, sizeof fields);
    generic_interpret(&g);
    EACH_MESSAGE (m, &g) {
        if (m->end > size || (m->pair && m->pair->pair != m))
            abort();
    }
    generic_fini(&g);

    struct schema_call call = {json_object(), .path = "/S/M"};
    char *text = xstrndup((const char *)data, size);
    schema_add_text(call.schema,
                    "service S { rpc M(A) returns (A); } message A { repeated A a = 1; A b = 4; sint32 c = 3; }");
    schema_add_text(call.schema, text);
    schema_add_embedded(call.schema, data, size);
    json_decref(schema_decode(&call, data, size));
    call.path = "/lab.v1.Peer/Send";
    json_decref(schema_decode(&call, (const uint8_t *)"\x08\x01\x12\x02\x08\x03\x30\x01", 8));
    json_decref(call.schema);
    free(text);
    return g.messages;
}

#endif
