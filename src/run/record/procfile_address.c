#include "record/procfile_address.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"

#define EXPECTED "expected NODE=PORT, NODE=HOST:PORT or NODE=none"

static const struct recorder_node *line_find(const struct node_list *lines, const char *text, size_t length)
{
    for (const struct recorder_node *line = lines->item; line < lines->item + lines->count; line++) {
        if (strlen(line->name) == length && text_starts(text, line->name) && !text_is(line->name, PROCFILE_RELEASE))
            return line;
    }
    return NULL;
}

static bool host_read(const struct node_list *lines, struct procfile_address *a, const char *text, size_t length)
{
    const bool is_ipv6 = length > 2 && *text == '[' && text[length - 1] == ']';
    snprintf(a->host, sizeof a->host, "%.*s", (int)(is_ipv6 ? length - 2 : length), text + is_ipv6);
    a->line = line_find(lines, text, length);
    if (!length || a->line || text_is(a->host, "localhost"))
        text_copy("127.0.0.1", a->host, sizeof a->host);
    return inet_pton(is_ipv6 ? AF_INET6 : AF_INET, a->host, &(struct in6_addr){0}) == 1;
}

static bool address_read(const struct node_list *lines, struct procfile_address *a, const char *text,
                         struct drd_error *e)
{
    if (a->is_named)
        return error_set(e, DRD_EXIT_USAGE, "this node has an address already");
    a->is_named = true;
    if (text_is(text, "none"))
        return true;

    char *end;
    const char *colon = strrchr(text, ':');
    const char *port = colon ? colon + 1 : text;
    const unsigned long number = strtoul(port, &end, 10);
    if (!isdigit((unsigned char)*port) || *end)
        return error_set(e, DRD_EXIT_USAGE, EXPECTED);
    if (!number || number > UINT16_MAX)
        return error_set(e, DRD_EXIT_USAGE, "expected a port from 1 to %d", UINT16_MAX);
    a->port = (unsigned)number;
    return host_read(lines, a, text, colon ? (size_t)(colon - text) : 0) ||
           error_set(e, DRD_EXIT_USAGE, "expected a numeric host, such as 127.0.0.2 or [::1], or a node's name");
}

static bool assignment_read(const struct node_list *lines, const char *text, struct procfile_address *out,
                            struct drd_error *e)
{
    const size_t length = strcspn(text, "=");
    if (!length || !text[length])
        return error_set(e, DRD_EXIT_USAGE, EXPECTED);
    const struct recorder_node *line = line_find(lines, text, length);
    if (line)
        return address_read(lines, &out[line - lines->item], text + length + 1, e);
    return error_set(e, DRD_EXIT_USAGE, "the service has no node of this name");
}

bool procfile_addresses_read(const struct procfile *p, const struct args_list *given,
                             struct procfile_address out[PROCFILE_NODES], struct drd_error *e)
{
    for (size_t i = 0; i < given->count; i++) {
        if (!assignment_read(&p->lines, given->item[i], out, e))
            return error_wrap(e, "--address %.80s", given->item[i]);
    }
    return true;
}
