#include "lib/judged.h"

#include "lib/check.h"

void judged_open(struct judged *j, const char *path, enum store_mode mode)
{
    struct drd_error e = {0};
    struct store *s = store_open(path, mode, &e);
    assert_non_null(s);
    *j = (struct judged){.run = run_of(s, &e)};
    assert_non_null(j->run);
    assert_true(conclusion_read(&j->conclusion, j->run,
                                &(struct conclusion_request){FOR_ACCOUNT, .omits_passing_run = true}, &e));
}

void judged_close(struct judged *j)
{
    conclusion_fini(&j->conclusion);
    run_close(&j->run);
}
