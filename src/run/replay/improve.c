#include "replay/improve.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "program/build_id.h"
#include "store/derived.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/digits.h"
#include "util/file.h"

static bool has_debug_file(const char *name)
{
    char found[PATH_MAX];
    struct build_id id = {};
    const char *blank = strchr(name, ' ');
    id.length = hex_read(name, id.byte, BUILD_ID_MAX);
    return blank && build_id_debug_file_of(blank + 1, blank + 1, &id, found, sizeof found);
}

static bool is_here(struct store *s, struct aid aid, bool (*has_source)(struct store *, const char *))
{
    if (aid.kind == AID_FILE)
        basis_file(aid.name);
    switch (aid.kind) {
    case AID_FILE: return file_is_regular(aid.name) && !access(aid.name, R_OK);
    case AID_SOURCE: return has_source ? has_source(s, aid.name) : aid.is_found;
    case AID_DEBUG: return has_debug_file(aid.name);
    }
    return aid.is_found;
}

/* Looks only at the aids that the result found, or only at the others. */
static bool has_change(struct store *s, const char *aids, bool were_found,
                       bool (*has_source)(struct store *, const char *))
{
    char *copy = xstrdup(aids);
    char *rest = copy;
    bool has_changed = false;
    for (struct aid aid; !has_changed && basis_aid_next(&rest, &aid);)
        has_changed = aid.is_found == were_found && is_here(s, aid, has_source) != were_found;
    free(copy);
    return has_changed;
}

bool result_can_improve(struct store *s, const char *name, bool (*has_source)(struct store *s, const char *name))
{
    char *aids = derived_aids(s, name);
    const bool can_improve = has_change(s, aids, false, has_source) && !has_change(s, aids, true, has_source);
    char *rest = aids;
    for (struct aid aid; !can_improve && basis_aid_next(&rest, &aid);) {
        if (aid.kind != AID_SOURCE || has_source)
            basis_aid(aid);
    }
    free(aids);
    return can_improve && store_has(s, STORE_STREAMS);
}
