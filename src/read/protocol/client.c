#include "protocol/client.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "protocol/adapter.h"
#include "util/map.h"

#define KEY_END 29 /* characters that fit beside a digest */

void client_key_set(struct client_operation *op, const void *key, size_t length)
{
    entry_text(op->key, sizeof op->key, key, length);
    if (strlen(op->key) == length && !memcmp(op->key, key, length))
        return;

    /* Clients put the common part of their keys first, so the end says more. */
    size_t skipped = length > KEY_END ? length - KEY_END : 0;
    entry_text(op->key, KEY_END + 1, (const uint8_t *)key + skipped, length - skipped);
    size_t used = strlen(op->key);
    snprintf(op->key + used, sizeof op->key - used, "~%016" PRIx64, map_key(key, length));
}

void client_value_set(struct client_operation *op, const void *value, size_t length)
{
    op->value = map_key(value, length);
    entry_text(op->text, sizeof op->text, value, length);
}

void client_expected_set(struct client_operation *op, const void *value, size_t length)
{
    op->expected = map_key(value, length);
    entry_text(op->expected_text, sizeof op->expected_text, value, length);
}
