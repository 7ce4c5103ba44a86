/* forgetful TERM READ WRITTEN: a node that hears of a term, with the files from which it loads and to which it saves.
 */
#include <stdio.h>
#include <stdlib.h>

#include "drd/drd.h"

static uint64_t term;

static void save(const char *path, uint64_t number)
{
    FILE *out = fopen(path, "w");
    if (!out)
        return;
    fwrite(&number, sizeof number, 1, out);
    fclose(out);
}

int main(int argc, char **argv)
{
    if (argc != 4)
        return 2;
    FILE *in = fopen(argv[2], "r");
    if (in) {
        if (fread(&term, sizeof term, 1, in) != 1)
            term = 0;
        fclose(in);
    }
    const uint64_t heard = strtoull(argv[1], NULL, 10);
    if (heard > term)
        term = heard;
    drd_term(term);
    drd_vote(term, 2);
    save("data/format", 7); /* the same bytes as term 7, by chance */
    save(argv[3], term);
    return getchar() != EOF; /* A peer keeps the cluster alive. */
}
