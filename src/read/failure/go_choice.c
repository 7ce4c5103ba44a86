/* The first line that is known to fail counts. Without one, the words decide. The fingerprints of runs without source
 * depend on those weights, and so do the aliases of earlier releases. */
#include "failure/go_choice.h"

#include <ctype.h>
#include <string.h>

#include "failure/internal.h"
#include "log/words.h"
#include "util/text.h"

#define WEIGHT_BLOCK 86      /* of an assertion library: it writes nothing but reasons */
#define WEIGHT_LOG 45        /* the source says that it logs there: t.FailNow() may follow */
#define WEIGHT_DEFERRED 40   /* logged while a goroutine ended */
#define WEIGHT_NODE_ERROR 30 /* an error in a log that a test passes on: of a node ... */
#define WEIGHT_OWN_ERROR 50  /* ... and, it seems, of the test */

/* How much a line sounds like the reason, where nothing but its words tells. */
#define SOUNDS_WRONG 6
#define IN_TEST_FILE 1   /* and not in one of its helpers */
#define OF_PROGRESS (-2) /* "starting", "stopped" */
#define GONE_BACK (-1)   /* a line above the one before: what was deferred, a helper or a loop */
#define CLEANED_UP (-8)  /* both */
#define FIRST_WORDS 3

/* " peer=n2": what servers put behind their words, and tests do not. */
static bool has_fields(const char *text)
{
    for (const char *p = strchr(text, '='); p; p = strchr(p + 1, '=')) {
        const char *key = p;
        while (key > text && (isalnum((unsigned char)key[-1]) || strchr("_-.", key[-1])))
            key--;
        if (key < p && key > text && key[-1] == ' ' && p[1] && p[1] != ' ' && p[1] != '=')
            return true;
    }
    return false;
}

/* A test may write the logs of its nodes, and its own errors among them: "cluster: 2026-... [ERROR] too many peers".
 * Returns the weight of the line, 0 for one that is no failure, and the words alone. */
static int weigh_log(const char *text, struct log_line *log)
{
    char line[sizeof log->message];
    found_text(line, sizeof line, text, strlen(text));
    enum log_level level = log_read(line, log);
    const char *rest = strstr(line, ": ");
    if (level == LOG_NONE && rest)
        level = log_read(rest + 2, log);
    switch (level) {
    case LOG_HARMLESS: return 0;
    case LOG_ERROR: return has_fields(log->message) ? WEIGHT_NODE_ERROR : WEIGHT_OWN_ERROR;
    case LOG_FATAL: return WEIGHT_GO_LINE;
    default: *log = (struct log_line){.level = LOG_NONE}; return WEIGHT_GO_LINE;
    }
}

/* gotest.tools and go-cmp have fixed words. testify and gomega begin with an empty line. */
static bool is_of_library(const char *text)
{
    static const char *const words[] = {"assertion failed: ", "(-want +got)", "(-want, +got)",
                                        "(-got +want)",       "(+got -want)", NULL};
    return !*text || text_has_any(text, words);
}

enum go_role go_line_role(const struct go_line *l)
{
    /* A suite of testify, the package testing and gomock print these at lines that are not the test's. */
    static const char *const failures[] = {"test panicked: ", "TempDir RemoveAll cleanup", "Unexpected call to ", NULL};
    static const char *const levels[] = {"DEBUG ", "INFO ", "WARN ", "WARNING ", "ERROR ", NULL}; /* of gRPC's logger */
    if (l->role == ROLE_UNKNOWN && !text_ends(l->file, "_test.go") && text_starts_any(l->text, levels))
        return ROLE_LOG;
    if (text_starts(l->text, "race detected during execution")) /* The detector's report is the failure. */
        return ROLE_UNKNOWN;
    if (l->role != ROLE_LOG && text_starts_any(l->text, failures))
        return ROLE_FAILURE;
    if (l->role != ROLE_MAY_FAIL)
        return l->role;

    struct log_line log;
    weigh_log(l->text, &log);
    const bool is_confirmed = is_of_library(l->text) || log_sounds_wrong(l->text) || failure_names_leak(l->text);
    return is_confirmed && log.level == LOG_NONE ? ROLE_FAILURE : ROLE_UNKNOWN;
}

static int weigh(const struct go_line *l, struct log_line *log)
{
    const int weight = weigh_log(l->text, log);
    if (l->role >= ROLE_FAILURE_OR_STALE)
        return WEIGHT_GO_FAILURE;
    if (weight != WEIGHT_GO_LINE)
        return weight;
    if (l->role == ROLE_LOG)
        return WEIGHT_LOG;
    if (text_ends(l->file, "panic.go"))
        return WEIGHT_DEFERRED;
    return is_of_library(l->text) ? WEIGHT_BLOCK : WEIGHT_GO_LINE;
}

bool found_is_progress(const char *text)
{
    static const char *const stems[] = {"start", "begin", "launch",  "boot",   "stop",   "clos",   "shut",
                                        "clean", "remov", "tear",    "termin", "exit",   "finish", "release",
                                        "dump",  "leav",  "delet",   "destro", "kill",   "wait",   "sav",
                                        "kept",  "keep",  "collect", "log",    "output", "retry",  "retri",
                                        "done",  "ended", "state",   "listen", "ready",  "running"};
    for (unsigned word = 0; word < FIRST_WORDS && *text; word++) {
        for (size_t i = 0; i < sizeof stems / sizeof *stems; i++) {
            if (!strncasecmp(text, stems[i], strlen(stems[i])))
                return true;
        }
        text += strcspn(text, " ");
        text += strspn(text, " ");
    }
    return false;
}

struct go_rating go_line_rate(const struct go_line *l, const struct go_line *best, struct log_line *log)
{
    const int weight = weigh(l, log);
    const char *text = log->level == LOG_NONE ? l->text : log->message;
    char words[sizeof((struct failure_item *)0)->message];
    found_text(words, sizeof words, text, strlen(text));

    const bool is_progress = found_is_progress(words);
    const bool has_gone_back = best && l->line < best->line && text_is(l->file, best->file);
    int telling = 0;
    if (log_sounds_wrong(words))
        telling += SOUNDS_WRONG;
    if (text_ends(l->file, "_test.go"))
        telling += IN_TEST_FILE;
    if (is_progress && has_gone_back)
        telling += CLEANED_UP;
    else if (is_progress)
        telling += OF_PROGRESS;
    else if (has_gone_back)
        telling += GONE_BACK;
    return (struct go_rating){weight, telling};
}

/* Of several reasons the first counts. Of lines that may be logs, the first that sounds wrong, else the last. */
bool go_rating_replaces(struct go_rating best, struct go_rating later)
{
    if (later.weight != best.weight)
        return later.weight > best.weight;
    if (later.weight == WEIGHT_GO_FAILURE || later.weight == WEIGHT_BLOCK)
        return false;
    if (later.telling != best.telling)
        return later.telling > best.telling;
    return later.telling < SOUNDS_WRONG + OF_PROGRESS;
}
