#include "util/io_error.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "util/basis.h"
#include "util/temporary.h"
#include "util/text.h"

enum { NO_ERROR, BEING_WRITTEN, PENDING };

static atomic_int state;
static char message[400];

void io_error_note(const char *verb, const char *path)
{
    const int number = errno;
    int expected = NO_ERROR;
    basis_lack();
    if (!atomic_compare_exchange_strong(&state, &expected, BEING_WRITTEN))
        return;

    const bool is_descriptor_limit = number == EMFILE || number == ENFILE;
    const char *advice = text_starts(path, temporary_directory()) ? "set TMPDIR to a writable directory with free space"
                                                                  : "check that file system";
    snprintf(message, sizeof message, "cannot %s %.250s: %s; %s", verb, path, strerror(number),
             is_descriptor_limit ? "raise the limit of open files" : advice);
    state = PENDING;
    errno = number;
}

bool io_error_is_pending(void)
{
    return state == PENDING;
}

bool io_error_check(struct drd_error *e)
{
    if (!io_error_is_pending())
        return true;
    error_set(e, DRD_EXIT_CANNOT, "%s", message);
    state = NO_ERROR;
    return false;
}
