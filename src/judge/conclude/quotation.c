#include "conclude/quotation.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "raft/properties.h"
#include "util/text.h"

#define COMMAND_LEAST 3 /* A shorter command, such as "a" or "12", is in many messages by chance. */

static bool has_value(const char *message, const char *value)
{
    const size_t length = strlen(value);
    assert(length);
    for (const char *at = message; (at = strstr(at, value)); at++) {
        const bool begins_word = at == message || !isalnum((unsigned char)at[-1]);
        if (begins_word && !isalnum((unsigned char)at[length]))
            return true;
    }
    return false;
}

/* Other entries have only DRD's own words as their text. */
static bool has_command(const char *message, const struct raft_variant *v)
{
    const bool is_command = v && v->type == 'c' && strlen(v->text) >= COMMAND_LEAST;
    return is_command && has_value(message, v->text);
}

static bool quotes_finding(const char *message, const struct raft_finding *f)
{
    char index[TEXT_MAX];
    snprintf(index, sizeof index, "%" PRIu64, f->index);
    if (!f->index || !has_value(message, index))
        return false;
    for (const struct raft_side *side = f->side; side < f->side + f->sides; side++) {
        if (has_command(message, side->variant) && !text_is(side->variant->text, index))
            return true;
    }
    return false;
}

bool message_quotes_violation(const char *message, const struct raft_model *m)
{
    for (const struct raft_finding *f = m->finding; f < m->finding + m->findings; f++) {
        if (quotes_finding(message, f))
            return true;
    }
    return false;
}
