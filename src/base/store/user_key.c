#include "store/user_key.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

#include "store/file_cache.h"
#include "util/sha256.h"

#define KEY_FILE "key"
#define KEY_SIZE 32

/* Recorders start at the same time, so the key appears whole, and the first key stays. */
static void key_create(int directory)
{
    char draft[32];
    uint8_t key[KEY_SIZE];
    snprintf(draft, sizeof draft, KEY_FILE ".%d", (int)getpid());
    const int fd = openat(directory, draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return;

    if (getrandom(key, sizeof key, 0) == KEY_SIZE && write(fd, key, sizeof key) == KEY_SIZE)
        (void)!linkat(directory, draft, directory, KEY_FILE, 0);
    close(fd);
    unlinkat(directory, draft, 0);
}

static bool key_read(uint8_t key[KEY_SIZE], bool may_create)
{
    const int directory = file_cache_directory("", may_create);
    if (directory < 0)
        return false;
    if (may_create && faccessat(directory, KEY_FILE, F_OK, 0))
        key_create(directory);

    const int fd = openat(directory, KEY_FILE, O_RDONLY | O_CLOEXEC);
    const bool is_read = fd >= 0 && read(fd, key, KEY_SIZE) == KEY_SIZE;
    if (fd >= 0)
        close(fd);
    close(directory);
    return is_read;
}

bool user_key_digest(const void *data, size_t length, bool may_create, char out[USER_DIGEST])
{
    uint8_t key[KEY_SIZE];
    if (!key_read(key, may_create))
        return false;

    struct sha256_ctx hash;
    uint8_t digest[SHA256_SIZE];
    char text[SHA256_TEXT];
    sha256_init(&hash);
    sha256_update(&hash, sizeof key, key);
    sha256_update(&hash, length, data);
    sha256_digest(&hash, SHA256_SIZE, digest);
    sha256_text(digest, text);
    snprintf(out, USER_DIGEST, "%.*s", USER_DIGEST - 1, text);
    return true;
}
