/* set_fact RUN KEY VALUE   changes what a run says about itself, as if another version of DRD had written it */
#include <stdio.h>

#include "store/store.h"

int main(int argc, char **argv)
{
    struct drd_error e = {0};
    if (argc != 4) {
        fprintf(stderr, "usage: set_fact RUN KEY VALUE\n");
        return 2;
    }
    struct store *s = store_open(argv[1], STORE_WRITE, &e);
    const bool is_set = s && store_fact_set(s, argv[2], argv[3], &e);
    if (!is_set)
        fprintf(stderr, "set_fact: %s\n", e.message);
    store_close(s);
    return !is_set;
}
