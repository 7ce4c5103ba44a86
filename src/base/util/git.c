/* Source: gitrepository-layout(5). */
#include "util/git.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"
#include "util/textfile.h"

#define HASH_DIGITS_LEAST 7
#define WORDS_MOST 20

/* `name` may be absolute. `out` may be `directory`. */
static bool path_join(const char *directory, const char *name, char out[PATH_MAX])
{
    char path[PATH_MAX];
    const bool fits = snprintf(path, sizeof path, "%s/%s", *name == '/' ? "" : directory, name) < PATH_MAX;
    text_copy(path, out, PATH_MAX);
    return fits;
}

/* Reads the first line of a file that has this ending. `out` may be `name`. */
static bool line_read(const char *directory, const char *name, const char *ending, char out[PATH_MAX])
{
    char path[PATH_MAX];
    struct stat status;
    const bool is_file = path_join(directory, name, path) && !stat(path, &status) && S_ISREG(status.st_mode);
    FILE *in = is_file ? fopen(path, "re") : NULL;
    bool is_found = false;
    while (in && !is_found && fgets(out, PATH_MAX, in)) {
        out[strcspn(out, "\r\n")] = '\0';
        is_found = text_ends(out, ending);
    }
    if (in)
        fclose(in);
    return is_found;
}

/* In a linked worktree and in a submodule, .git is a file that names the directory. */
static bool repository_find(char out[PATH_MAX])
{
    char at[PATH_MAX];
    char line[PATH_MAX];
    if (!getcwd(at, sizeof at))
        return false;
    while (!path_join(at, ".git", out) || access(out, F_OK)) {
        char *slash = strrchr(at, '/');
        if (!slash)
            return false;
        *slash = '\0';
    }
    const bool is_link = line_read(at, ".git", "", line) && text_starts(line, "gitdir: ");
    return !is_link || path_join(at, line + strlen("gitdir: "), out);
}

bool git_head(char *out, size_t size)
{
    char repository[PATH_MAX];
    char line[PATH_MAX];
    char word[PATH_MAX];
    *out = '\0';
    if (!repository_find(repository) || !line_read(repository, "HEAD", "", line))
        return false;

    if (text_starts(line, "ref: ")) {
        if (line_read(repository, "commondir", "", word) && !path_join(repository, word, repository))
            return false;
        text_copy(line + strlen("ref:"), word, sizeof word); /* In packed-refs, a blank precedes the branch too. */
        if (!line_read(repository, word + 1, "", line) && !line_read(repository, "packed-refs", word, line))
            return false;
    }
    const size_t digits = strspn(line, "0123456789abcdef");
    if (digits == 40 || digits == 64)
        snprintf(out, size, "%.*s", (int)digits, line);
    return *out;
}

/* Returns a descriptor of git's output, or -1 if git has failed. */
static int output_open(const char *directory, const char *const *argument)
{
    const char *word[WORDS_MOST] = {"git", "-C", directory};
    for (size_t count = 3; *argument; count++) {
        assert(count + 1 < WORDS_MOST);
        word[count] = *argument++;
    }
    const int fd = memfd_create("git", MFD_CLOEXEC);
    if (fd < 0)
        return -1;

    posix_spawn_file_actions_t actions;
    pid_t pid;
    int status = -1;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, fd, STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    if (!posix_spawnp(&pid, *word, &actions, NULL, (char *const *)(uintptr_t)word, environ))
        TEMP_FAILURE_RETRY(waitpid(pid, &status, 0));
    posix_spawn_file_actions_destroy(&actions);
    if (status)
        close(fd);
    return status ? -1 : fd;
}

char *git_output(const char *directory, const char *const *argument, size_t *size)
{
    const int fd = output_open(directory, argument);
    if (fd < 0)
        return NULL;

    struct stat status;
    char *bytes = fstat(fd, &status) ? NULL : xcalloc((size_t)status.st_size + 1, 1);
    const bool is_read = bytes && file_read_at(fd, bytes, (size_t)status.st_size, 0);
    close(fd);
    if (!is_read) {
        free(bytes);
        return NULL;
    }
    if (size)
        *size = (size_t)status.st_size;
    return bytes;
}

bool git_is_hash(const char *word)
{
    const size_t digits = strspn(word, "0123456789abcdefABCDEF");
    return digits >= HASH_DIGITS_LEAST && digits < GIT_HASH_SIZE && !word[digits];
}

char *git_object_text(const char *directory, const char *type, const char *object)
{
    const int fd = output_open(directory, (const char *[]){"cat-file", type, object, NULL});
    if (fd < 0)
        return NULL;

    char copy[32];
    snprintf(copy, sizeof copy, "/proc/self/fd/%d", fd);
    char *text = textfile_read(copy, DRD_EXIT_CANNOT, NULL);
    close(fd);
    return text;
}

char *git_file_text(const char *commit, const char *path)
{
    const char *name = text_base_name(path);
    char *directory = xasprintf("%.*s.", (int)(name - path), path);
    char *object = xasprintf("%s:./%s", commit, name);
    char *text = git_is_hash(commit) ? git_object_text(directory, "blob", object) : NULL;
    free(object);
    free(directory);
    return text;
}

/* The object names the parents also in a shallow clone, where `git log` does not. */
bool git_merge_parents(const char *commit, char first[GIT_HASH_SIZE], char second[GIT_HASH_SIZE])
{
    char *text = git_is_hash(commit) ? git_object_text(".", "commit", commit) : NULL;
    const bool is_merge = text && sscanf(text, "tree %*s parent %64[0-9a-f] parent %64[0-9a-f]", first, second) == 2;
    free(text);
    return is_merge;
}
