/* The #include lines of src/ must follow the tables below. docs/dev/architecture.md describes the folders. */
#include <dirent.h>
#include <glob.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"

/* The areas of src/ with their folders. An area uses only those above it. */
static const struct area {
    const char *name, *folders;
} areas[] = {
    {"base", "util trace store"},
    {"injected", "shim loader preload compat"},
    {"run", "program record replay simulate results suite runner jvm watch"},
    {"read", "flow formats meaning protocol generic printed requests sources index checkout merge log syntax failure "
             "incident copies"},
    {"inspect", "tracer waits crash values probe guess hook resident source states debugger code fields machine graph"},
    {"judge", "raft steps history diff autopsy why moment reasons checks verdict cause stall fingerprint hang account "
              "promise clients clues question "
              "proof conclude changes"},
    {"explain", "doc sections screen describe answer triage"},
    {"search", "explore prove diagnose verify native order patch trials catch workload"},
    {"show", "report export views page outputs cache gdb doctor launch cli packaging"},
};

/* A folder, and the folders whose headers it may include beside its own and util. "*" is everybody. A folder inside
 * another is a room of its own: nobody else includes its headers. */
static const struct arrow {
    const char *from, *to;
} arrows[] = {
    {"util", ""},
    {"trace", ""},
    {"shim", "trace"},
    {"loader", "shim trace"},
    {"preload", "trace"},
    {"compat", "trace"},
    {"hook", "trace"},
    {"store", "trace"},
    {"results", ""},
    {"suite", "results store trace"},
    {"runner", "replay results store trace"},
    {"record", "store trace"},
    {"program", "store trace"},
    {"replay", "program store trace"},
    {"tracer", "replay program store trace"},
    {"waits", "tracer failure replay program store trace"},
    {"crash", "source failure replay program store trace"},
    {"simulate", "record replay program store trace"},
    {"flow", "store trace"},
    {"checkout", "flow store trace"},
    {"copies", "checkout formats flow store trace"},
    {"formats", ""},
    {"meaning", ""},
    {"protocol", "sources formats flow store trace"},
    {"generic", "sources protocol meaning formats flow store trace"},
    {"printed", "sources protocol meaning flow suite store trace"},
    {"requests", "protocol formats flow"},
    {"sources", "requests printed generic protocol formats flow store trace"},
    {"protocol/adapters", "formats protocol flow store trace"},
    {"index", "sources generic protocol simulate store trace"},
    {"merge", "protocol failure flow store trace"},
    {"autopsy", "sources index failure protocol flow store trace"},
    {"raft", "sources printed generic protocol flow store trace"},
    {"raft/rules", "sources printed generic raft protocol flow store trace"},
    {"steps", "sources raft protocol flow store trace"},
    {"history", "raft protocol flow store trace"},
    {"values", "tracer program store trace"},
    {"probe", "sources meaning suite values tracer replay program protocol flow store trace"},
    {"guess", "meaning values probe tracer replay program protocol flow store trace"},
    {"resident", "sources hook probe tracer replay program protocol trace"},
    {"states", "values checkout probe tracer replay program protocol flow store trace"},
    {"log", "results"},
    {"syntax", "runner"},
    {"failure", "syntax runner log results program store trace"},
    {"debugger", "waits tracer failure replay program store trace"},
    {"incident", "requests formats failure protocol flow store trace"},
    {"source", "syntax values probe tracer failure replay program store trace"},
    {"code", "syntax values source probe tracer replay program store trace"},
    {"fields", "code states values source probe tracer program"},
    {"machine", "graph code trace"},
    {"graph", "syntax values code source probe tracer replay program store trace"},
    {"why", "sources meaning syntax steps fields values graph code source probe tracer replay program raft protocol "
            "flow store trace"},
    {"verdict", "checks reasons moment sources syntax crash steps history raft source probe failure replay store"},
    {"moment", "steps raft waits incident failure requests formats flow replay store trace"},
    {"reasons", "verdict diff raft incident protocol flow store trace"},
    {"checks", "verdict steps raft failure sources generic protocol suite store"},
    {"cause",
     "sources printed meaning code steps verdict why source raft probe failure protocol replay program store trace"},
    {"stall", "reasons moment sources cause verdict raft incident protocol simulate store trace"},
    {"fingerprint", "moment stall cause verdict raft incident failure simulate store trace"},
    {"fingerprint/aliases", "moment fingerprint stall cause verdict incident"},
    {"hang", "fingerprint stall cause verdict raft source waits incident replay program store trace"},
    {"account", "reasons moment crash hang cause verdict diff raft source waits incident failure protocol replay "
                "program store trace"},
    {"promise", "reasons moment requests account fingerprint stall cause verdict history raft copies incident failure "
                "log protocol flow simulate store"},
    {"clients", "verdict history code values tracer flow store"},
    {"clues", "reasons requests promise account stall verdict raft incident failure protocol store trace"},
    {"question", "moment source clients program promise account stall cause verdict why copies flow replay store"},
    {"proof", "fingerprint verdict store"},
    {"conclude", "checks moment sources requests printed suite steps proof question clients clues promise account hang "
                 "fingerprint stall cause verdict autopsy raft states source guess probe waits tracer incident failure "
                 "protocol simulate replay runner program store trace"},
    {"conclude/aliases", "conclude fingerprint moment raft sources store"},
    {"diff", "sources generic steps simulate replay raft protocol flow store trace"},
    {"changes", "checks verdict raft source syntax values probe tracer suite program store trace"},
    {"doc", "source"},
    {"sections", "checks reasons raft steps doc proof account hang cause verdict log program"},
    {"screen", "checks reasons moment incident steps sections doc conclude proof question clues promise account hang "
               "stall cause verdict raft source log flow replay store"},
    {"describe", "checks reasons moment question clients history screen sections conclude clues promise account hang "
                 "stall cause verdict autopsy raft states failure program"},
    {"answer", "checks reasons describe screen sections doc conclude proof clues promise account hang stall cause "
               "verdict autopsy history source failure simulate store"},
    {"triage",
     "checks moment answer describe screen sections doc conclude proof promise account hang fingerprint cause verdict "
     "simulate source guess waits autopsy incident failure diff history raft protocol flow runner store trace"},
    {"report", "checks sources steps answer doc fingerprint verdict diff raft protocol store"},
    {"explore",
     "source doc promise account fingerprint cause verdict waits guess probe diff triage simulate tracer replay "
     "program incident failure history raft protocol flow runner store trace watch"},
    {"prove",
     "proof fingerprint verdict explore triage simulate incident failure history raft protocol flow store trace"},
    {"diagnose", "moment sections conclude account verdict source runner record explore triage simulate tracer replay "
                 "program incident failure history raft protocol flow store trace"},
    {"verify", "source doc promise account verdict diagnose explore triage simulate replay program diff failure runner "
               "checkout protocol flow store trace waits jvm watch"},
    {"export",
     "sources steps answer sections doc account verdict incident failure history raft protocol flow store trace"},
    {"native", "fingerprint source syntax runner failure program store trace"},
    {"patch", "syntax native diagnose triage source failure replay runner store"},
    {"order", "values native explore probe tracer runner program store trace"},
    {"trials", "runner simulate store trace"},
    {"catch", "answer screen sections doc conclude account verdict trials order patch native guess diagnose explore "
              "triage autopsy incident log protocol runner record program store trace"},
    {"workload", "simulate record"},
    {"workload/etcd", "formats workload protocol"},
    {"workload/nats", "workload"},
    {"workload/service", "formats workload history simulate record store trace"},
    {"jvm", "trace"},
    {"watch", "jvm store trace"},
    {"jvm/agent", "jvm trace"},
    {"views", "prove account sources generic changes clients history fields log export report patch verify explore "
              "answer screen sections doc conclude cause verdict why diff steps formats raft code source probe tracer "
              "failure incident index protocol flow runner simulate replay record program store trace"},
    {"page", "reasons sources views report clients fields graph question steps answer describe screen sections doc "
             "conclude proof promise account hang fingerprint stall cause verdict why source autopsy incident failure "
             "diff history raft protocol flow store trace"},
    {"outputs", "launch explore conclude stall moment waits failure index sources printed generic replay store"},
    {"cache", "views triage account why runner store trace"},
    {"gdb", "cli views conclude cause verdict steps debugger source sources replay store trace"},
    {"doctor", "catch replay record store trace"},
    {"launch", "cli views workload catch verify explore triage answer conclude stall guess jvm runner simulate replay "
               "record program store"},
    {"cli", "*"},
    {"packaging", ""}, /* no code */
};

/* The row of the innermost folder that a path below an area is in, "raft/rules/votes.h"; NULL: none. */
static const struct arrow *arrow_find(const char *path)
{
    const struct arrow *found = NULL;
    size_t longest = 0;
    for (size_t i = 0; i < sizeof arrows / sizeof *arrows; i++) {
        size_t length = strlen(arrows[i].from);
        bool is_inside = !strncmp(path, arrows[i].from, length) && (!path[length] || path[length] == '/');
        if (is_inside && length > longest) {
            found = &arrows[i];
            longest = length;
        }
    }
    return found;
}

/* Is `word` one of the words of `list`? */
static bool listed(const char *list, const char *word)
{
    size_t length = strlen(word);
    for (const char *p = list; (p = strstr(p, word)); p++)
        if ((p == list || p[-1] == ' ') && (p[length] == ' ' || !p[length]))
            return true;
    return false;
}

/* The area of the folder that a path begins with; NULL: none. */
static const struct area *area_find(const char *path)
{
    char folder[64];
    snprintf(folder, sizeof folder, "%.*s", (int)strcspn(path, "/"), path);
    for (size_t i = 0; i < sizeof areas / sizeof *areas; i++)
        if (listed(areas[i].folders, folder))
            return &areas[i];
    return NULL;
}

static bool allowed(const char *from, const char *to)
{
    const struct arrow *a = arrow_find(from);
    const struct arrow *b = arrow_find(to);
    if (!a || !b || area_find(to) > area_find(from))
        return false;
    if (a == b)
        return true;
    if (!strcmp(b->from, "util"))
        return strcmp(a->from, "shim") && strcmp(a->from, "loader") && strcmp(a->from, "preload") &&
               strcmp(a->from, "compat") && strcmp(a->from, "hook") != 0; /* They have no libc, so no util either. */
    if (!strcmp(b->from, "log") && listed(a->to, "failure"))
        return true;
    if (!strcmp(b->from, "results") && (listed(a->to, "failure") || listed(a->to, "runner") || listed(a->to, "suite")))
        return true;
    bool is_inner = strchr(b->from, '/');
    return (!strcmp(a->to, "*") && !is_inner) || listed(a->to, b->from);
}

/* Adapters do not know each other: hashicorp_wal.c may include hashicorp.h, and nobody else. */
static bool adapter_allowed(const char *file, const char *header)
{
    const char *folder = "protocol/adapters/";
    size_t length = strlen(folder);
    if (strncmp(file, folder, length) || strncmp(header, folder, length))
        return true;
    size_t name = strcspn(header + length, ".");
    return !strncmp(file + length, header + length, name) && strchr("_.", file[length + name]);
}

static int violations;

/* `file` and what it includes are named from their folders on. */
static void check_line(const char *file, int number, const char *line)
{
    char header[PATH_MAX];
    if (sscanf(line, " # include \"%4000[^\"]\"", header) != 1 || !arrow_find(header))
        return; /* a file beside it, or include/drd */
    if (allowed(file, header) && adapter_allowed(file, header))
        return;
    print_error("%s:%d: may not know %s\n", file, number, header);
    violations++;
}

/* <sys/syscall.h> has the numbers of the machine that drd runs on, and is for who calls its kernel. Who reads runs
 * means those of trace/numbers.h, which are others elsewhere than on x86-64. */
static bool reads_with_own_numbers(const char *file, bool has_numbers, bool has_calls)
{
    const struct arrow *folder = arrow_find(file);
    const bool is_in_a_node = folder && strcmp(folder->from, "trace") && !allowed(folder->from, "util");
    return has_numbers && !has_calls && !is_in_a_node && strcmp(file, "trace/numbers.h");
}

static void check_file(const char *file)
{
    char path[2 * PATH_MAX], line[1024];
    bool has_numbers = false, has_calls = false;
    int number = 0;
    snprintf(path, sizeof path, "%s/src/%s/%s", DRD_SOURCE_DIR, area_find(file)->name, file);
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    while (fgets(line, sizeof line, f)) {
        check_line(file, ++number, line);
        has_numbers |= !strncmp(line, "#include <sys/syscall.h>", 24);
        has_calls |= strstr(line, "syscall(SYS_") || strstr(line, "syscall(nr") || strstr(line, "kernel_call");
    }
    fclose(f);
    if (reads_with_own_numbers(file, has_numbers, has_calls)) {
        print_error("%s: a run's numbers are in trace/numbers.h, not in <sys/syscall.h>\n", file);
        violations++;
    }
}

static void check_folder(const char *folder)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/src/%s/%s", DRD_SOURCE_DIR, area_find(folder)->name, folder);
    DIR *d = opendir(path);
    assert_non_null(d);
    for (struct dirent *entry; (entry = readdir(d));) {
        char inside[PATH_MAX];
        const char *dot = strrchr(entry->d_name, '.');
        snprintf(inside, sizeof inside, "%s/%s", folder, entry->d_name);
        if (entry->d_type == DT_DIR && *entry->d_name != '.')
            check_folder(inside);
        else if (dot && strchr("chS", dot[1]) && !dot[2])
            check_file(inside);
    }
    closedir(d);
}

static void no_arrow_points_back(void **state)
{
    (void)state;
    glob_t found;
    assert_int_equal(glob(DRD_SOURCE_DIR "/src/*/", 0, NULL, &found), 0);
    assert_int_equal(found.gl_pathc, sizeof areas / sizeof *areas);
    globfree(&found);

    assert_int_equal(glob(DRD_SOURCE_DIR "/src/*/*", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *folder = strrchr(found.gl_pathv[i], '/') + 1;
        if (!strcmp(folder, "CMakeLists.txt"))
            continue;
        if (!arrow_find(folder) || !area_find(folder))
            fail_msg("%s has no arrows or no area: add it to this test and to docs/dev/architecture.md", folder);
        check_folder(folder);
    }
    globfree(&found);
    assert_int_equal(violations, 0);
}

static void arrows_keep_the_order_of_areas(void **state)
{
    (void)state;
    for (const struct arrow *a = arrows; a < arrows + sizeof arrows / sizeof *arrows; a++)
        for (const struct arrow *b = arrows; b < arrows + sizeof arrows / sizeof *arrows; b++)
            if (listed(a->to, b->from) && area_find(b->from) > area_find(a->from))
                fail_msg("%s may not use %s, which is in a later area", a->from, b->from);
}

static void the_test_itself_sees_violations(void **state)
{
    (void)state;
    assert_false(allowed("store", "record"));
    assert_false(allowed("shim", "util"));
    assert_false(allowed("trace", "store"));
    assert_false(allowed("store", "cli"));
    assert_true(allowed("store", "util"));
    assert_true(allowed("cli", "conclude"));
    assert_false(allowed("conclude", "doc"));
    assert_false(allowed("verdict", "stall"));
    assert_false(allowed("util", "trace"));
    assert_true(allowed("raft/rules/votes.c", "raft/rule.h"));
    assert_false(allowed("raft/model.c", "raft/rules/votes.h"));
    assert_false(allowed("cli/cmd_log.c", "protocol/adapters/etcd.h"));
    assert_true(reads_with_own_numbers("moment/ends.c", true, false));
    assert_false(reads_with_own_numbers("record/children.c", true, true));
    assert_false(reads_with_own_numbers("shim/gate.c", true, false));
    assert_true(adapter_allowed("protocol/adapters/etcd_db.c", "protocol/adapters/etcd.h"));
    assert_false(adapter_allowed("protocol/adapters/raftkv.c", "protocol/adapters/etcd.h"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_arrow_points_back),
        cmocka_unit_test(arrows_keep_the_order_of_areas),
        cmocka_unit_test(the_test_itself_sees_violations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
