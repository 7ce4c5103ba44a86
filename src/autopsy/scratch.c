#include "autopsy/scratch.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "util/alloc.h"

/* /tmp is often in memory. */
static FILE *file_create(void)
{
    const char *directory = getenv("TMPDIR");
    if (!directory || !*directory)
        directory = access("/var/tmp", W_OK) ? "/tmp" : "/var/tmp";

    char *path = xasprintf("%s/drd-autopsy.XXXXXX", directory);
    const int fd = mkstemp(path);
    if (fd >= 0)
        unlink(path);
    free(path);
    return fd < 0 ? NULL : fdopen(fd, "w+");
}

static bool fail(struct scratch *s)
{
    s->error = errno ? errno : EIO;
    return false;
}

void scratch_add(struct scratch *s, const void *item)
{
    if (s->error)
        return;
    if (!s->file)
        s->file = file_create();
    if (s->file && fwrite(item, s->item_size, 1, s->file) == 1)
        s->next = ++s->count;
    else
        fail(s);
}

bool scratch_get(struct scratch *s, uint64_t position, void *item)
{
    if (s->error || position >= s->count)
        return false;
    if (position != s->next && fseeko(s->file, (off_t)(position * s->item_size), SEEK_SET))
        return fail(s);
    s->next = position + 1;
    return fread(item, s->item_size, 1, s->file) == 1 || fail(s);
}

void scratch_fini(struct scratch *s)
{
    if (s->file)
        fclose(s->file);
}
