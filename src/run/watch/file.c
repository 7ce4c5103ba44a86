/* A probe file for the hooks. Its values are in the program's language, so only the hooks can check those. */
#include <assert.h>
#include <stdlib.h>

#include "store/own_probes.h"
#include "util/alloc.h"
#include "util/text.h"
#include "watch/option.h"

#define BLANKS " \t"
#define FILE_MOST 32768 /* bytes; the kernel limits one variable to 128 KiB */

enum word { NODE, ID, TERM, VOTE, ROLE, LEADER, CANDIDATE, LEARNER, COMMIT, LOG, ENTRY, SNAPSHOT, MEMBERS, LET, WORDS };

static const char *const words[WORDS] = {"node",    "id",     "term", "vote",  "role",     "leader",  "candidate",
                                         "learner", "commit", "log",  "entry", "snapshot", "members", "let"};

struct reading {
    FILE *out;
    bool has_heading;
    bool has[WORDS];
};

/* Removes a comment, and the blanks around the rest. A # in quotes is text. */
static char *line_trim(char *line)
{
    char quote = '\0';
    char *end = line;
    for (; *end && (quote || *end != '#'); end++) {
        if (quote && *end == '\\' && end[1])
            end++;
        else if (*end == quote)
            quote = '\0';
        else if (!quote && strchr("\"'", *end))
            quote = *end;
    }
    while (end > line && strchr(BLANKS, end[-1]))
        end--;
    *end = '\0';
    return line + strspn(line, BLANKS);
}

static bool is_node_heading(const char *rest)
{
    const char *class = rest + strcspn(rest, BLANKS);
    class += strspn(class, BLANKS);
    return *class && !strpbrk(class, BLANKS);
}

static bool line_read(struct reading *r, unsigned number, char *line, struct drd_error *e)
{
    const char *name = strsep(&line, BLANKS);
    const char *rest = line ? line + strspn(line, BLANKS) : "";
    if (!r->has_heading) {
        assert(text_is(name, OWN_PROBES_WATCHED));
        r->has_heading = true;
        return true;
    }

    enum word word = NODE;
    while (word < WORDS && !text_is(name, words[word]))
        word++;
    if (word == WORDS)
        return error_set(e, DRD_EXIT_USAGE, "%.40s is no keyword of a watched node; see docs/own-raft.md", name);
    if (word == NODE ? !is_node_heading(rest) : !r->has[NODE])
        return error_set(e, DRD_EXIT_USAGE, "expected the node's class, as in: node n RaftNode");
    if (!*rest)
        return error_set(e, DRD_EXIT_USAGE, "%s has no value; add one, or delete the line", name);
    const bool may_repeat = word == LET || (word >= LEADER && word <= LEARNER);
    if (r->has[word] && !may_repeat)
        return error_set(e, DRD_EXIT_USAGE, "this is the second line %s; delete one of them", name);

    fprintf(r->out, "%s%u %s %s", r->has[NODE] ? "\n" : "", number, name, rest);
    r->has[word] = true;
    return true;
}

static bool lines_read(struct reading *r, const char *name, char *text, struct drd_error *e)
{
    for (unsigned number = 1; text; number++) {
        char *line = line_trim(strsep(&text, "\n"));
        if (*line && !line_read(r, number, line, e))
            return error_wrap(e, "%s:%u", name, number);
    }
    if (!r->has[TERM])
        return error_set(e, DRD_EXIT_USAGE, "%s: the line term is missing; add one, as in: term n.current_term", name);
    if (r->has[LOG] != r->has[ENTRY])
        return error_set(e, DRD_EXIT_USAGE, "%s: the line %s is missing; a log needs both log and entry", name,
                         words[r->has[LOG] ? ENTRY : LOG]);
    return true;
}

char *watch_file_read(const char *name, const char *text, struct drd_error *e)
{
    assert(own_probes_is_watched(text));
    if (strlen(text) > FILE_MOST) {
        error_set(e, DRD_EXIT_USAGE, "%s: a file for --watch-state has at most 32 KiB", name);
        return NULL;
    }

    char *setting;
    size_t size;
    char *copy = xstrdup(text);
    struct reading r = {.out = xopen_memstream(&setting, &size)};
    const bool is_read = lines_read(&r, name, copy, e);
    fclose(r.out);
    free(copy);
    if (is_read)
        return setting;
    free(setting);
    return NULL;
}
