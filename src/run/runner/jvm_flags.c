#include "runner/jvm_flags.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/installed.h"
#include "util/text.h"

/* A JVM ends the path of an agent at the first "=". */
static bool agent_find(const char *name, char path[PATH_MAX])
{
    return installed_find(name, path) && !strchr(path, '=');
}

static void agents_add(struct words *flags)
{
    char path[PATH_MAX];
    const char *inherited = getenv("JAVA_TOOL_OPTIONS");
    if (!agent_find(INSTALLED_JVM_AGENT, path))
        return;
    if (!inherited ||
        !strstr(inherited, INSTALLED_JVM_AGENT)) /* --jvm puts it there. A second agent would repeat every mark. */
        words_take(flags, xasprintf("-agentpath:%s=", path));
    if (agent_find(INSTALLED_LINES_AGENT, path))
        words_take(flags, xasprintf("-javaagent:%s", path));
}

void jvm_own_flags(struct words *flags)
{
    static const char *const cheap[] = {
        "-XX:+IgnoreUnrecognizedVMOptions", /* Not every JDK has all of these. */
        "-XX:TieredStopAtLevel=1",
        "-XX:-BackgroundCompilation", /* In the simulator, the compiler would run only when a thread waits. */
        "-XX:CICompilerCount=1",
        "-XX:-UseDynamicNumberOfCompilerThreads", /* It asks for the free memory after each method. */
        "-XX:-UsePerfData",                  /* Its counters read the clock, and a thread samples them every 50 ms. */
        "-Djdk.attach.allowAttachSelf=true", /* Otherwise Mockito starts a second JVM. */
    };
    agents_add(flags);
    for (size_t i = 0; i < sizeof cheap / sizeof *cheap; i++)
        words_add(flags, cheap[i]);
}

/* "-XX:+Name", "-XX:Name=1" and "-Dname=1" give the name. A JVM accepts only one collector, so they share a name. */
static char *setting_of(const char *option)
{
    if (text_starts(option, "-XX:+Use") && text_ends(option, "GC"))
        return xstrdup("GC");
    if (text_starts(option, "-XX:"))
        option += strlen("-XX:") + strspn(option + strlen("-XX:"), "+-");
    else if (text_starts(option, "-Xshare:"))
        return xstrdup("-Xshare");
    return xstrndup(option, strcspn(option, "="));
}

bool jvm_flag_is_overruled(const char *flag, char *const *options)
{
    bool is_overruled = false;
    char *own = setting_of(flag);
    for (; options && *options && !is_overruled; options++) {
        char *theirs = setting_of(*options);
        const bool may_need_two_compilers = !strcmp(own, "CICompilerCount") && !strcmp(theirs, "TieredStopAtLevel");
        is_overruled = !strcmp(own, theirs) || may_need_two_compilers;
        free(theirs);
    }
    free(own);
    return is_overruled;
}
