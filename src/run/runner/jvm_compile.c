/* DRD's Java classes are compiled against the project's own version of its test framework. The store keeps them. */
#include "runner/jvm.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "store/built.h"
#include "util/alloc.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/textfile.h"

bool jvm_file_write(const struct build *b, const char *name, const char *text, char path[PATH_MAX], struct drd_error *e)
{
    snprintf(path, PATH_MAX, "%.3900s/%.100s", b->scratch, name);
    return (textfile_write(path, text) && !chmod(path, 0700)) ||
           error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);
}

/* ---- javac ---- */

static bool javac_is_in(const char *directory, size_t length, const char *rest, char javac[PATH_MAX])
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.*s/%s", (int)length, directory, rest);
    return length && !access(path, X_OK) && realpath(path, javac);
}

/* JDK 8 has another java in jre/bin. */
static bool javac_find_beside(const char *java, char javac[PATH_MAX])
{
    const size_t length = (size_t)(text_base_name(java) - java);
    return javac_is_in(java, length, "javac", javac) ||
           (text_ends(java, "/jre/bin/java") && javac_is_in(java, length, "../../bin/javac", javac));
}

/* The command may set the variable: env JAVA_HOME=/opt/jdk mvn test */
static const char *variable_of(const struct build *b, const char *name)
{
    const char *value = words_value(b->launcher.word, name);
    value = value ? value : getenv(name);
    return value ? value : "";
}

static bool javac_find_usual(const struct build *b, char javac[PATH_MAX])
{
    const char *home = variable_of(b, "JAVA_HOME");
    if (javac_is_in(home, strlen(home), "bin/javac", javac))
        return true;
    for (const char *at = variable_of(b, "PATH"); *at; at += strspn(at, ":")) {
        const size_t length = strcspn(at, ":");
        if (javac_is_in(at, length, "javac", javac))
            return true;
        at += length;
    }
    return false;
}

/* ---- classes ---- */

static uint64_t text_mix(uint64_t digest, const char *text)
{
    return XXH3_64bits_withSeed(text, strlen(text), digest);
}

/* Modules with the same version of the framework share the classes. */
static uint64_t digest_of(char *const *command, const struct words *libraries, const struct jvm_source *sources)
{
    struct stat st;
    uint64_t digest = stat(*command, &st) ? 0 : (uint64_t)st.st_mtime;
    for (; *command; command++)
        digest = text_mix(digest, *command);
    for (; sources->name; sources++)
        digest = text_mix(digest, sources->text);
    for (size_t i = 0; i < libraries->count; i++) {
        const char *name = text_base_name(libraries->word[i]);
        if (text_starts(name, "junit") || text_starts(name, "testng"))
            digest = text_mix(digest, name);
    }
    return digest;
}

/* `command` is javac with its options. The classes end up beside their sources, whatever their package is. */
static bool classes_make(const struct build *b, struct words *command, const struct jvm_source *sources,
                         const char *directory, struct drd_error *e)
{
    bool is_made = !mkdir(directory, 0700);
    for (; is_made && sources->name; sources++) {
        words_take(command, xasprintf("%s/%s", directory, sources->name));
        is_made = textfile_write(command->word[command->count - 1], sources->text);
    }
    if (!is_made)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot write to %s", directory);

    struct native_result r;
    if (!build_step(b, command->word, &r, e))
        return false;
    native_result_fini(&r);
    return true;
}

static bool classes_keep(const struct build *b, struct words *command, const struct words *libraries,
                         const struct jvm_source *sources, char out[PATH_MAX], struct drd_error *e)
{
    char built[PATH_MAX];
    if (!built_directory(built, e))
        return false;
    snprintf(out, PATH_MAX, "%.4000s/%016" PRIx64, built, digest_of(command->word, libraries, sources));
    if (!utimensat(AT_FDCWD, out, NULL, 0)) /* drd gc spares what was used lately. */
        return true;

    /* Another DRD may make the same classes at the same time. */
    char *part = xasprintf("%s.part-%d", out, (int)getpid());
    words_add(command, "-cp");
    words_take(command, libraries->count ? words_join(libraries->word, ":") : xstrdup(part));
    const bool is_kept =
        classes_make(b, command, sources, part, e) &&
        (!rename(part, out) || !access(out, X_OK) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", out));
    temporary_tree_remove(part);
    free(part);
    return is_kept;
}

bool jvm_compile(const struct build *b, const char *java, const struct words *libraries,
                 const struct jvm_source *sources, char out[PATH_MAX], struct drd_error *e)
{
    char javac[PATH_MAX];
    const bool is_beside = java && javac_find_beside(java, javac);
    if (!is_beside && !javac_find_usual(b, javac))
        return error_set(e, DRD_EXIT_CANNOT,
                         "cannot list the tests of %s, because neither JAVA_HOME nor PATH has javac; install a JDK",
                         b->runner->name);

    struct words command = {0};
    words_add_all(&command,
                  (char *[]){javac, "-J-XX:TieredStopAtLevel=1", "-proc:none", "-implicit:none", "-nowarn", NULL});
    if (!is_beside) /* The JVM may be older than this compiler. */
        words_add_all(&command, (char *[]){"-source", "8", "-target", "8", NULL});
    const bool is_kept = classes_keep(b, &command, libraries, sources, out, e);
    words_fini(&command);
    return is_kept;
}
