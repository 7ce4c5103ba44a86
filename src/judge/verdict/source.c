/* SOURCE: which frames of the stack at the cause are shown, and what that stack can prove. */
#include <string.h>

#include "source/syntax.h"
#include "syntax/scan.h"
#include "util/text.h"
#include "verdict/verdict.h"

static const struct {
    const char *id, *words;
} sites[] = {
    [SITE_OTHER] = {NULL, NULL},
    [SITE_SOCKET_WRITE] = {"socket_write", "socket write"},
    [SITE_SOCKET_READ] = {"socket_read", "socket read"},
    [SITE_DISK_WRITE] = {"disk_write", "disk write"},
    [SITE_DISK_READ] = {"disk_read", "disk read"},
    [SITE_WRITE] = {"write", "socket or disk write"},
    [SITE_READ] = {"read", "socket or disk read"},
};

const char *verdict_site_id(const struct verdict *v)
{
    return v->frames ? sites[v->site].id : NULL;
}

const char *verdict_site_words(const struct verdict *v)
{
    return v->frames ? sites[v->site].words : NULL;
}

/* These libraries carry the calls of every program, and so does Python's own library. Its frames have no offset. */
static bool is_plumbing(const struct replay_frame *f)
{
    static const char *const prefix[] = {"libuv.",    "libev.", "libevent",  "libc.", "libpthread",
                                         "libstdc++", "libssl", "libcrypto", NULL};
    const bool is_script = !f->offset && text_ends(f->file, ".py");
    return text_starts_any(f->object, prefix) ||
           (is_script && program_owner(NULL, f->file, f->function) == CODE_RUNTIME);
}

/* Returns what follows the bracket that closes the one at `open`. A long name may have been cut before that. */
static const char *after_brackets(const char *open)
{
    const char *at = open + 1;
    for (int depth = 1; *at && depth; at++)
        depth += (*at == '[') - (*at == ']');
    return at;
}

/* Go's table has "github.com/nats-io/nats-server/v2/server.(*ipQueue[go.shape.*uint8]).pop". The compiler's shapes are
 * not the types in the source, so Go's own stack traces leave them out too. */
struct function_name verdict_go_name(const char *function)
{
    const char *name = function;
    for (const char *p = name; *p && *p != '(' && *p != '['; p++) {
        if (*p == '/')
            name = p + 1;
    }

    struct function_name out;
    const char *open = strchr(name, '[');
    if (open)
        snprintf(out.text, sizeof out.text, "%.*s[...]%s", (int)(open - name), name, after_brackets(open));
    else
        text_copy(name, out.text, sizeof out.text);
    return out;
}

struct function_name verdict_function_name(const struct replay_frame *f)
{
    const size_t file = strlen(f->file);
    if (file >= 3 && !strcmp(f->file + file - 3, ".go"))
        return verdict_go_name(f->function);

    struct function_name out;
    text_copy(f->function, out.text, sizeof out.text);
    return out;
}

enum relevance { OF_PLUMBING, OF_TRANSPORT, OF_PROGRAM, NAMED_AFTER_RAFT, OF_RAFT };

static enum relevance relevance(const struct replay_frame *f)
{
    const struct function_name function = verdict_function_name(f);
    const char *name = function.text;
    if (is_plumbing(f))
        return OF_PLUMBING;
    if (!strncmp(name, "raft.", 5) || strstr(name, "raft::"))
        return OF_RAFT;
    if (strcasestr(name, "raft")) /* such as its storage or transport */
        return NAMED_AFTER_RAFT;
    return strstr(name, "Connection") || strstr(name, "Transport") ? OF_TRANSPORT : OF_PROGRAM;
}

/* In C and C++, a transport or an interpreter makes the system call, and its line would look like the faulty one. */
bool verdict_has_place(const struct verdict *v)
{
    const bool is_at_call = v->site != SITE_OTHER || v->is_print_stack;
    return v->frames && (v->visit.process || !is_at_call || !syntax_is_c_file(v->frame[verdict_frame_first(v)].file));
}

bool verdict_is_in_script(const struct verdict *v)
{
    if (!v->frames || !(v->has_reported_stack || v->is_print_stack))
        return false;
    const enum syntax_language language = syntax_language_of(v->frame[0].file);
    const bool is_compiled = language == SYNTAX_C || language == SYNTAX_GO || language == SYNTAX_RUST;
    return !is_compiled && !v->frame[0].offset;
}

size_t verdict_frame_first(const struct verdict *v)
{
    size_t first = 0;
    while (first < v->frames && is_plumbing(&v->frame[first]))
        first++;
    if (first == v->frames)
        return 0;

    /* C has no namespaces: a function such as raft_step says no more than the frames below it. */
    for (size_t i = first; v->site != SITE_OTHER && i < v->frames; i++) {
        bool has_namespace = strpbrk(v->frame[i].function, ".:") != NULL;
        if (has_namespace && relevance(&v->frame[i]) > relevance(&v->frame[first]))
            first = i;
    }
    return first;
}
