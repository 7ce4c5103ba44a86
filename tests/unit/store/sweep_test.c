/* No writer can put a secret into a run file, even one that knows nothing of masking. */
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/check.h"
#include "store/mask.h"
#include "util/secret.h"

#define TOKEN "made-up-token-0042"

static bool file_has(const char *path, const char *text)
{
    static char content[1 << 20];
    FILE *in = fopen(path, "re");
    assert_non_null(in);
    const size_t size = fread(content, 1, sizeof content, in);
    assert_true(feof(in));
    fclose(in);
    return memmem(content, size, text, strlen(text)) != NULL;
}

/* Returns whether the token is in the file after a second writer has added a fact and a table. */
static bool new_writer_leaks(bool is_masked)
{
    char path[] = "/tmp/drd-sweep-XXXXXX";
    close(mkstemp(path));
    struct store *s = store_create(path, NULL);
    assert_non_null(s);
    if (is_masked)
        assert_true(mask_begin(s, &(struct mask_sources){.environment = (char *[]){NULL}}, NULL));
    store_close(s);

    secrets_note((char *[]){"env", "API_TOKEN=" TOKEN, "true", NULL});
    s = store_open(path, STORE_WRITE, NULL);
    assert_true(store_fact_set(s, "new_fact", "before " TOKEN " after", NULL));
    static const char table[] = "CREATE TABLE new_table(name TEXT PRIMARY KEY, anything);"
                                "INSERT INTO new_table VALUES('" TOKEN "', hex(zeroblob(9000)) || '" TOKEN "')";
    assert_int_equal(sqlite3_exec(store_database(s), table, NULL, NULL, NULL), SQLITE_OK);
    store_close(s);

    const bool has_token = file_has(path, TOKEN);
    assert_int_equal(file_has(path, "before " SECRET_PREFIX), is_masked);
    unlink(path);
    return has_token;
}

static void masks_new_facts_and_tables(void **state)
{
    (void)state;
    assert_false(new_writer_leaks(true));
}

static void keeps_the_values_of_an_unmasked_run(void **state)
{
    (void)state;
    assert_true(new_writer_leaks(false));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(masks_new_facts_and_tables),
        cmocka_unit_test(keeps_the_values_of_an_unmasked_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
