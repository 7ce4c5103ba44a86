/* What a Go test wrote: "    kv_test.go:26: n1 has 3 entries". t.Log() and t.Fatal() write alike, and a test logs
 * before it fails, after that, and while it cleans up. Of each test the line that tells most is kept. */
#include "failure/internal.h"

#include <ctype.h>
#include <string.h>

#include "failure/go_source.h"
#include "log/line.h"
#include "log/words.h"
#include "util/text.h"

#define WEIGHT_REASON 88     /* the source says that the test failed there */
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
static int weigh_log(const struct match *m, struct log_line *log)
{
    char line[sizeof log->message];
    found_text(line, sizeof line, m->message.at ? m->message.at : "", m->message.length);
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

static bool ends_with(const struct match_text *text, const char *end)
{
    const size_t length = strlen(end);
    return text->length >= length && !memcmp(text->at + text->length - length, end, length);
}

/* gotest.tools, go-cmp and others write their reasons in one piece. */
static bool is_of_library(const struct match_text *message)
{
    static const char *const words[] = {"assertion failed: ", "(-want +got)", "(-want, +got)",
                                        "(-got +want)",       "(+got -want)", NULL};
    return text_bytes_have_any(message->at, message->length, words);
}

static int weigh(const struct said *w, const struct match *m, struct log_line *log)
{
    const enum go_call call =
        w->from.go ? go_source_call(w->from.go, m->file.at, m->file.length, m->line) : GO_CALL_UNKNOWN;
    const int weight = weigh_log(m, log);
    if (call == GO_CALL_FAIL)
        return WEIGHT_REASON;
    if (weight != WEIGHT_GO_LINE)
        return weight;
    if (call == GO_CALL_LOG)
        return WEIGHT_LOG;
    if (ends_with(&m->file, "panic.go"))
        return WEIGHT_DEFERRED;
    return !m->message.length || is_of_library(&m->message) ? WEIGHT_BLOCK : WEIGHT_GO_LINE;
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

static int rate(const struct said_failure *before, const struct said_failure *f)
{
    const struct failure_item *item = &f->item;
    const size_t length = strlen(item->file);
    const bool is_progress = found_is_progress(item->message);
    const bool has_gone_back = before && item->line < before->item.line && !strcmp(item->file, before->item.file);
    const bool is_test_file = length > 8 && !strcmp(item->file + length - 8, "_test.go");
    int telling = 0;
    if (log_sounds_wrong(item->message))
        telling += SOUNDS_WRONG;
    if (is_test_file)
        telling += IN_TEST_FILE;
    if (is_progress && has_gone_back)
        telling += CLEANED_UP;
    else if (is_progress)
        telling += OF_PROGRESS;
    else if (has_gone_back)
        telling += GONE_BACK;
    return telling;
}

/* What is known of the test that speaks; NULL: nothing. */
static struct said_failure *find_before(struct said *w, const struct voice *v)
{
    const char *test = v->test[0] ? v->test : v->failed;
    for (size_t i = 0; *test && i < w->founds; i++) {
        struct said_failure *f = &w->found[i];
        if (f->weight && f->is_go && f->item.process == w->from.process && !strcmp(f->item.test, test))
            return f;
    }
    return NULL;
}

/* Of several reasons the first counts. Of lines that may be logs, the first that sounds wrong, else the last. */
static bool is_better(const struct said_failure *before, const struct said_failure *f)
{
    if (f->weight != before->weight)
        return f->weight > before->weight;
    if (f->weight == WEIGHT_REASON || f->weight == WEIGHT_BLOCK)
        return false;
    if (f->telling != before->telling)
        return f->telling > before->telling;
    return f->telling < SOUNDS_WRONG + OF_PROGRESS;
}

void go_line_find(struct said *w, struct voice *v, const struct match *m)
{
    struct log_line log;
    struct match words = *m;
    struct said_failure f = {.weight = weigh(w, m, &log), .is_go = true};
    if (log.level != LOG_NONE)
        words.message = (struct match_text){log.message, strlen(log.message)};
    v->open = NULL; /* what follows goes on with this line, and not with the one before */
    if (!f.weight)
        return;
    struct said_failure *before = find_before(w, v);
    found_place(&f.item, m);
    if (words.message.at)
        found_text(f.item.message, sizeof f.item.message, words.message.at, words.message.length);
    f.telling = rate(before, &f);
    if (before && !is_better(before, &f))
        return;
    if (before)
        found_forget(w, before);
    struct said_failure *kept = found_begin(w, v, FAILURE_ASSERTION, f.weight, &words);
    if (!kept)
        return;
    kept->is_go = true;
    kept->telling = f.telling;
}
