#include "store/source_digests.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>

#include "util/map.h"
#include "util/modified.h"
#include "util/text.h"
#include "util/textfile.h"

#define BUILT '='
#define UNBUILT '?'

/* "/a/b/../c.h" becomes "/a/c.h", and "../c.h" becomes "c.h". */
static const char *name_normalize(const char *name, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "/%s", name);
    text_path_normalize(out);
    return out + (*name != '/');
}

void source_digest_write(FILE *out, const char *name, const char *path, bool is_built)
{
    char normal[PATH_MAX];
    char *text = strchr(name, '\n') ? NULL : textfile_read(path, DRD_EXIT_CANNOT, NULL);
    if (text)
        fprintf(out, "%016" PRIx64 "%c%s\n", map_text_key(text), is_built ? BUILT : UNBUILT,
                name_normalize(name, normal));
    free(text);
}

enum digest_match source_digest_match(struct store *s, const char *name, const char *text)
{
    char normal[PATH_MAX];
    char *all = store_fact_text(s, SOURCE_DIGESTS_FACT);
    const uint64_t digest = map_text_key(text);
    enum digest_match best = DIGEST_NONE;
    name = name_normalize(name, normal);
    for (char *rest = all, *line; (line = strsep(&rest, "\n"));) {
        char *mark;
        const bool is_same = strtoull(line, &mark, 16) == digest;
        if (!*mark || !(text_ends_path(name, mark + 1) || text_ends_path(mark + 1, name)))
            continue;
        enum digest_match match = DIGEST_DIFFERS;
        if (is_same)
            match = *mark == BUILT ? DIGEST_SAME : DIGEST_UNBUILT;
        best = match > best ? match : best;
    }
    free(all);
    return best;
}

void source_digests_visit(struct store *s, void (*visit)(void *context, const char *name), void *context)
{
    char *all = store_fact_text(s, SOURCE_DIGESTS_FACT);
    for (char *rest = all, *line; (line = strsep(&rest, "\n"));) {
        const char *mark = line + strspn(line, "0123456789abcdef");
        if (*mark)
            visit(context, mark + 1);
    }
    free(all);
}

bool source_predates_run(struct store *s, const char *path, bool counts_status)
{
    struct stat status;
    const int64_t started = store_fact_time(s, "started");
    return !stat(path, &status) && !modified_after(&status, started) &&
           (!counts_status || time_ms(status.st_ctim) <= started);
}
