/* The line `DRD state`, in the ways in which programmers write it. */
#include <stdio.h>

#include "report.h"
#include "wire.h"

static const struct spelling {
    const char *name;
    const char *roles[3];
    const char *no_vote, *json_no_vote;
    const char *entry, *json_entry;
} spellings[] = {
    {"c", {"F", "C", "L"}, "-1", "-1", "%d:%s", "\"%d:%s\""},
    {"python", {"follower", "candidate", "leader"}, "None", "null", "%d:'%s'", "[%d, \"%s\"]"},
    {"java", {"FOLLOWER", "CANDIDATE", "LEADER"}, "null", "null", "%d:\"%s\"", "{\"term\": %d, \"cmd\": \"%s\"}"},
    {"go", {"Follower", "Candidate", "Leader"}, "0", "0", "%d:\"%s\"", "{\"Term\":%d,\"Command\":\"%s\"}"},
};

static const struct spelling *spelling;
static bool is_json;
static FILE *out;

static void output_open(int self)
{
    for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++) {
        if (setting_is("spelling", spellings[i].name))
            spelling = &spellings[i];
    }
    is_json = setting_is("line", "json");

    /* Standard error has no buffer, so each line takes many writes there. */
    out = setting_is("output", "stderr") ? stderr : stdout;
    if (setting_is("output", "file")) {
        char path[32];
        snprintf(path, sizeof path, "node%d.log", self);
        out = fopen(path, "a");
        must(out, path);
    }
}

static void put_key(const char *key)
{
    fprintf(out, is_json ? ", \"%s\": " : " %s=", key);
}

static void put_number(const char *key, int number)
{
    put_key(key);
    fprintf(out, "%d", number);
}

static void put_id(int node)
{
    if (node == NOBODY)
        fputs(is_json ? spelling->json_no_vote : spelling->no_vote, out);
    else
        fprintf(out, is_json && !ids_are_numbers() ? "\"%s\"" : "%s", id_of(node));
}

static void put_members(void)
{
    put_key("members");
    fputs(is_json ? "[" : "", out);
    for (int node = 0; node < node_count(); node++) {
        fputs(node ? "," : "", out);
        put_id(node);
    }
    fputs(is_json ? "]" : "", out);
}

static void put_snapshot(const struct log *log)
{
    const int base = log_base(log);
    if (setting_is("omit", "snapshot-term")) {
        put_number("snapshot", base + index_shift());
    } else {
        put_key("snapshot");
        fprintf(out, is_json ? "\"%d:%d\"" : "%d:%d", base + index_shift(), log_term(log, base));
    }
}

static void put_log(const struct log *log)
{
    const int base = log_base(log), last = log_last(log);
    int first = base + 1;
    if (setting_is("first", "placeholder") && !base)
        first = 0;
    /* A step appends at most one batch, so every entry is printed at least once. */
    if (setting_is("extent", "end") && last - first >= BATCH_MOST)
        first = last - BATCH_MOST + 1;

    if (base)
        put_snapshot(log);
    if (first != base + 1 || index_shift())
        put_number("first", first + index_shift());
    put_key("log");
    fputs(is_json ? "[" : "", out);
    for (int i = first; i <= last; i++) {
        const struct entry entry = i ? log_entry(log, i) : (struct entry){0};
        if (i > first)
            fputs(is_json ? ", " : " ", out);
        fprintf(out, is_json ? spelling->json_entry : spelling->entry, entry.term, entry.command);
    }
    fputs(is_json ? "]" : "", out);
}

void print_state(const struct node *n, enum occasion occasion)
{
    if (occasion == AT_START)
        output_open(n->self);
    if (occasion == AT_SEND && setting_is("prints", "not-at-send"))
        return;

    if (setting_is("prefix", "yes"))
        fprintf(out, "%.3f INFO [raft id=%d] print.c:%d: ", now_ms() / 1000.0, n->self, __LINE__);
    fputs(is_json ? "DRD state {\"id\": " : "DRD state id=", out);
    put_id(n->self);
    put_number("term", n->current_term);
    if (!setting_is("omit", "vote")) {
        put_key("vote");
        put_id(n->voted_for);
    }
    if (!setting_is("omit", "role")) {
        put_key("role");
        fprintf(out, is_json ? "\"%s\"" : "%s", spelling->roles[n->role]);
    }
    put_number("commit", n->commit_index + index_shift());
    if (setting_is("members", "yes"))
        put_members();
    const bool log_may_be_new = occasion == AT_START || occasion == AT_SAVE;
    if (log_may_be_new || !setting_is("omit", "unchanged-log"))
        put_log(&n->log);
    fputs(is_json ? "}\n" : "\n", out);
    if (!setting_is("output", "buffered"))
        fflush(out);
}
