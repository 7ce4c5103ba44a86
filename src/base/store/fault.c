#include "store/fault.h"

#include <ctype.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/fault_stall.h"
#include "trace/reader.h"
#include "util/args.h"
#include "util/text.h"

#define NETWORK_MOST (3600 * 1000000000ll)

static const struct kind {
    const char *word;
    int least, most;  /* names of nodes */
    const char *more; /* what follows them */
} kinds[] = {
    [FAULT_CUT] = {"cut", 1, FAULT_NODES, NULL},
    [FAULT_CUT_ONE_WAY] = {"cut-one-way", 2, 2, NULL},
    [FAULT_HEAL] = {"heal", 0, FAULT_NODES, NULL},
    [FAULT_RESET] = {"reset", 2, 2, NULL},
    [FAULT_KILL] = {"kill", 1, FAULT_NODES, NULL},
    [FAULT_CRASH] = {"crash", 1, FAULT_NODES, NULL},
    [FAULT_RESTART] = {"restart", 1, FAULT_NODES, NULL},
    [FAULT_PAUSE] = {"pause", 1, FAULT_NODES, NULL},
    [FAULT_RESUME] = {"resume", 1, FAULT_NODES, NULL},
    [FAULT_SKEW] = {"skew", 1, 1, "a time such as +50ms"},
    [FAULT_JUMP] = {"jump", 1, 1, "a time such as -2s"},
    [FAULT_DISK] = {"disk", 1, 1, "slow MS, fail ERRNO, stall, full, lie or well"},
    [FAULT_LOSE] = {"lose", 0, 0, "a percentage of datagrams"},
    [FAULT_DUPLICATE] = {"duplicate", 0, 0, "a percentage of datagrams"},
    [FAULT_DELAY] = {"delay", 0, 0, "two times, the minimum and maximum delay of a message"},
    [FAULT_LATE] = {"late", 0, 0, "a percentage of messages and their maximum delay"},
    [FAULT_REFUSE] = {"refuse", 0, 0, NULL},
    [FAULT_DAMAGE] = {"damage", 1, 1, "flip or truncate"},
    [FAULT_OPERATE] = {"operate", 1, 1, "restart, lag, replace or upgrade"},
    [FAULT_RENEW] = {"renew", 1, 1, NULL},
};

const char *const fault_action_word[FAULT_ACTIONS] = {
    [ACTION_RESTART] = "restart", [ACTION_LAG] = "lag", [ACTION_REPLACE] = "replace", [ACTION_UPGRADE] = "upgrade"};

static const char *const disks[FAULT_DISKS] = {
    [FAULT_DISK_WELL] = "well", [FAULT_DISK_SLOW] = "slow", [FAULT_DISK_FAIL] = "fail",
    [FAULT_DISK_FULL] = "full", [FAULT_DISK_LIE] = "lie",
};

enum fault_kind fault_kind_of(const char *word, size_t length)
{
    size_t kind = 0;
    while (kind < FAULT_KINDS && (strlen(kinds[kind].word) != length || memcmp(kinds[kind].word, word, length) != 0))
        kind++;
    return (enum fault_kind)kind;
}

bool fault_next_name(const char **names, char *name, size_t size)
{
    const char *begin = *names + strspn(*names, " ");
    const size_t length = strcspn(begin, " ");
    snprintf(name, size, "%.*s", (int)length, begin);
    *names = begin + length;
    return length > 0;
}

bool fault_has_name(const char *names, const char *name)
{
    char one[FAULT_NAME];
    while (fault_next_name(&names, one, sizeof one)) {
        if (!strcmp(one, name))
            return true;
    }
    return false;
}

bool fault_duration(const char *text, int64_t *ns)
{
    char *end;
    double value = strtod(text, &end);
    if (end == text || !(isdigit((unsigned char)*text) || *text == '+' || *text == '-' || *text == '.'))
        return false;
    const double unit = *end ? args_unit(end) : 1e-3, whole = value * unit * 1e9;
    if (!(unit > 0) || !(whole < 9e18 && whole > -9e18))
        return false;
    *ns = (int64_t)(whole + (whole < 0 ? -0.5 : 0.5));
    return true;
}

int fault_errno(const char *name)
{
    char *end;
    long number = strtol(name, &end, 10);
    if (end != name && !*end)
        return number > 0 && number < 4096 ? (int)number : 0;
    for (int i = 1; i < 134; i++) {
        const char *known = strerrorname_np(i);
        if (known && !strcmp(known, name))
            return i;
    }
    return 0;
}

static bool wrong(struct drd_error *e, const char *word, const char *why)
{
    return error_set(e, DRD_EXIT_USAGE, "%.64s: %s", word, why);
}

/* What follows the names, in words. */
struct rest {
    char *word[4];
    int count;
};

static bool disk_read(struct fault *f, const struct rest *r, struct drd_error *e)
{
    const char *how = r->word[0], *value = r->count > 1 ? r->word[1] : "";
    const bool stalls = !strcmp(how, "stall");
    while (f->disk < FAULT_DISKS && strcmp(disks[f->disk], stalls ? disks[FAULT_DISK_SLOW] : how))
        f->disk++;
    if (stalls)
        f->value = FAULT_STALL_DELAY;
    const bool slow = f->disk == FAULT_DISK_SLOW && !stalls, fail = f->disk == FAULT_DISK_FAIL;
    const int wanted = slow || fail ? 2 : 1;
    if (f->disk == FAULT_DISKS)
        return wrong(e, how, "unknown disk fault; expected slow MS, fail ERRNO, stall, full, lie or well");
    if (r->count < wanted)
        return wrong(e, how, "takes one value");
    if (r->count > wanted)
        return wrong(e, r->word[r->count - 1], wanted == 2 ? "takes one value" : "unexpected argument");
    if (slow && (!fault_duration(value, &f->value) || f->value < 0))
        return wrong(e, value, "not a time");
    if (fail && !(f->value = fault_errno(value)))
        return wrong(e, value, "unknown error name; expected a name such as EIO");
    return true;
}

/* flip|truncate [SEED [FILE [OFFSET]]] */
static bool damage_read(struct fault *f, const struct rest *r, struct drd_error *e)
{
    char *end;
    f->truncates = !strcmp(r->word[0], "truncate");
    if (!f->truncates && strcmp(r->word[0], "flip") != 0)
        return wrong(e, r->word[0], "unknown damage; expected flip or truncate");

    const char *seed = r->count > 1 ? r->word[1] : "1";
    f->value = strtoll(seed, &end, 10);
    if (!isdigit((unsigned char)*seed) || *end || f->value > UINT32_MAX)
        return wrong(e, seed, "not a seed; expected a number, and then a file name");
    if (r->count > 2 && strlen(r->word[2]) >= sizeof f->file)
        return wrong(e, r->word[2], "file name too long; use a pattern with *");
    if (r->count > 2)
        text_copy(r->word[2], f->file, sizeof f->file);

    f->has_offset = r->count > 3;
    const char *offset = f->has_offset ? r->word[3] : "0";
    f->offset = strtoull(offset, &end, 10);
    return (isdigit((unsigned char)*offset) && !*end) || wrong(e, offset, "not an offset; expected a number of bytes");
}

const char *fault_damaged_file(const struct fault *f)
{
    return f->file;
}

bool fault_damages_path(const struct fault *f, const char *path)
{
    const char *base_name = text_base_name(path);
    if (!strchr(f->file, '/'))
        return !*f->file || text_is(f->file, base_name) || !fnmatch(f->file, base_name, 0);

    char pattern[FAULT_FILE + 2];
    snprintf(pattern, sizeof pattern, "%s%s", strchr("/*", *f->file) ? "" : "*/", f->file);
    return !fnmatch(pattern, path, 0);
}

/* DELAY LEAST MOST, LATE PERCENT MOST */
static bool network_read(struct fault *f, const struct rest *r, struct drd_error *e)
{
    const char *first = r->word[0], *most = r->count > 1 ? r->word[1] : first;
    char *end;
    if (r->count < 2)
        return error_set(e, DRD_EXIT_USAGE, "%s takes %s", kinds[f->kind].word, kinds[f->kind].more);
    if (r->count > 2)
        return wrong(e, r->word[2], "unexpected argument");
    if (!fault_duration(most, &f->most) || f->most < 0 || f->most > NETWORK_MOST)
        return wrong(e, most, "expected a time of at most one hour");
    if (f->kind == FAULT_DELAY) {
        const bool is_time = fault_duration(first, &f->value) && f->value >= 0 && f->value <= f->most;
        return is_time || wrong(e, first, "not a time, or above the maximum");
    }
    const double share = strtod(first, &end);
    const bool is_share = end != first && (!*end || !strcmp(end, "%")) && share >= 0 && share <= 100;
    f->value = (int64_t)(share * 100 + 0.5);
    return is_share || wrong(e, first, "not a percentage");
}

/* restart|replace|upgrade, or lag [WRITES] */
static bool action_read(struct fault *f, const struct rest *r, struct drd_error *e)
{
    while (f->value < FAULT_ACTIONS && !text_is(r->word[0], fault_action_word[f->value]))
        f->value++;
    if (f->value == FAULT_ACTIONS)
        return wrong(e, r->word[0], "unknown action; expected restart, lag, replace or upgrade");
    if (r->count > (f->value == ACTION_LAG ? 2 : 1))
        return wrong(e, r->word[r->count - 1], "unexpected argument");
    f->most = FAULT_LAG_WRITES;
    if (r->count == 1)
        return true;

    char *end;
    f->most = strtoll(r->word[1], &end, 10);
    const bool is_count = !*end && f->most > 0 && f->most <= FAULT_LAG_WRITES;
    return is_count || wrong(e, r->word[1], "not a number of writes; expected 1 to 12000");
}

static bool value_read(struct fault *f, const struct rest *r, struct drd_error *e)
{
    const char *value = r->word[0];
    char *end;
    if (f->kind == FAULT_DISK)
        return disk_read(f, r, e);
    if (f->kind == FAULT_DAMAGE)
        return damage_read(f, r, e);
    if (f->kind == FAULT_OPERATE)
        return action_read(f, r, e);
    if (f->kind == FAULT_DELAY || f->kind == FAULT_LATE)
        return network_read(f, r, e);
    if (r->count > 1)
        return wrong(e, r->word[r->count - 1], "unexpected argument");
    if (f->kind == FAULT_SKEW || f->kind == FAULT_JUMP)
        return fault_duration(value, &f->value) || wrong(e, value, "not a time");
    f->value = strtol(value, &end, 10);
    if (end == value || (*end && strcmp(end, "%")) || f->value < 0 || f->value > 100)
        return wrong(e, value, "not a percentage");
    return true;
}

/* Behind what stands there, after a blank. False: it does not fit. */
static bool append(char *list, size_t size, const char *word)
{
    return text_appendf(list, size, "%s%s", *list ? " " : "", word);
}

static bool name_add(struct fault *f, const char *name, struct drd_error *e)
{
    const bool is_alone = kinds[f->kind].more != NULL;
    if (f->nodes == kinds[f->kind].most)
        return wrong(e, name, "unexpected argument");
    if (strlen(name) >= FAULT_NAME || !append(f->names, sizeof f->names, name))
        return wrong(e, name, is_alone ? "node name too long" : "too many names, or names too long");
    f->nodes++;
    return true;
}

/* Of `word`, which is a copy: the names, and what follows them. */
static bool words_take(struct fault *f, char *word, struct rest *r, struct drd_error *e)
{
    const int names = kinds[f->kind].more ? kinds[f->kind].least : FAULT_NODES + 1;
    for (char *one; (one = strsep(&word, " \t"));) {
        if (!*one)
            continue;
        if (f->nodes < names) {
            if (!name_add(f, one, e))
                return false;
            continue;
        }
        const bool is_place = f->kind == FAULT_DAMAGE && r->count >= 2;
        if (r->count == sizeof r->word / sizeof *r->word || (!is_place && !append(f->how, sizeof f->how, one)))
            return wrong(e, one, "unexpected argument");
        r->word[r->count++] = one;
    }
    return true;
}

bool fault_read(struct fault *f, const char *words, struct drd_error *e)
{
    char copy[600], *rest = copy, *first;
    struct rest r = {.count = 0};
    *f = (struct fault){.kind = FAULT_KINDS};
    if (strlen(words) >= sizeof copy)
        return error_set(e, DRD_EXIT_USAGE, "%.40s...: too many arguments for a fault", words);
    snprintf(copy, sizeof copy, "%s", words);
    while ((first = strsep(&rest, " \t")) && !*first) {
    }
    if (!first)
        return error_set(e, DRD_EXIT_USAGE,
                         "missing fault name, such as cut, heal, kill, crash, restart, pause or resume");
    f->kind = fault_kind_of(first, strlen(first));
    if (f->kind == FAULT_KINDS || f->kind == FAULT_REFUSE)
        return wrong(
            e, first,
            "not a fault; expected cut, cut-one-way, heal, reset, kill, crash, restart, pause, resume, skew, jump, "
            "disk, damage, lose, duplicate, delay or late");
    const struct kind *kind = &kinds[f->kind];
    if (!words_take(f, rest, &r, e))
        return false;
    if (f->nodes < kind->least)
        return wrong(e, first, kind->least == 1 ? "takes a node name" : "takes two node names");
    if (kind->more && !r.count)
        return error_set(e, DRD_EXIT_USAGE, "%s takes %s%s", first, f->nodes ? "a node and " : "", kind->more);
    return !kind->more || value_read(f, &r, e);
}

struct fault fault_of(enum fault_kind kind, const char *a, const char *b)
{
    struct fault f = {.kind = kind, .nodes = (a != NULL) + (b != NULL)};
    snprintf(f.names, sizeof f.names, "%.60s%s%.60s", a ? a : "", b ? " " : "", b ? b : "");
    return f;
}

bool fault_is_repair(const struct fault *f)
{
    switch (f->kind) {
    case FAULT_HEAL:
    case FAULT_RESTART:
    case FAULT_RESUME: return true;
    case FAULT_DISK: return f->disk == FAULT_DISK_WELL;
    case FAULT_LOSE:
    case FAULT_DUPLICATE: return !f->value;
    default: return false;
    }
}

/* Times are in ms where no unit is given. */
static void value_text(const struct fault *f, char *out, size_t size)
{
    const long long value = f->value, ms = value / 1000000, most = f->most;
    const bool is_whole = value % 1000000 == 0;
    const char *error = f->disk == FAULT_DISK_FAIL ? strerrorname_np((int)value) : NULL;
    switch (f->kind) {
    case FAULT_SKEW:
    case FAULT_JUMP: snprintf(out, size, is_whole ? "%+lldms" : "%+lldns", is_whole ? ms : value); break;
    case FAULT_LOSE:
    case FAULT_DUPLICATE: snprintf(out, size, "%lld", value); break;
    case FAULT_DELAY: snprintf(out, size, "%lldns %lldns", value, most); break;
    case FAULT_LATE: snprintf(out, size, "%g%% %lldns", (double)value / 100, most); break;
    case FAULT_DAMAGE: snprintf(out, size, "%s %lld", f->truncates ? "truncate" : "flip", value); break;
    case FAULT_OPERATE:
        snprintf(out, size, value == ACTION_LAG ? "%s %lld" : "%s", fault_action_word[value], most);
        break;
    case FAULT_DISK:
        if (f->disk == FAULT_DISK_SLOW && f->value == FAULT_STALL_DELAY)
            snprintf(out, size, "stall");
        else if (f->disk == FAULT_DISK_SLOW)
            snprintf(out, size, is_whole ? "slow %lld" : "slow %lldns", is_whole ? ms : value);
        else if (error)
            snprintf(out, size, "fail %s", error);
        else
            snprintf(out, size, "%s", disks[f->disk]);
        break;
    default: *out = '\0';
    }
}

char *fault_text(const struct fault *f, char *out, size_t size)
{
    char how[80 + FAULT_FILE], offset[24];
    if (f->how[0])
        snprintf(how, sizeof how, "%s", f->how);
    else
        value_text(f, how, sizeof how);
    if (*f->file)
        append(how, sizeof how, f->file);
    snprintf(offset, sizeof offset, "%" PRIu64, f->offset);
    if (f->has_offset)
        append(how, sizeof how, offset);
    snprintf(out, size, "%s%s%s%s%s", f->kind < FAULT_KINDS ? kinds[f->kind].word : "", f->names[0] ? " " : "",
             f->names, how[0] ? " " : "", how);
    return out;
}

bool fault_of_event(struct fault *f, const struct trace_event *event, char *words)
{
    const struct trace_bytes what = event->field_bytes[0];
    const struct trace_bytes whom = event->field_bytes[2];
    char own[FAULT_TEXT];
    char *text = words ? words : own;
    snprintf(text, FAULT_TEXT, "%.*s%s%.*s", (int)what.length, what.data ? (const char *)what.data : "",
             whom.length ? " " : "", (int)whom.length, whom.data ? (const char *)whom.data : "");
    return fault_read(f, text, NULL);
}
