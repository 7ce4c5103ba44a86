/* Releases before program/owner.c took a frame for a library's if its path had one of these parts. Lists of known
 * failures hold fingerprints with the frames that were chosen so. This rule only makes aliases, and never changes. */
#include "failure/frames.h"

#include <string.h>

#include "util/text.h"

static bool has_part(const char *text, const char *parts, bool is_start)
{
    for (const char *part = parts; *part; part += strcspn(part, ",") + 1) {
        const size_t length = strcspn(part, ",");
        if (is_start ? !strncmp(text, part, length) : memmem(text, strlen(text), part, length) != NULL)
            return true;
    }
    return false;
}

/* The file is in the folder of the function's package, at the start of the path or below "src". */
static bool was_go_standard(const char *file, const char *function)
{
    static const char packages[] =
        " archive bufio bytes cmp compress container context crypto database debug embed encoding errors expvar flag "
        "fmt go hash html image index internal io iter log maps math mime net os path plugin reflect regexp runtime "
        "slices sort strconv strings sync syscall testing text time unicode unique weak ";
    const char *dot = strchr(text_base_name(function), '.');
    const size_t package = dot ? (size_t)(dot - function) : 0;
    const size_t folder = (size_t)(text_base_name(file) - file);
    if (!package || folder <= package)
        return false;

    char first[32];
    const size_t before = folder - 1 - package;
    const size_t word = strcspn(function, "/");
    snprintf(first, sizeof first, " %.*s ", (int)(word < package ? word : package), function);
    const bool is_there =
        !before || (before >= strlen("/src/") && text_starts(file + before - strlen("/src/"), "/src/"));
    return is_there && !memcmp(file + before, function, package) && strstr(packages, first);
}

bool frame_was_library(const char *file, const char *function)
{
    static const char files[] =
        "/usr/lib/,/usr/include/,/usr/share/,/usr/local/go/,/usr/local/lib/,/go-1.,/pkg/mod/,/src/testing/,"
        "/src/runtime/,_testmain.go,testing.go,runtime/panic.go,site-packages/,dist-packages/,/lib/python,<frozen ,"
        "node:,node_modules/,/rustc/,.cargo/registry,library/std/,library/core/,/sysdeps/,../csu/,libsanitizer/,"
        "compiler-rt/,/gems/,eunit_,test_server.erl,(ex_unit,(elixir ,(stdlib ,(kernel ,(logger ,(mix ,"
        "vg_replace_malloc.c,vgpreload,/asan_,/tsan_,sanitizer_common,<built-in,/bits/,./nptl/,./stdlib/,./assert/,";
    static const char functions[] =
        "java.,javax.,jdk.,sun.,junit.,org.testng.,org.hamcrest.,org.assertj.,org.apache.maven.,org.gradle.,"
        "org.opentest4j.,com.google.common.truth,org.mockito.,scala.,org.scalatest.,kotlin.,worker.org.gradle,"
        "com.intellij.,";
    const char *slash = strchr(function, '/');
    const char *class = slash && slash[1] ? slash + 1 : function;
    return has_part(file, files, false) || was_go_standard(file, function) || has_part(class, functions, true) ||
           strstr(class, "org.junit.");
}
