#include "store/fruitless.h"

#include <stdio.h>
#include <string.h>

#include "store/refs.h"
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
    FILE *in = note_find(note, latest) ? fopen(note, "re") : NULL;
    const bool is_older = in && fgets(noted, sizeof noted, in) && !strcmp(noted, text_base_name(latest));
    if (in)
        fclose(in);
    return !is_older || error_set(e, DRD_EXIT_NOTHING,
                                  "the last search found no failure, so there is nothing to explain; for the latest "
                                  "run before it, use drd explain @");
}
