#include "printed/state_command.h"

#include <assert.h>

#include "protocol/adapter.h"
#include "util/map.h"
#include "util/text.h"

#define ADDRESS_START " at 0x"
#define SEPARATOR ", "
#define DEPTH_MOST 64 /* Deeper brackets count as plain text. */

bool state_command_has_address(const char *text)
{
    const char *at = strchr(text, '<');
    while (at && (at = strstr(at, ADDRESS_START))) {
        at += strlen(ADDRESS_START);
        const size_t digits = strspn(at, "0123456789abcdef");
        if (digits && at[digits] == '>')
            return true;
    }
    return false;
}

static char closing_bracket(char open)
{
    switch (open) {
    case '(': return ')';
    case '[': return ']';
    case '{': return '}';
    default: return '\0';
    }
}

/* Python, Java and Rust print a set or a hash map as "{a, b}", in the order of a hash that differs between processes.
 * Quotes get no attention, because such a text is often a string within JSON. Reads up to and including `close`. */
static uint64_t group_digest(const char **at, char close, unsigned depth)
{
    uint64_t earlier_members = 0, member = 0;
    while (**at && **at != close) {
        if (close == '}' && text_starts(*at, SEPARATOR)) {
            earlier_members += member;
            member = 0;
            *at += strlen(SEPARATOR);
            continue;
        }
        const char c = *(*at)++;
        member = map_pair_key(member, (unsigned char)c);
        if (closing_bracket(c) && depth < DEPTH_MOST)
            member = map_pair_key(member, group_digest(at, closing_bracket(c), depth + 1));
    }
    const bool is_closed = **at != '\0';
    *at += is_closed;
    return map_pair_key(earlier_members + member, is_closed);
}

void state_command_describe(struct raft_entry *entry, const char *text, size_t length)
{
    assert(!text[length]);
    const size_t known = strcspn(text, STATE_COMMAND_UNKNOWN);
    entry_content(entry, 'c', text, text[known] ? known : length);
    const char *brace = strchr(text, '{');
    if (text[known] || state_command_has_address(text))
        entry->digest = 0;
    else if (brace && strstr(brace, SEPARATOR))
        entry->digest = group_digest(&text, '\0', 0);
}
