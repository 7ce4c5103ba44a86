/* What a confined process can and cannot do. All its targets are files and processes of this test. */
#include "replay/confine.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/check.h"
#include "replay/recorded_file.h"
#include "replay/stage.h"

static char scratch[] = "/tmp/confine_test.XXXXXX";

#define EXPECT(condition)                                                                                              \
    if (!(condition))                                                                                                  \
    return __LINE__

static int allowed_actions(void)
{
    EXPECT(open("library", O_RDONLY) >= 0);
    EXPECT(open("stage/made", O_RDWR | O_CREAT, 0600) >= 0);
    EXPECT(open("/proc/thread-self/mem", O_RDWR) >= 0);
    EXPECT(!kill(getpid(), 0));
    return 0;
}

static int refused_actions(void)
{
    char parent[64];
    struct rlimit limit;
    snprintf(parent, sizeof parent, "/proc/%d/environ", (int)getppid());
    EXPECT(open("secret", O_RDONLY) < 0 && errno == EACCES);
    EXPECT(open("library", O_WRONLY) < 0 && errno == EACCES);
    EXPECT(open("new", O_WRONLY | O_CREAT, 0600) < 0 && errno == EACCES);
    EXPECT(symlink("../secret", "stage/link") && link("secret", "stage/link"));
    EXPECT(chmod("secret", 0644) && truncate("secret", 0) && unlink("secret"));
    EXPECT(socket(AF_INET, SOCK_DGRAM, 0) < 0 && socket(AF_UNIX, SOCK_STREAM, 0) < 0);
    EXPECT(kill(getppid(), 0) && errno == EPERM);
    EXPECT(prlimit(getppid(), RLIMIT_CORE, NULL, &limit) && !getrlimit(RLIMIT_CORE, &limit));
    EXPECT(open(parent, O_RDONLY) < 0);
    EXPECT(access("/proc/sys/kernel/core_pattern", W_OK));
    EXPECT(setsid() < 0);
    return 0;
}

static int confined_child(void)
{
    const char *readable[] = {"library", "missing"};
    EXPECT(confine_proc());
    EXPECT(confine_self(&(struct confinement){.directory = "stage", .readable = readable, .readables = 2}));
    int line = allowed_actions();
    return line ? line : refused_actions();
}

static void file_make(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    assert_int_equal(fclose(f), 0);
}

static int setup(void **state)
{
    (void)state;
    return !mkdtemp(scratch) || chdir(scratch) || mkdir("stage", 0700);
}

static int teardown(void **state)
{
    (void)state;
    stage_remove(scratch);
    return 0;
}

static void a_replay_reaches_only_its_own_files(void **state)
{
    (void)state;
    if (!confine_is_available())
        skip();
    file_make("library", "\177ELF");
    file_make("secret", "password");

    int status;
    pid_t pid = fork();
    if (!pid)
        _exit(confined_child());
    assert_int_equal(waitpid(pid, &status, 0), pid);
    if (status)
        fail_msg("the check in line %d failed (status %#x)", WEXITSTATUS(status), status);
}

static void a_run_can_name_only_programs(void **state)
{
    (void)state;
    file_make("program", "\177ELF");
    file_make("key", "-----BEGIN");
    assert_true(recorded_file_is_program("program"));
    assert_false(recorded_file_is_program("key"));
    assert_false(recorded_file_is_program("stage"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_replay_reaches_only_its_own_files),
                                       cmocka_unit_test(a_run_can_name_only_programs)};
    return cmocka_run_group_tests(tests, setup, teardown);
}
