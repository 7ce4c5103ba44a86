#include "store/fruitless.h"

#include <stdio.h>
#include <string.h>

#include "store/refs.h"
#include "util/file.h"
#include "util/text.h"
#include "util/textfile.h"

/* The note is the file name of the run that was the latest. False: the store has no run. */
static bool note_find(char note[PATH_MAX], char latest[PATH_MAX])
{
    char store[PATH_MAX];
    if (refs_directory(store, NULL) < 1 || !refs_resolve("@", latest, NULL))
        return false;
    snprintf(note, PATH_MAX, "%.4000s/no-failure-since", store);
    return true;
}

void fruitless_note(void)
{
    char note[PATH_MAX];
    char latest[PATH_MAX];
    if (note_find(note, latest))
        textfile_write(note, text_base_name(latest));
}

bool fruitless_check(struct drd_error *e)
{
    char note[PATH_MAX];
    char latest[PATH_MAX];
    char noted[NAME_MAX + 1];
    const bool is_older =
        note_find(note, latest) && file_head_read(note, noted, sizeof noted) && !strcmp(noted, text_base_name(latest));
    return !is_older || error_set(e, DRD_EXIT_NOTHING,
                                  "the last search found no failure, so there is nothing to explain; for the latest "
                                  "run before it, use drd explain @");
}
