#include "reasons/incident_words.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "diff/secrets.h"
#include "store/fault_stall.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define PATH_SHOWN 44
#define QUOTE_SHOWN 96
#define NAMES_SHOWN 5

/* A sentence in the making. */
struct words {
    FILE *out;
    const struct incident *first;
    char subject[160];
    bool is_plural;
    uint64_t count, bytes;
};

static bool is_part_of_test(const struct store_process *p)
{
    static const char *const programs[] = {"sh",      "dash", "bash",  "ksh",     "zsh",
                                           "busybox", "kill", "pkill", "killall", NULL};
    const char *program = text_base_name(p->exe), *suffix = strrchr(program, '.');
    return text_is_any(program, programs) || (suffix && !strcmp(suffix, ".test"));
}

const char *incident_actor(const struct store_process *p, bool is_server)
{
    if (!p)
        return "a process that was not recorded";
    if (!store_process_is_helper(p))
        return p->node;
    if (is_part_of_test(p) || (!p->parent && !is_server))
        return "the test";
    return is_server || !p->exe ? p->node : text_base_name(p->exe);
}

char *incident_path(const char *path, char *out, size_t size)
{
    const char *tail = path;
    while (strlen(tail) > PATH_SHOWN && strchr(tail + 1, '/') != strrchr(tail + 1, '/'))
        tail = strchr(tail + 1, '/');
    snprintf(out, size, "%s%s", tail == path ? "" : "...", tail);
    return out;
}

char *incident_seconds(uint64_t ns, char *out, size_t size)
{
    const double seconds = (double)ns / 1e9;
    int decimals = 0;
    if (seconds < 100)
        decimals = seconds < 1 ? 2 : 1;
    snprintf(out, size, "%.*f s", decimals, seconds);
    return out;
}

/* "n1, n2 and n3", sorted and without repeats. Returns how many different names there are. */
static size_t list_names(const char **name, size_t count, char *out, size_t size)
{
    size_t different = 0, used = 0;
    qsort((void *)name, count, sizeof *name, text_version_order);
    for (size_t i = 0; i < count; i++) {
        if (!different || strcmp(name[different - 1], name[i]) != 0)
            name[different++] = name[i];
    }

    const size_t shown = different > NAMES_SHOWN ? NAMES_SHOWN - 1 : different;
    *out = '\0';
    for (size_t i = 0; i < shown && used < size; i++) {
        const char *separator = i + 1 == different ? " and " : ", ";
        used += (size_t)snprintf(out + used, size - used, "%s%s", i ? separator : "", name[i]);
    }
    if (shown < different && used < size)
        snprintf(out + used, size - used, " and %zu others", different - shown);
    return different;
}

/* The nodes that a fault names, without `except`. */
static size_t list_fault_names(const char *names, const char *except, char *out, size_t size)
{
    char name[FAULT_NODES][FAULT_NAME];
    const char *list[FAULT_NODES];
    size_t count = 0;
    while (count < FAULT_NODES && fault_next_name(&names, name[count], sizeof name[0])) {
        list[count] = name[count];
        count += strcmp(name[count], except) != 0;
    }
    return list_names(list, count, out, size);
}

static void put_verb(struct words *w, const char *singular, const char *plural)
{
    fprintf(w->out, "%s %s", w->subject, w->is_plural ? plural : singular);
}

static void put_repeats(struct words *w)
{
    char count[TEXT_MAX];
    if (w->count > 1)
        fprintf(w->out, ", %s times", text_count(w->count, count, sizeof count));
}

static void put_period(struct words *w)
{
    char time[TEXT_MAX];
    const struct incident *i = w->first;
    if (i->until != INCIDENT_NEVER && i->until > i->at.time)
        fprintf(w->out, " for %s", incident_seconds(i->until - i->at.time, time, sizeof time));
}

static void put_path(struct words *w, const char *path)
{
    char shown[INCIDENT_TEXT + 4];
    fputs(incident_path(path, shown, sizeof shown), w->out);
}

/* The last part of "dial peer: connect: connection refused", where Go puts the root cause. "" if it is not short. */
static const char *root_cause(const char *text)
{
    const char *last = NULL;
    for (const char *p = text; (p = strstr(p, ": ")); p += 2)
        last = p + 2;
    const char *field = strstr(last ? last : text, " error="); /* of a structured log */
    if (field)
        last = field + 1;
    return last && strlen(last) + strlen(" ... ") < QUOTE_SHOWN / 2 ? last : "";
}

static void put_shortened(struct words *w, const char *text)
{
    if (strlen(text) <= QUOTE_SHOWN) {
        fprintf(w->out, "\"%s\"", text);
        return;
    }
    const char *tail = root_cause(text);
    size_t head = QUOTE_SHOWN - strlen(tail) - strlen(" ... ");
    while (head > QUOTE_SHOWN / 2 && text[head] != ' ')
        head--;
    while (head && (text[head] & 0xc0) == 0x80)
        head--;
    fprintf(w->out, "\"%.*s ...%s%s\"", (int)head, text, *tail ? " " : "", tail);
}

/* In place: "/tmp/tmp.x7Kq/n3/streams/orders/meta.inf" becomes ".../orders/meta.inf". */
static void shorten_paths(char *text)
{
    for (char *p = text; (p = strchr(p, '/')); p += strcspn(p, " \"':")) {
        const size_t length = strcspn(p, " \"':");
        const char *last = memrchr(p, '/', length);
        const char *tail = last > p ? memrchr(p, '/', (size_t)(last - p)) : p;
        const bool is_absolute = p == text || strchr(" \"'=(", p[-1]);
        if (is_absolute && tail - p > PATH_SHOWN / 4) {
            memmove(p + 3, tail, strlen(tail) + 1);
            memset(p, '.', 3);
        }
    }
}

static void put_quote(struct words *w, const char *text)
{
    char *hidden = secrets_hide(&(struct secrets){.count = 0}, text);
    if (strlen(hidden) > QUOTE_SHOWN)
        shorten_paths(hidden);
    put_shortened(w, hidden);
    free(hidden);
}

static const char *error_name(int error)
{
    const char *name = strerrorname_np(error);
    return name ? name : "unknown error";
}

static const char *other_of(const struct incident *i)
{
    return incident_actor(i->other, i->other_is_server);
}

static void put_start(struct words *w)
{
    if (w->first->process->incarnation > 1)
        put_verb(w, "restarts", "restart");
    else
        put_verb(w, "starts", "start");

    if (w->first->data == INCIDENT_DATA_REMOVED)
        fputs(w->is_plural ? " with empty data directories" : " with an empty data directory", w->out);
    else if (w->first->data == INCIDENT_DATA_UNREAD)
        fputs(" without reading the files from before the restart", w->out);
}

static void put_end(struct words *w)
{
    char name[TEXT_MAX];
    const struct incident *i = w->first;
    if (i->signal) {
        fprintf(w->out, "%s %s %s (%s)", other_of(i), i->signal == SIGKILL ? "kills" : "stops", w->subject,
                text_signal(i->signal, name, sizeof name));
    } else if (i->status == -1) {
        put_verb(w, "ends", "end");
        fputs(" (the reason was not recorded)", w->out);
    } else if (WIFEXITED(i->status)) {
        put_verb(w, "exits", "exit");
        fprintf(w->out, " with status %d", WEXITSTATUS(i->status));
    } else {
        if (trace_is_crash(i->status))
            put_verb(w, "crashes", "crash");
        else
            put_verb(w, "is killed", "are killed");
        fprintf(w->out, " (%s)", text_signal(WTERMSIG(i->status), name, sizeof name));
    }
}

static void put_disk_fault(struct words *w)
{
    char time[TEXT_MAX];
    fprintf(w->out, "the disk of %s ", w->subject);
    switch (w->first->disk) {
    case FAULT_DISK_SLOW:
        if (w->first->duration == FAULT_STALL_DELAY)
            fputs("stalls", w->out);
        else
            fprintf(w->out, "is slow (%s per sync)", incident_seconds(w->first->duration, time, sizeof time));
        break;
    case FAULT_DISK_FAIL: fprintf(w->out, "fails (%s)", error_name(w->first->error)); break;
    case FAULT_DISK_FULL: fputs("is full", w->out); break;
    default: fputs("ignores syncs", w->out); break;
    }
}

static void put_damage(struct words *w)
{
    struct fault f;
    const bool is_read = fault_read(&f, w->first->detail, NULL);
    const char *file = is_read ? fault_damaged_file(&f) : "";
    if (*file)
        fprintf(w->out, "the file %s of %s is damaged", file, w->subject);
    else
        fprintf(w->out, "a file of %s is damaged", w->subject);
    if (is_read)
        fputs(f.truncates ? " (truncated)" : " (one bit flipped)", w->out);
}

char *action_words(const struct fault *step, char out[INCIDENT_WORDS])
{
    switch (step->value) {
    case ACTION_LAG: snprintf(out, INCIDENT_WORDS, "a burst of writes (lag of %.64s)", step->names); break;
    case ACTION_REPLACE: snprintf(out, INCIDENT_WORDS, "the replacement of %.64s (leave, join)", step->names); break;
    default: snprintf(out, INCIDENT_WORDS, "a rolling %s", fault_action_word[step->value]); break;
    }
    return out;
}

static void put_action(struct words *w)
{
    struct fault step;
    if (fault_read(&step, w->first->detail, NULL))
        fprintf(w->out, "DRD begins %s", action_words(&step, (char[INCIDENT_WORDS]){0}));
}

static void put_fault(struct words *w)
{
    const struct incident *i = w->first;
    switch (i->fault) {
    case FAULT_CUT: put_verb(w, "is partitioned from all other nodes", "are partitioned from each other"); break;
    case FAULT_HEAL: fprintf(w->out, "the network is healed%s%s", w->subject[0] ? " for " : "", w->subject); break;
    case FAULT_PAUSE: put_verb(w, "is paused", "are paused"); break;
    case FAULT_KILL: put_verb(w, "is killed (drd fault kill)", "are killed (drd fault kill)"); return;
    case FAULT_CRASH: put_verb(w, "has a power failure", "have a power failure"); return;
    case FAULT_RESET: fprintf(w->out, "the connections between %s are reset", w->subject); break;
    case FAULT_DISK: put_disk_fault(w); break;
    case FAULT_RENEW: fprintf(w->out, "DRD empties %s, which has left the cluster", w->subject); return;
    case FAULT_OPERATE: put_action(w); return;
    case FAULT_DAMAGE: put_damage(w); return;
    default: fprintf(w->out, "the fault \"%s\" is injected", i->detail); break;
    }
    put_period(w);
}

static const char *action_of(int call)
{
    switch (call) {
    case SYS_bind: return "bind";
    case SYS_connect: return "connect to";
    case SYS_open:
    case SYS_openat: return "open";
    case SYS_mkdir:
    case SYS_mkdirat: return "create";
    case SYS_flock: return "lock";
    case SYS_socket: return "create a socket";
    case SYS_accept:
    case SYS_accept4: return "accept a connection";
    case SYS_rename:
    case SYS_renameat:
    case SYS_renameat2: return "rename";
    default: return call_syncs(call) ? "sync" : "write";
    }
}

static void put_failed_call(struct words *w)
{
    const struct incident *i = w->first;
    fprintf(w->out, "%s cannot %s%s", w->subject, action_of(i->call), i->text[0] ? " " : "");
    if (i->call == SYS_connect && i->other)
        fprintf(w->out, "%s at ", other_of(i));
    put_path(w, i->text);

    if (i->call == SYS_connect || i->call == SYS_bind)
        fprintf(w->out, " (%s)", error_name(i->error));
    else if (i->call == SYS_flock)
        fprintf(w->out, ": %s holds the lock", i->other ? other_of(i) : "another process");
    else
        fprintf(w->out, ": %s", strerror(i->error));
    put_repeats(w);
    if (i->call == SYS_bind && i->other)
        fprintf(w->out, "; the address is in use by %s%s", store_process_is_helper(i->other) ? "" : "node ",
                other_of(i));
}

static void put_slow_sync(struct words *w)
{
    char time[TEXT_MAX];
    put_verb(w, "waits", "wait");
    fprintf(w->out, " %s%s for a sync%s", w->count > 1 ? "up to " : "",
            incident_seconds(w->first->duration, time, sizeof time), w->first->text[0] ? " of " : "");
    put_path(w, w->first->text);
    put_repeats(w);
}

static void put_http_error(struct words *w)
{
    const struct incident *i = w->first;
    put_verb(w, "answers", "answer");
    fprintf(w->out, " %s with HTTP %d ", i->other ? other_of(i) : "a client", i->status);
    put_quote(w, i->text);
    put_repeats(w);
}

static void put_log_line(struct words *w)
{
    char count[TEXT_MAX];
    put_verb(w, "logs ", "log ");
    put_quote(w, w->first->text);
    if (w->count > 1 && w->is_plural)
        fprintf(w->out, " (%s similar lines)", text_count(w->count, count, sizeof count));
    else if (w->count > 1)
        fprintf(w->out, ", then %s similar line%s", text_count(w->count - 1, count, sizeof count),
                w->count > 2 ? "s" : "");
}

static void put_file_change(struct words *w, const char *verb)
{
    char count[TEXT_MAX];
    fprintf(w->out, "%s %s ", other_of(w->first), verb);
    if (w->count > 1)
        fprintf(w->out, "%s files of %s%s", text_count(w->count, count, sizeof count), w->subject,
                w->is_plural ? "" : " in ");
    else
        fprintf(w->out, "%s's file ", w->subject);
    if (!w->is_plural)
        put_path(w, w->first->text);
    if (w->first->kind == INCIDENT_FILE_TRUNCATED && w->count == 1)
        fprintf(w->out, " to %s byte%s", text_count(w->bytes, count, sizeof count), text_plural(w->bytes));
}

static void put_unsynced(struct words *w)
{
    char count[TEXT_MAX], size[TEXT_MAX];
    put_verb(w, "has", "have");
    fprintf(w->out, " not synced %s in %s file%s", text_size(w->bytes, size, sizeof size),
            text_count(w->count, count, sizeof count), w->count > 1 ? "s" : "");
}

static void put_incident(struct words *w)
{
    const struct incident *i = w->first;
    switch (i->kind) {
    case INCIDENT_START: put_start(w); break;
    case INCIDENT_END: put_end(w); break;
    case INCIDENT_PAUSE:
        fprintf(w->out, "%s pauses %s (SIGSTOP)", other_of(i), w->subject);
        put_period(w);
        break;
    case INCIDENT_FAULT: put_fault(w); break;
    case INCIDENT_LISTEN:
        put_verb(w, "listens on ", "listen on ");
        put_path(w, i->text);
        break;
    case INCIDENT_CALL_FAILED: put_failed_call(w); break;
    case INCIDENT_SLOW_SYNC: put_slow_sync(w); break;
    case INCIDENT_CONNECTED:
        put_verb(w, "connects to ", "connect to ");
        fputs(other_of(i), w->out);
        put_repeats(w);
        break;
    case INCIDENT_CONNECTION_LOST:
        put_verb(w, w->count > 1 ? "loses its connections to " : "loses its connection to ",
                 "lose their connections to ");
        fputs(other_of(i), w->out);
        if (i->error)
            fprintf(w->out, " (%s)", error_name(i->error));
        break;
    case INCIDENT_HTTP_ERROR: put_http_error(w); break;
    case INCIDENT_LOG_LINE: put_log_line(w); break;
    case INCIDENT_FILE_REMOVED: put_file_change(w, "removes"); break;
    case INCIDENT_FILE_REPLACED: put_file_change(w, "replaces"); break;
    case INCIDENT_FILE_TRUNCATED: put_file_change(w, "truncates"); break;
    case INCIDENT_FILE_OVERWRITTEN: put_file_change(w, "writes to"); break;
    case INCIDENT_FILE_UNSYNCED: put_unsynced(w); break;
    default: break; /* activity_reasons.c has the words of the others */
    }
}

void incident_group_words(const struct incident *const *group, size_t count, char *out, size_t size)
{
    char *text = NULL;
    size_t length = 0, names = 0;
    const char *name[INCIDENT_GROUP];
    struct words w = {.out = xopen_memstream(&text, &length), .first = group[0]};
    for (; names < count && names < INCIDENT_GROUP; names++) {
        const struct incident *i = group[names];
        name[names] =
            i->kind == INCIDENT_FAULT ? i->text : incident_actor(i->process, i->is_server || i->kind == INCIDENT_END);
        w.count += i->count;
        w.bytes += i->bytes;
    }
    if (w.first->kind == INCIDENT_FAULT && count == 1)
        w.is_plural = list_fault_names(w.first->text, "", w.subject, sizeof w.subject) > 1;
    else
        w.is_plural = list_names(name, names, w.subject, sizeof w.subject) > 1;

    put_incident(&w);
    fclose(w.out);
    snprintf(out, size, "%s", text);
    free(text);
}

void incident_words(const struct incident *i, char *out, size_t size)
{
    incident_group_words(&i, 1, out, size);
}

void incident_state_words(const struct incident *i, const char *node, char *out, size_t size)
{
    static const char *const disks[FAULT_DISKS] = {
        [FAULT_DISK_WELL] = "",
        [FAULT_DISK_SLOW] = "with a slow disk",
        [FAULT_DISK_FAIL] = "with a failing disk",
        [FAULT_DISK_FULL] = "with a full disk",
        [FAULT_DISK_LIE] = "with a disk that ignores syncs",
    };
    char others[160];
    const bool is_fault = i->kind == INCIDENT_FAULT;
    *out = '\0';
    if (incident_is_down(i)) {
        snprintf(out, size, "down");
    } else if (i->kind == INCIDENT_PAUSE || (is_fault && i->fault == FAULT_PAUSE)) {
        snprintf(out, size, "paused");
    } else if (is_fault && (i->fault == FAULT_CUT || i->fault == FAULT_CUT_ONE_WAY)) {
        const bool has_others = list_fault_names(i->text, node, others, sizeof others) > 0;
        snprintf(out, size, "partitioned%s%s", has_others ? " from " : "", others);
    } else if (is_fault && i->fault == FAULT_DISK) {
        snprintf(out, size, "%s", i->duration == FAULT_STALL_DELAY ? "with a stalled disk" : disks[i->disk]);
    }
}
