#include "program/owner.h"

#include <ctype.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "program/go.h"
#include "util/text.h"

/* ---- the table ---- */

struct path_rule {
    const char *glob; /* as in ksh; whole components, anywhere in the path; after '^', only at its start */
    enum code_owner owner;
    const char *suffix; /* of the files for which it holds; NULL: all */
};

/* The first rule that matches decides. */
static const struct path_rule path_rules[] = {
    /* Go */
    {"_testmain.go", CODE_RUNTIME, NULL},
    {"_cgo_*", CODE_RUNTIME, NULL},
    {"^/usr/local/go/*", CODE_RUNTIME, NULL},
    {"go-1.[0-9]*/src/*", CODE_RUNTIME, NULL},
    {"^testing.go", CODE_RUNTIME, NULL}, /* A test's log has only base names. */
    {"^golang.org/x/sys/*", CODE_SYSTEM, NULL},
    /* Rust */
    {"^/rustc/*", CODE_RUNTIME, NULL},
    {"^/rust/deps/*", CODE_RUNTIME, NULL},
    /* Cargo's trim-paths writes these. Rust 1.100 builds its standard library's dependencies with it. */
    {"^/cargo/registry/*/hashbrown-[0-9]*/*", CODE_RUNTIME, NULL},
    {"^/cargo/registry/*/*-[0-9]*/*", CODE_DEPENDENCY, NULL},
    {"rustc-[0-9]*/library/@(std|core|alloc)/*", CODE_RUNTIME, NULL},
    {"rustc-[0-9]*/*", CODE_DEPENDENCY, NULL},
    {"rustlib/src/rust/library/@(std|core|alloc)/*", CODE_RUNTIME, NULL},
    {"rustlib/src/rust/*", CODE_DEPENDENCY, NULL},
    {"^library/@(std|core|alloc)/src/*", CODE_RUNTIME, NULL},
    {"^library/test/src/*", CODE_DEPENDENCY, NULL},
    {"library/std/src/*", CODE_RUNTIME, ".rs"},
    {"registry/src/*/*-[0-9]*/*", CODE_DEPENDENCY, NULL},
    {"git/checkouts/*-*/*/*", CODE_DEPENDENCY, ".rs"},
    /* Python, JavaScript, Ruby, Erlang and Elixir */
    {"site-packages/*", CODE_DEPENDENCY, NULL},
    {"dist-packages/*", CODE_DEPENDENCY, NULL},
    {"lib/python[0-9]*/*", CODE_RUNTIME, NULL},
    {"^<frozen *", CODE_RUNTIME, NULL},
    {"^node:*", CODE_RUNTIME, NULL},
    {"node_modules/*", CODE_DEPENDENCY, NULL},
    {"gems/*-[0-9]*/*", CODE_DEPENDENCY, NULL},
    {"eunit_*", CODE_RUNTIME, NULL},
    {"test_server.erl", CODE_RUNTIME, NULL},
    {"^(@(elixir|ex_unit|logger|mix|stdlib|kernel) *", CODE_RUNTIME, NULL},
    /* C and C++ */
    {"include/c++/*", CODE_RUNTIME, NULL},
    /* A GCC that no distribution packaged is outside /usr, and its libraries keep their debug information. */
    {"libstdc++-v3/*", CODE_RUNTIME, NULL},
    {"libgcc/*", CODE_SYSTEM, NULL},
    {"lib/gcc/*/[0-9]*/include/*", CODE_SYSTEM, NULL},
    {"usr/include/*", CODE_SYSTEM, NULL},
    {"usr/lib/*", CODE_SYSTEM, NULL},
    {"libsanitizer/*", CODE_SYSTEM, NULL},
    {"compiler-rt/*", CODE_SYSTEM, NULL},
    {"sanitizer_common/*", CODE_SYSTEM, NULL},
    {"include/sanitizer/*", CODE_SYSTEM, NULL},
    {"vg_replace_*.c", CODE_SYSTEM, NULL},
    {"vgpreload_*", CODE_SYSTEM, NULL},
    {"glibc-[0-9]*/*", CODE_SYSTEM, NULL},
    {"../sysdeps/*", CODE_SYSTEM, NULL},
    {"../csu/*", CODE_SYSTEM, NULL},
    {"^./@(nptl|stdlib|assert)/*", CODE_SYSTEM, ".c"},
    {"^<built-in>", CODE_SYSTEM, NULL},
    {"c++/[0-9]*/bits/*", CODE_DEPENDENCY, NULL},
    {"^/usr/share/doc/*", CODE_PROJECT, NULL},
    {"^/usr/share/*", CODE_DEPENDENCY, NULL},
    {"^/usr/local/lib/*", CODE_DEPENDENCY, NULL},
};

/* A word stands for that package, crate or namespace, and for all below it. */
static const char go_packages[] =
    "archive/tar archive/zip bufio bytes cmd cmp compress/bzip2 compress/flate compress/gzip compress/lzw "
    "compress/zlib container/heap container/list container/ring context crypto database/sql debug/buildinfo "
    "debug/dwarf debug/elf debug/gosym debug/macho debug/pe debug/plan9obj embed encoding errors expvar flag fmt "
    "go/ast go/build go/constant go/doc go/format go/importer go/internal go/parser go/printer go/scanner go/token "
    "go/types go/version hash html image index/suffixarray internal io iter log maps math mime net os path plugin "
    "reflect regexp runtime slices sort strconv strings sync syscall testing text/scanner text/tabwriter "
    "text/template time unicode unique vendor/golang.org weak";
static const char go_carriers[] = "bufio internal io os runtime syscall";
static const char go_test_packages[] =
    "testing net/http/httptest github.com/stretchr/testify github.com/golang/mock go.uber.org/mock go.uber.org/goleak "
    "go.uber.org/zap/zaptest github.com/onsi github.com/smartystreets gotest.tools";
static const char rust_crates[] =
    "std core alloc hashbrown std_detect rust_begin_unwind rust_panic rust_eh_personality";
static const char rust_task_crates[] =
    "tokio mio parking_lot parking_lot_core lock_api futures_channel futures_core futures_executor futures_task "
    "futures_util futures_lite futures_timer tracing";
static const char jvm_packages[] = "java javax jdk sun scala kotlin";
static const char jvm_test_packages[] =
    "junit org.junit org.testng org.hamcrest org.assertj org.apache.maven org.gradle worker.org.gradle "
    "org.opentest4j com.google.common.truth org.mockito org.scalatest com.intellij "
    "DrdMain DrdJUnit4 DrdJUnit5 DrdTestNG";

/* Returns the length of the word that `name` is or is below, or 0. `ends` has the characters that end a component. */
static size_t word_find(const char *words, const char *name, const char *ends)
{
    for (const char *word = words; *word; word += *word == ' ') {
        const size_t length = strcspn(word, " ");
        if (*word == *name && !strncmp(word, name, length) && strchr(ends, name[length]))
            return length;
        word += length;
    }
    return 0;
}

static bool glob_matches(const char *glob, const char *path)
{
    const bool is_anchored = *glob == '^';
    glob += is_anchored;
    for (const char *at = path; at; at += at != NULL) {
        if (*at == *glob && !fnmatch(glob, at, FNM_PATHNAME | FNM_LEADING_DIR | FNM_EXTMATCH))
            return true;
        at = is_anchored ? NULL : strchr(at, '/');
    }
    return false;
}

static enum code_owner path_owner(const char *path)
{
    for (const struct path_rule *r = path_rules; r < path_rules + sizeof path_rules / sizeof *path_rules; r++)
        if (glob_matches(r->glob, path) && (!r->suffix || text_ends(path, r->suffix)))
            return r->owner;
    return CODE_PROJECT;
}

/* ---- Go ---- */

/* "net/http.(*conn).serve" is of net/http, and "log.example.org/raft.Step" of log.example.org/raft. Some of the
 * runtime's functions, such as "panic", have no package. */
static void package_of_function(const char *function, char package[PATH_MAX])
{
    const char *slash = memrchr(function, '/', strcspn(function, "(["));
    const char *dot = strchr(slash ? slash : function, '.');
    snprintf(package, PATH_MAX, "%.*s", dot ? (int)(dot - function) : 0, function);
}

/* Returns the length of the module's path if the package is in the main module, or 0. */
static size_t main_module_covers(const struct go_program *go, const char *package)
{
    return go ? word_find(go->main_module, package, "/") : 0;
}

/* A module "log/store" is not in Go's package log. `package` may go on with the name of a file. */
static bool is_go_package(const struct go_program *go, const char *package)
{
    const size_t length = word_find(go_packages, package, "/");
    return length && length >= main_module_covers(go, package);
}

enum code_owner package_owner(const struct go_program *go, const char *import_path)
{
    if (is_go_package(go, import_path))
        return CODE_RUNTIME;
    if (strstr(import_path, "/vendor/")) /* in a build without modules */
        return CODE_DEPENDENCY;
    if (!go || !*go->main_module || !strcmp(import_path, "main"))
        return CODE_PROJECT;

    char tested[PATH_MAX]; /* External tests have a package of their own. */
    const size_t length = strlen(import_path) - (text_ends(import_path, "_test") ? strlen("_test") : 0);
    snprintf(tested, sizeof tested, "%.*s", (int)length, import_path);
    const bool is_listed = !strcmp(tested, "command-line-arguments");
    return is_listed || main_module_covers(go, tested) ? CODE_PROJECT : CODE_DEPENDENCY;
}

enum code_owner go_function_owner(const struct go_program *go, const char *function)
{
    char package[PATH_MAX];
    package_of_function(function, package);
    return *package ? package_owner(go, package) : CODE_PROJECT;
}

/* Without the program, GOROOT is unknown. The file's folder and the function's package must then both be Go's. */
static bool is_in_goroot(const struct go_program *go, const char *path, const char *function, const char *package)
{
    if (go && *go->root)
        return text_starts(path, go->root);
    if (go)
        return is_go_package(go, path);
    if (text_ends(path, "_test.go") || (*package && !is_go_package(NULL, package)))
        return false;

    for (const char *below = path; below; below += below ? strlen("/src/") : 0) {
        const size_t length = word_find(*function ? go_packages : "runtime testing", below, "/");
        if (length && (*function || below + length + 1 == text_base_name(path)))
            return true;
        below = strstr(below, "/src/");
    }
    return false;
}

/* `go install` builds the main module in the module cache, which writes "!a" for "A". `version` is at the '@'. */
static bool is_main_module(const struct go_program *go, const char *path, const char *version)
{
    size_t left = go ? strlen(go->main_module) : 0;
    if (!left)
        return false;
    for (; left && version > path; version--) {
        if (version[-1] != '!' &&
            tolower((unsigned char)version[-1]) != tolower((unsigned char)go->main_module[--left]))
            return false;
    }
    return !left;
}

/* The folder vendor holds packages by their import paths, and these begin with a host name. */
static bool is_vendored(const char *path, const char *package)
{
    for (const char *below = path; (below = strstr(below, "/vendor/"));) {
        below += strlen("/vendor/");
        const bool has_host = below[strcspn(below, "./")] == '.' && strchr(below, '/');
        if (has_host && (!*package || !strncmp(below, package, strcspn(below, "/") + 1)))
            return true;
    }
    return false;
}

static enum code_owner go_owner(const struct go_program *go, const char *path, const char *function)
{
    char package[PATH_MAX];
    package_of_function(function, package);
    if (strstr(function, "._Cfunc_"))
        return CODE_RUNTIME;
    if (!*path)
        return go_function_owner(go, function);
    if (!strcmp(path, "<autogenerated>"))
        return is_go_package(go, package) ? CODE_RUNTIME : CODE_GENERATED;
    if (is_in_goroot(go, path, function, package))
        return CODE_RUNTIME;

    const char *version = strstr(path, "@v");
    const bool is_fetched = version && isdigit((unsigned char)version[2]) && !is_main_module(go, path, version);
    const bool is_generated = text_ends(path, ".pb.go") || strstr(function, ".gowrap");
    /* No line of generated code is delayed, whoever generated it. A printed frame in a dependency is not the place. */
    if (is_generated && go)
        return CODE_GENERATED;
    if (is_fetched || is_vendored(path, package))
        return CODE_DEPENDENCY;

    /* The program has said that the file is not in GOROOT, but the go command names its own files by base names. */
    const enum code_owner owner = path_owner(path);
    if (owner == CODE_PROJECT || (go && *text_base_name(path) != '_' && owner == CODE_RUNTIME))
        return is_generated ? CODE_GENERATED : CODE_PROJECT;
    return main_module_covers(go, package) && owner != CODE_RUNTIME ? CODE_PROJECT : owner;
}

/* ---- functions of other languages ---- */

/* "std::fs::File::open", "<std::fs::File as std::io::Write>::write", "<&mut core::str::Chars as ...>::next" */
static bool is_of_crates(const char *crates, const char *function)
{
    function = text_without(function + strspn(function, "<&*[( "), "mut ");
    return word_find(crates, function, ":") != 0;
}

static bool is_rust_library(const char *function)
{
    return is_of_crates(rust_crates, function) || text_starts(function, "__rust");
}

static bool is_cgo(const char *function)
{
    return text_starts(function, "x_cgo_") || text_starts(function, "_cgo_") || strstr(function, "._Cfunc_");
}

/* A C++ project may have a namespace core. A JVM prints the module first: "java.base/java.util.ArrayList.get". */
static enum code_owner function_owner(const char *path, const char *function)
{
    /* Any crate can implement its trait for a library's type, as in "<std::fs::File as kv::Disk>::sync". */
    if (*function == '<' && text_ends(path, ".rs") && path_owner(path) == CODE_PROJECT)
        return CODE_PROJECT;

    const bool may_be_rust = !*path || text_ends(path, ".rs");
    const char *class = text_base_name(function);
    if (is_cgo(function) || (may_be_rust ? is_rust_library(function) : is_of_crates("std", function)))
        return CODE_RUNTIME;
    if (may_be_rust && is_of_crates(rust_task_crates, function))
        return CODE_DEPENDENCY;
    if (!strchr(class, '.'))
        return CODE_PROJECT;
    if (word_find(jvm_packages, class, "."))
        return CODE_RUNTIME;
    return word_find(jvm_test_packages, class, ".") ? CODE_DEPENDENCY : CODE_PROJECT;
}

bool function_runs_tasks(const char *function)
{
    return is_rust_library(function) || is_of_crates(rust_task_crates, function) ||
           strstr(function, " as core::ops::function::");
}

bool function_is_of_test_library(const char *function)
{
    char package[PATH_MAX];
    package_of_function(function, package);
    return word_find(go_test_packages, package, "/") || word_find(jvm_test_packages, text_base_name(function), ".");
}

bool path_is_rust_harness(const char *path)
{
    return path_owner(path) == CODE_DEPENDENCY && glob_matches("library/test/src/*", path);
}

bool path_is_of_marks(const char *path)
{
    return word_find("drd.h drd.go drd.rs drd.py", text_base_name(path), "") != 0;
}

bool function_carries_calls(enum code_owner owner, const char *function)
{
    char package[PATH_MAX];
    package_of_function(function, package);
    if (word_find("golang.org/x/sys", package, "/") || is_cgo(function))
        return true;
    return owner == CODE_RUNTIME && (!strcmp(package, "net") || word_find(go_carriers, package, "/"));
}

/* ---- all languages ---- */

static bool is_go_source(const struct go_program *go, const char *path, const char *function)
{
    if (!*path)
        return go && !is_cgo(function);
    return text_ends(path, ".go") || text_ends(path, ".s") || !strcmp(path, "<autogenerated>") ||
           (go && *go->root && text_starts(path, go->root));
}

enum code_owner program_owner(const struct go_program *go, const char *path, const char *function)
{
    path = path ? path : "";
    function = function ? function : "";
    if (is_go_source(go, path, function))
        return go_owner(go, path, function);

    const enum code_owner by_function = function_owner(path, function);
    const enum code_owner by_path = by_function == CODE_RUNTIME ? CODE_RUNTIME : path_owner(path);
    return by_path == CODE_PROJECT ? by_function : by_path;
}

enum code_owner unit_owner(const char *directory, const char *path, const char *function)
{
    if (!directory || !path || !*path)
        return program_owner(NULL, path, function);

    char whole[PATH_MAX];
    const bool is_relative = *path != '/';
    snprintf(whole, sizeof whole, "%s%s%s", is_relative ? directory : "", is_relative ? "/" : "", path);
    const enum code_owner owner = program_owner(NULL, whole, function);

    /* Rust's toolchain has more crates than the standard library, such as the test harness. */
    if (owner == CODE_RUNTIME && program_owner(NULL, path, function) != CODE_RUNTIME)
        return CODE_DEPENDENCY;

    /* A folder vendor above the unit's directory says nothing: the whole project is in it. */
    const char *rest = whole;
    for (size_t i = 0; whole[i] && whole[i] == (directory[i] ? directory[i] : '/'); i++) {
        rest = whole[i] == '/' ? whole + i + 1 : rest;
        if (!directory[i])
            break;
    }
    return owner == CODE_PROJECT && glob_matches("vendor/*", rest) ? CODE_DEPENDENCY : owner;
}

bool code_is_of_test(const char *path, const char *function)
{
    const char *name = text_base_name(path);
    const bool is_in_cargo_tests = text_ends(name, ".rs") && (size_t)(name - path) >= strlen("/tests/") &&
                                   text_starts(name - strlen("/tests/"), "/tests/");
    return text_starts(name, "test") || strstr(name, "_test.") || strstr(function, "::tests::") || is_in_cargo_tests;
}

static bool has_test_folder(const char *path)
{
    return strstr(path, "/test/") || strstr(path, "/tests/");
}

bool code_tests_file(const char *path, const char *subject)
{
    size_t shared = 0; /* the length of the folders that hold both files */
    for (size_t i = 0; path[i] && path[i] == subject[i]; i++)
        shared = path[i] == '/' ? i : shared;
    const bool is_named = code_is_of_test(path, "") && !code_is_of_test(subject, "");
    return is_named || (has_test_folder(path + shared) && !has_test_folder(subject + shared));
}
