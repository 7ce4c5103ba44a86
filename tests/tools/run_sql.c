/* run_sql RUN SQL   changes the tables of a run, and keeps the checksums of its pages valid */
#include <sqlite3.h>
#include <stdio.h>

#include "store/store.h"

int main(int argc, char **argv)
{
    if (argc != 3) {
        fprintf(stderr, "usage: run_sql RUN SQL\n");
        return 2;
    }

    struct drd_error e = {0};
    struct store *s = store_open(argv[1], STORE_WRITE, &e);
    const bool is_done = s && sqlite3_exec(store_database(s), argv[2], NULL, NULL, NULL) == SQLITE_OK;
    if (!is_done)
        fprintf(stderr, "run_sql: %s\n", s ? sqlite3_errmsg(store_database(s)) : e.message);
    store_close(s);
    return !is_done;
}
