/* Guesses the places that show a node's messages. A request is a struct with a term and a sender. Its handler is a
 * method that takes it, and fills or returns a struct with a term. A method `Call` sends it by the handler's name. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "guess/calls.h"
#include "util/alloc.h"
#include "util/text.h"

#define HANDLERS_MOST 8
#define PLACE_SIZE (5 * GO_NAME)

#define VERDICTS (SAYS(GRANTED) | SAYS(SUCCESS) | SAYS(OUTCOME))
#define OWN_SIDE_NAME "send|call|repl(y|ies)|resp|result|return|broadcast|build|prepare|make|fill"

/* The names of fields; NULL if the struct has none. */
struct handler {
    const char *name, *kind;
    const char *term, *peer, *index, *log_term, *commit, *entries, *is_pre_vote;
    const char *reply_term, *success;
    bool returns_reply, may_return_nil;
    bool has_variants; /* A field that is not understood may make the request a pre-vote. */
    char place[PLACE_SIZE];
};

static bool is_any(struct type *t)
{
    return t != NULL;
}

static const char *kind_find(const struct handler *h, const struct type *request)
{
    char *names = xasprintf("%s %s", h->name, strchr(request->name, '.') ? strchr(request->name, '.') : "");
    const char *kind = NULL;
    if (name_says(names, SAYS(WORD_PRE_VOTE)) != GRADE_NEVER)
        kind = "PreVote";
    else if (name_says(names, SAYS(WORD_VOTE)) != GRADE_NEVER)
        kind = "RequestVote";
    else if (name_says(names, SAYS(WORD_SNAPSHOT)) != GRADE_NEVER)
        kind = "InstallSnapshot";
    else if (h->entries || name_says(names, SAYS(WORD_APPEND)) != GRADE_NEVER)
        kind = "AppendEntries";
    free(names);
    return kind;
}

/* A reply may have several flags, one of which only says that the server runs. That one would turn refusals into votes.
 * Returns false if there are several, and none has the paper's name. */
static bool success_find(struct type *reply, struct handler *h)
{
    const bool is_vote = strstr(h->kind, "Vote");
    h->success = field_name(reply, is_vote ? SAYS(GRANTED) : SAYS(SUCCESS), type_is_flag);
    if (h->success && (is_vote || strcasestr(h->success, "succe")))
        return true;

    h->success = field_name(reply, VERDICTS, type_is_flag);
    size_t count = 0;
    for (const struct type_field *f = reply->field; f < reply->field + reply->fields; f++)
        count += type_is_flag(type_ready(f->type)) && name_says(f->name, VERDICTS) != GRADE_NEVER;
    return count <= 1;
}

static bool fields_read(const struct calls *c, struct type *request, struct type *reply, struct handler *h)
{
    const struct type_field *entries = field_matching(request, ".", type_is_struct_list);
    h->term = field_name(request, SAYS(TERM), type_is_number);
    h->peer = field_name(request, SAYS(CANDIDATE) | SAYS(LEADER) | SAYS(SENDER), c->is_id);
    h->index = field_name(request, SAYS(PREV_INDEX) | SAYS(LAST_INDEX) | SAYS(SNAPSHOT_INDEX), type_is_number);
    h->log_term = field_name(request, SAYS(PREV_TERM) | SAYS(LAST_TERM) | SAYS(SNAPSHOT_TERM), type_is_number);
    h->commit = field_name(request, SAYS(COMMIT), type_is_number);
    h->entries = entries ? entries->name : NULL;
    h->is_pre_vote = field_name(request, SAYS(PRE_VOTE), type_is_flag);
    h->has_variants = field_name(request, SAYS(TAG) | SAYS(PRE_VOTE), is_any) && !h->is_pre_vote;
    h->reply_term = field_name(reply, SAYS(TERM), type_is_number);
    h->kind = kind_find(h, request);
    return h->kind && h->term && h->peer && h->reply_term && success_find(reply, h);
}

static bool handler_read(const struct calls *c, const struct method *m, struct handler *h)
{
    const bool has_context = m->arguments && text_is(m->argument[0].text, "context.Context");
    const size_t arguments = m->arguments - has_context;
    const struct parameter *request = &m->argument[has_context];
    const struct parameter *reply = arguments == 2 ? request + 1 : m->result;
    const bool has_error = m->results && text_is(m->result[m->results - 1].text, "error");
    const size_t results = m->results - has_error;
    const bool fills_reply = arguments == 2 && !results && *reply->text == '*';
    *h = (struct handler){m->name, .returns_reply = arguments == 1 && results == 1};
    if (!fills_reply && !h->returns_reply)
        return false;
    if (!struct_of(request->type) || !struct_of(reply->type) || name_matches(m->name, OWN_SIDE_NAME))
        return false;

    h->may_return_nil = h->returns_reply && *reply->text == '*';
    const int length =
        snprintf(h->place, sizeof h->place, "(*%s).%s(n *%s, %sargs %s%sreply %s%s)", c->guess->type, m->name,
                 c->guess->type, has_context ? "ctx any, " : "", request->text, fills_reply ? ", " : ") (", reply->text,
                 has_error && !fills_reply ? ", err error" : "");
    return length < PLACE_SIZE && fields_read(c, struct_of(request->type), struct_of(reply->type), h) &&
           calls_have_place(c, h->place);
}

/* An exported handler may pass the request on to another method, which must not report it again. */
static size_t handlers_find(const struct calls *c, struct handler *handler)
{
    size_t count = 0, exported = 0;
    struct method m;
    for (uint64_t i = 0; count < HANDLERS_MOST && method_next(c->program, c->node, NULL, &i, &m);)
        count += handler_read(c, &m, &handler[count]);
    for (size_t i = 0; i < count; i++) {
        if (isupper((unsigned char)*handler[i].name))
            handler[exported++] = handler[i];
    }
    return exported ? exported : count;
}

/* ---- statements ---- */

static void part_write(const char *part, const char *field, FILE *out)
{
    if (field)
        fprintf(out, ", %s=args.%s", part, field);
}

static void request_write(const struct handler *h, FILE *out)
{
    part_write("term", h->term, out);
    part_write("index", h->index, out);
    part_write("log_term", h->log_term, out);
    part_write("commit", h->commit, out);
    if (h->entries && text_is(h->kind, "AppendEntries"))
        fprintf(out, ", count=len(args.%s)", h->entries);
}

static void reply_write(const struct handler *h, FILE *out)
{
    char *success =
        h->success ? xasprintf("reply.%s", h->success) : xasprintf("reply.%s <= args.%s", h->reply_term, h->term);
    const bool is_vote = strstr(h->kind, "Vote") != NULL;
    fprintf(out, ", term=reply.%s, asked=args.%s", h->reply_term, h->term);
    if (h->success || text_is(h->kind, "InstallSnapshot"))
        fprintf(out, ", success=%s", success);
    if (h->index && !is_vote) {
        fprintf(out, ", index=%s ? args.%s", success, h->index);
        if (h->entries && text_is(h->kind, "AppendEntries"))
            fprintf(out, " + len(args.%s)", h->entries);
        fputs(" : 0", out);
    }
    free(success);
}

/* `condition` may be "". */
static void message_write(const struct handler *h, const char *verb, bool is_reply, const char *peer,
                          const char *condition, FILE *out)
{
    const bool has_two_kinds = h->is_pre_vote && text_is(h->kind, "RequestVote");
    for (int is_pre_vote = 0; is_pre_vote <= has_two_kinds; is_pre_vote++) {
        fprintf(out, "    %s %s%s peer=%s", verb, is_pre_vote ? "PreVote" : h->kind, is_reply ? "Result" : "", peer);
        if (is_reply)
            reply_write(h, out);
        else
            request_write(h, out);
        if (*condition)
            fprintf(out, "  if %s", condition);
        if (has_two_kinds)
            fprintf(out, "%s%sargs.%s", *condition ? " && " : "  if ", is_pre_vote ? "" : "!", h->is_pre_vote);
        fputc('\n', out);
    }
}

static void handler_write(struct calls *c, const struct handler *h)
{
    FILE *out = c->places;
    char *peer = xasprintf("args.%s", h->peer);
    const bool grants = text_is(h->kind, "RequestVote") && h->success && !h->has_variants;
    fprintf(out, "\noptional at %s\n", h->place);
    message_write(h, "receive", false, peer, "", out);
    calls_return_write(c, h->place);
    if (grants)
        fprintf(out, "    grants %s, args.%s, %sreply.%s%s%s\n", peer, h->term,
                h->may_return_nil ? "reply != nil && " : "", h->success, h->is_pre_vote ? "  if !args." : "",
                h->is_pre_vote ? h->is_pre_vote : "");
    message_write(h, "send", true, peer, h->may_return_nil ? "reply != nil" : "", out);
    c->guess->calls.has_grants |= grants;
    free(peer);
}

/* ---- the sender ---- */

static bool is_interface(const struct parameter *p)
{
    return p->type && p->type->kind == TYPE_INTERFACE;
}

/* Finds Call([PEER,] METHOD, ARGS, REPLY) of a struct, with a result that says whether a reply came. */
static bool call_find(const struct calls *c, struct type *connection, bool has_peer, char place[PLACE_SIZE],
                      bool *returns_error)
{
    struct method m;
    uint64_t i = 0;
    if (!connection || !method_next(c->program, connection, "Call", &i, &m) || m.arguments != 3u + has_peer)
        return false;
    const struct parameter *rest = m.argument + has_peer;
    const bool takes_message = text_is(rest[0].text, "string") && is_interface(&rest[1]) && is_interface(&rest[2]);
    const bool names_peer = has_peer && m.argument->type && c->is_id(type_ready(m.argument->type));
    *returns_error = m.results == 1 && text_is(m.result->text, "error");
    if (!takes_message || has_peer != names_peer || m.results != 1 ||
        (!*returns_error && !text_is(m.result->text, "bool")))
        return false;

    const int length =
        snprintf(place, PLACE_SIZE, "*.(*%s).Call(end *%s, %s%s%smethod string, args any, reply any) (result %s)",
                 strchr(connection->name, '.') + 1, connection->name, has_peer ? "peer " : "",
                 has_peer ? m.argument->text : "", has_peer ? ", " : "", m.result->text);
    return length < PLACE_SIZE && calls_have_place(c, place);
}

static void sender_write(const struct calls *c, const char *place, const char *ends, bool returns_error,
                         const struct handler *handler, size_t handlers)
{
    FILE *out = c->places;
    for (int is_reply = 0; is_reply <= 1; is_reply++) {
        fprintf(out, "%s %s\n", is_reply ? "optional after" : "\noptional at", place);
        if (ends && !is_reply)
            fprintf(out, "    let peer = i for i, p in n.%s if p != nil && &*p == &*end\n", ends);
        for (const struct handler *h = handler; h < handler + handlers; h++) {
            const char *has_reply = returns_error ? "result == nil && " : "result && ";
            char *condition = xasprintf("%smethod == \"%s.%s\"", is_reply ? has_reply : "", c->guess->type, h->name);
            message_write(h, is_reply ? "receive" : "send", is_reply, "peer", condition, out);
            free(condition);
        }
    }
}

/* The node has one transport, or a connection for each peer. A list of connections is indexed by the ids only in the
 * style of MIT's labs: other lists may leave out the node itself. */
static void senders_write(struct calls *c, const struct handler *handler, size_t handlers)
{
    char place[PLACE_SIZE];
    bool returns_error;
    for (const struct type_field *f = c->node->field; f < c->node->field + c->node->fields; f++) {
        struct type *t = type_ready(f->type);
        const bool is_map = t->kind == TYPE_MAP && c->is_id(type_ready(t->key));
        const bool is_list = t->kind == TYPE_SEQUENCE && c->guess->learned.has_id_0;
        const bool has_ends = (is_map || is_list) && type_ready(t->element)->kind == TYPE_POINTER;
        if (t->kind == TYPE_POINTER && call_find(c, struct_of(t), true, place, &returns_error)) {
            fprintf(c->node_lines, "    owns       n.%s\n", f->name);
            sender_write(c, place, NULL, returns_error, handler, handlers);
            return;
        }
        if (has_ends && call_find(c, struct_of(t->element), false, place, &returns_error) &&
            (is_map || !returns_error)) {
            fprintf(c->node_lines, "    owns       p for p in n.%s\n", f->name);
            sender_write(c, place, f->name, returns_error, handler, handlers);
            c->ends = is_list ? f->name : NULL;
            return;
        }
    }
}

void messages_write(struct calls *c)
{
    struct handler *handler = xcalloc(HANDLERS_MOST, sizeof *handler);
    const size_t handlers = handlers_find(c, handler);
    for (size_t i = 0; i < handlers; i++)
        handler_write(c, &handler[i]);
    if (handlers && c->guess->is_allocated)
        senders_write(c, handler, handlers);
    c->guess->calls.has_messages = handlers > 0 || steps_write(c);
    free(handler);
}
