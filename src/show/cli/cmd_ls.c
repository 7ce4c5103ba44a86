/* drd ls: the runs that there are, a line each. Only what is known already: nothing is explained here. */
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <sqlite3.h>

#include "cli/cmd.h"
#include "doc/fold.h"
#include "sources/probed.h"
#include "store/keep.h"
#include "store/live.h"
#include "store/passed.h"
#include "store/result_cache.h"
#include "store/store.h"
#include "store/tags.h"
#include "triage/triage.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/map.h"
#include "util/search.h"
#include "util/term.h"
#include "util/text.h"
#include "views/run_view.h"
#include "views/text_table.h"

static const char *grep, *verdict, *sort = "age", *cache;
static bool reverse;
static int64_t most;

static const struct args_option options[] = {
    {ARGS_STRING, 'g', "grep", "TEXT", "list only runs whose id, tag, command or notes contain TEXT", &grep},
    {ARGS_STRING, 0, "verdict", "WORD", "list only runs with this verdict", &verdict},
    {ARGS_CHOICE, 's', "sort", "age|size|nodes|verdict|command", "sort by this column (default: age)", &sort},
    {ARGS_FLAG, 'r', "reverse", NULL, "reverse the order", &reverse},
    {ARGS_INT, 'n', "count", "N", "list at most N runs", &most},
    {ARGS_STRING, 0, "cache", "DIR", "read verdicts from this triage cache (default: ~/.cache/drd/triage)", &cache},
    {0},
};

struct listed_run {
    const char *path, *name;
    char *command, *notes, *tags; /* "" for none; tags separated by ", " */
    char *typed;                  /* the command as the user knows it */
    const char *verdict;          /* a word of static storage; "?": no current verdict is known */
    char word[16];                /* the verdict as drd explain words it; "": the same */
    char fingerprint[TRIAGE_FINGERPRINT];
    char started[40];     /* RFC 3339 */
    char exit_status[16]; /* of the command; "" unknown */
    uint64_t bytes, nodes, processes;
    int64_t began; /* seconds since the epoch */
};

static void listed_run_fini(struct listed_run *r)
{
    free(r->command);
    free(r->typed);
    free(r->notes);
    free(r->tags);
}

/* ---- what a run says of itself ---- */

static void count_nodes(struct store *s, struct listed_run *r)
{
    static const char sql[] =
        "SELECT count(*), count(DISTINCT CASE WHEN instr(node, '#') = 0 THEN node END) FROM process WHERE number > 0";
    sqlite3_stmt *st = NULL;
    if (sqlite3_prepare_v2(store_database(s), sql, -1, &st, NULL) == SQLITE_OK && sqlite3_step(st) == SQLITE_ROW) {
        r->processes = (uint64_t)sqlite3_column_int64(st, 0);
        r->nodes = (uint64_t)sqlite3_column_int64(st, 1);
    }
    sqlite3_finalize(st);
}

static void node_see(void *nodes, const struct raft_fact *fact)
{
    if (fact->kind == RAFT_FACT_NODE)
        map_put(nodes, map_text_key(fact->peer), nodes);
}

/* Nodes that share a process are known once a command has probed the run. */
static uint64_t count_probed_nodes(struct store *s)
{
    const struct run *run = run_of(s, NULL);
    struct map nodes = {0};
    if (store_fact(s, PROBED_FACT, NULL, 0) && run)
        probed_nodes_tell(run, node_see, &nodes);
    const uint64_t count = nodes.count;
    map_fini(&nodes);
    return count;
}

static void run_read(struct listed_run *r, struct store *s)
{
    r->command = store_fact_text(s, "command");
    r->typed = service_command_text(s);
    r->notes = store_fact_text(s, "notes");
    store_fact(s, "started", r->started, sizeof r->started);
    store_fact(s, "exit_status", r->exit_status, sizeof r->exit_status);
    if (store_is_unfinished(s))
        r->verdict = "unfinished";
    r->began = store_fact_time(s, "started") / 1000 ?: r->began;
    count_nodes(s, r);
}

/* ---- what others found out ---- */

static const char *verdict_known(struct listed_run *r, struct store *s, const char *directory)
{
    struct triage_result result;
    if (!triage_cache_get_brief(directory, s, &result))
        return "?";
    snprintf(r->fingerprint, sizeof r->fingerprint, "%s", result.fingerprint);
    snprintf(r->word, sizeof r->word, "%.15s", result.word);
    r->nodes = r->nodes ? r->nodes : result.nodes;
    return triage_kinds[result.kind].id;
}

static void tags_join(struct listed_run *r, const struct tags_entry *tag, size_t tags)
{
    size_t size = 0;
    FILE *out = xopen_memstream(&r->tags, &size);
    for (size_t i = 0; i < tags; i++)
        if (!strcmp(tag[i].path, r->path))
            fprintf(out, "%s%s", ftell(out) ? ", " : "", tag[i].name);
    fclose(out);
}

static void run_look(struct listed_run *r, const char *directory)
{
    struct stat st;
    struct drd_error e = {0};
    if (!stat(r->path, &st)) {
        r->bytes = (uint64_t)st.st_size;
        r->began = st.st_mtim.tv_sec;
    }
    struct store *live = live_peek(r->path);
    struct store *s = live ? live : store_open(r->path, STORE_READ, &e);
    if (s) {
        run_read(r, s);
        r->verdict = live ? "recording" : r->verdict;
    } else {
        r->verdict = keep_in_use(r->path) ? "recording" : "damaged";
        r->command = xstrdup("");
        r->typed = xstrdup("");
        r->notes = xstrdup("");
    }
    if (!r->verdict)
        r->verdict = verdict_known(r, s, directory);
    if (s && !live && !r->nodes)
        r->nodes = count_probed_nodes(s);
    store_close(s);
}

/* ---- which of them, and in what order ---- */

static const char *word_of(const struct listed_run *r)
{
    if (!text_is(r->verdict, "?"))
        return *r->word ? r->word : r->verdict;
    return text_is(r->name, PASSED_NAME) ? "test passed" : "not explained";
}

/* --verdict takes the value in JSON, the text in the table, or the first word of that text. */
static bool has_verdict(const struct listed_run *r, const char *wanted)
{
    const char *word = word_of(r);
    const size_t length = strlen(wanted);
    const bool is_in_table = !strncmp(word, wanted, length) && (!word[length] || word[length] == ' ');
    return is_in_table || !strcmp(wanted, r->verdict);
}

static bool is_wanted(const struct listed_run *r)
{
    if (verdict && !has_verdict(r, verdict))
        return false;
    return !grep || strcasestr(r->name, grep) || strcasestr(r->command, grep) || strcasestr(r->notes, grep) ||
           strcasestr(r->tags, grep);
}

static int by_choice(const void *a, const void *b)
{
    const struct listed_run *x = a, *y = b;
    int order = 0;
    if (!strcmp(sort, "size"))
        order = NUMBER_ORDER(y->bytes, x->bytes);
    else if (!strcmp(sort, "nodes"))
        order = NUMBER_ORDER(y->nodes, x->nodes);
    else if (!strcmp(sort, "verdict"))
        order = strcmp(word_of(x), word_of(y));
    else if (!strcmp(sort, "command"))
        order = strcmp(x->command, y->command);
    if (!order)
        order = strcmp(y->started, x->started);
    if (!order)
        order = strcmp(y->path, x->path);
    return reverse ? -order : order;
}

/* ---- words ---- */

/* "12 s", "5 min", "3 h", "2 d", "7 w": the larger unit alone. */
static char *age_text(int64_t seconds, char *out, size_t size)
{
    static const struct {
        int64_t seconds;
        const char *unit;
    } units[] = {{7 * 86400, "w"}, {86400, "d"}, {3600, "h"}, {60, "min"}};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (seconds >= 2 * units[i].seconds) {
            snprintf(out, size, "%" PRId64 " %s", seconds / units[i].seconds, units[i].unit);
            return out;
        }
    snprintf(out, size, "%" PRId64 " s", seconds > 0 ? seconds : 0);
    return out;
}

static void row_print(struct text_table *t, const struct listed_run *r, time_t now, bool has_notes)
{
    char name[PATH_MAX + 256], age[TEXT_MAX], size[TEXT_MAX], nodes[TEXT_MAX];
    snprintf(name, sizeof name, *r->tags ? "%s (%.200s)" : "%s", r->name, r->tags);
    snprintf(nodes, sizeof nodes, "%" PRIu64, r->nodes);
    const char *end_of_line = strchrnul(r->notes, '\n');
    text_table_put(t, name, false);
    text_table_put(t, age_text(now - r->began, age, sizeof age), true);
    text_table_put(t, text_size(r->bytes, size, sizeof size), true);
    text_table_put(t, r->nodes ? nodes : "?", true);
    text_table_put(t, r->exit_status, true);
    text_table_put(t, word_of(r), false);
    text_table_put(t, r->typed, false);
    if (has_notes)
        text_table_put_bytes(t, r->notes, (size_t)(end_of_line - r->notes), false);
}

static void print_table(const struct cmd_context *c, const struct listed_run *run, size_t runs)
{
    static const char *const heading[] = {"RUN", "AGE", "SIZE", "NODES", "EXIT", "VERDICT", "COMMAND", "NOTE"};
    bool has_notes = false;
    for (size_t i = 0; i < runs; i++)
        has_notes |= *run[i].notes != '\0';
    const size_t columns = sizeof heading / sizeof *heading - !has_notes;
    struct text_table *t = text_table_create(columns, term_screen() ? 60 : 0, c->color, stdout);
    text_table_fit(t, verdict_width()); /* A script gets one line for each run. */
    time_t now = time(NULL);
    for (size_t i = 0; i < columns; i++)
        text_table_put(t, heading[i], false);
    for (size_t i = 0; i < runs; i++)
        row_print(t, &run[i], now, has_notes);
    text_table_finish(t);
}

static void print_json(const struct listed_run *run, size_t runs)
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.ls/1");
    jw_put_array(&j, "runs");
    for (const struct listed_run *r = run; r < run + runs; r++) {
        jw_object(&j);
        jw_put_string(&j, "run", r->name);
        jw_put_string(&j, "file", r->path);
        jw_put_text(&j, "started", r->started);
        jw_put_uint(&j, "bytes", r->bytes);
        jw_put_uint(&j, "nodes", r->nodes);
        jw_put_uint(&j, "processes", r->processes);
        jw_put_text(&j, "exit_status", r->exit_status);
        jw_put_text(&j, "verdict", strcmp(r->verdict, "?") ? r->verdict : "");
        jw_put_text(&j, "fingerprint", r->fingerprint);
        jw_put_text(&j, "command", r->command);
        jw_put_text(&j, "notes", r->notes);
        jw_put_text(&j, "tags", r->tags);
        jw_end(&j);
    }
    jw_end(&j);
    jw_end(&j);
}

/* ---- the command ---- */

/* Who names each run (`record -o`) has no store: the runs are here. */
static void runs_find_here(struct triage *t)
{
    glob_t file;
    struct drd_error none = {0};
    if (glob("*.drd", 0, NULL, &file) == 0 && !triage_collect(t, file.gl_pathv, file.gl_pathc, &none))
        triage_fini(t);
    globfree(&file);
}

/* The runs of the store, or those that are named: files, ids, directories. */
static bool runs_find(struct cmd_context *c, struct triage *t)
{
    struct refs_entry *all = NULL;
    size_t count = 0;
    if (c->argc)
        return triage_collect(t, c->argv, (size_t)c->argc, &c->error);
    if (!refs_list(&all, &count, &c->error))
        return false;
    t->run = xcalloc(count + 1, sizeof *t->run);
    for (size_t i = 0; i < count; i++) {
        strcpy(t->run[i].path, all[i].path);
        strcpy(t->run[i].name, all[i].id);
        t->runs++;
    }
    free(all);
    if (passed_latest(t->run[count].path))
        strcpy(t->run[t->runs++].name, PASSED_NAME);
    if (!t->runs)
        runs_find_here(t);
    return true;
}

static size_t runs_look(struct listed_run *run, const struct triage *t, const struct tags_entry *tag, size_t tags)
{
    const char *directory = cache ?: result_cache_directory();
    size_t kept = 0;
    for (size_t i = 0; i < t->runs; i++) {
        struct listed_run *r = &run[kept];
        *r = (struct listed_run){.path = t->run[i].path, .name = t->run[i].name};
        tags_join(r, tag, tags);
        run_look(r, directory);
        if (is_wanted(r))
            kept++;
        else
            listed_run_fini(r);
    }
    return kept;
}

static bool list(struct cmd_context *c, const struct triage *t, struct listed_run *run)
{
    struct tags_entry *tag = NULL;
    size_t tags = 0;
    if (!tags_list(&tag, &tags, &c->error))
        return false;
    size_t runs = runs_look(run, t, tag, tags), shown = most > 0 && (size_t)most < runs ? (size_t)most : runs;
    free(tag);
    if (runs)
        qsort(run, runs, sizeof *run, by_choice);
    if (c->json)
        print_json(run, shown);
    else if (shown)
        print_table(c, run, shown);
    for (size_t i = 0; i < runs; i++)
        listed_run_fini(&run[i]);
    return runs || !t->runs || error_set(&c->error, DRD_EXIT_NOTHING, "none of %zu runs matches", t->runs);
}

static int run_ls(struct cmd_context *c)
{
    struct triage t = {0};
    if (most < 0) {
        error_set(&c->error, DRD_EXIT_USAGE, "--count expects a number of at least 1");
        return cmd_failed(c);
    }
    bool good = runs_find(c, &t);
    struct listed_run *run = xcalloc(t.runs, sizeof *run);
    good = good && list(c, &t, run);
    if (good && !t.runs && !c->json)
        fprintf(stderr, "drd: no run was recorded here; 'drd record -- COMMAND' makes one\n");
    free(run);
    triage_fini(&t);
    return good ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_ls = {
    .name = "ls",
    .summary = "list recorded runs",
    .positional = "[PATH...]",
    .max = -1,
    .flags = CMD_PAGER | CMD_JSON,
    .options = options,
    .help = "Lists the runs in .drd/, latest first, or the runs in the given files and\n"
            "directories. VERDICT is the result of drd explain, drd triage or a search, and\n"
            "'not explained' if the run has no current result. NODES is ? if no node is\n"
            "known.\n",
    .run = run_ls,
};
