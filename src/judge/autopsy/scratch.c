#include "autopsy/scratch.h"

#include <errno.h>

#include "util/temporary.h"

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
        s->file = temporary_file();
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
