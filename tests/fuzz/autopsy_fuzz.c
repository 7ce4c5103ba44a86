/* Fuzz target: drd autopsy on the directories "a" and "b". The input is their files, one after the other:
 * {path, NUL, u32 length, content}. Each input runs as it is, and once more with seeded damage. */
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "answer/answer.h"
#include "autopsy/autopsy.h"
#include "autopsy/report.h"
#include "util/alloc.h"
#include "util/bytes.h"

#define FILES_MAX 32
#define NAME_MOST 200

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void damage(uint8_t *content, size_t length, unsigned *seed)
{
    for (int i = rand_r(seed) % 4; length && i > 0; i--) {
        size_t at = (size_t)rand_r(seed) % length;
        if (rand_r(seed) % 2) /* Headers are at the start of a page. */
            at = (at / 4096 * 4096 + at % 64) % length;
        if (rand_r(seed) % 4)
            content[at] ^= (uint8_t)(1 << rand_r(seed) % 8);
        else
            memset(content + at, rand_r(seed) % 2 ? 0 : 255, length - at < 24 ? length - at : 24);
    }
}

static void file_write(const char *root, const char *name, const uint8_t *data, size_t length, unsigned *seed)
{
    char *path = xasprintf("%s/%s", root, name);
    for (char *slash = path + strlen(root) + 1; (slash = strchr(slash, '/')); *slash++ = '/') {
        *slash = '\0';
        mkdir(path, 0700);
    }

    uint8_t *content = xmalloc(length + 1);
    memcpy(content, data, length);
    if (seed)
        damage(content, length, seed);
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    if (fd >= 0) {
        if (write(fd, content, length) == (ssize_t)length) /* An autopsy waits if a file was just written. */
            futimens(fd, (struct timespec[]){{.tv_sec = 1}, {.tv_sec = 1}});
        close(fd);
    }
    free(content);
    free(path);
}

static void files_write(const char *root, const uint8_t *data, size_t size, unsigned *seed)
{
    for (int i = 0; i < FILES_MAX; i++) {
        const char *name = (const char *)data;
        const size_t name_length = strnlen(name, size);
        if (name_length > NAME_MOST || size - name_length < 5 || strstr(name, ".."))
            return;
        const size_t head = name_length + 5;
        const size_t stated = le32(data + name_length + 1);
        const size_t length = stated < size - head ? stated : size - head;
        file_write(root, name, data + head, length, seed);
        data += head + length;
        size -= head + length;
    }
}

static void examine(const char *root, bool saves)
{
    char a[PATH_MAX], b[PATH_MAX], path[PATH_MAX];
    snprintf(a, sizeof a, "%.200s/a", root);
    snprintf(b, sizeof b, "%.200s/b", root);
    snprintf(path, sizeof path, "%.200s/run.drd", root);
    const struct autopsy_input inputs[] = {{"a", a}, {"b", b}};
    const bool has_a = !access(a, F_OK);
    const bool has_both = has_a && !access(b, F_OK);

    struct drd_error e = {0};
    struct autopsy *autopsy = autopsy_create(inputs + !has_a, 1 + has_both, NULL, &e);
    struct store *run = autopsy && saves ? store_create(path, &e) : NULL;
    if (run) {
        struct autopsy_report *report = autopsy_save(autopsy, run, &e) ? autopsy_report_read(run, &e) : NULL;
        FILE *nowhere = fopen("/dev/null", "w");
        if (!report || !nowhere)
            abort();
        const struct verdict v = {.autopsy = report};
        const struct verdict_style plain = {"", "", "", "", "", "", .width = 0};
        explanation_print(&(struct explanation){&v, .is_short = true}, NULL, false, &plain, nowhere);
        fclose(nowhere);
        autopsy_report_free(report);
    }
    store_close(run);
    autopsy_destroy(autopsy);
}

static int entry_remove(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    (void)st, (void)type, (void)walk;
    return remove(path);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    unsigned seed = (unsigned)size;
    for (int round = 0; round < 2; round++) {
        char root[] = "/tmp/drd-autopsy-fuzz.XXXXXX";
        if (!mkdtemp(root))
            abort();
        files_write(root, data, size, round ? &seed : NULL);
        examine(root, round && rand_r(&seed) % 4 == 0); /* Saving takes most of the time. */
        nftw(root, entry_remove, 16, FTW_DEPTH | FTW_PHYS);
    }
    return 0;
}
