#include "conclude/quotation.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "raft/properties.h"
#include "util/text.h"

#define COMMAND_LEAST 3 /* A shorter command, such as "a" or "12", is in many messages by chance. */

/* Other entries have only DRD's own words as their text. */
static bool has_command(const char *message, const struct raft_variant *v)
{
    const bool is_command = v && v->type == 'c' && strlen(v->text) >= COMMAND_LEAST;
    return is_command && text_has_token(message, v->text);
}

static bool quotes_finding(const char *message, const struct raft_finding *f)
{
    char index[TEXT_MAX];
    snprintf(index, sizeof index, "%" PRIu64, f->index);
    if (!f->index || !text_has_token(message, index))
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
