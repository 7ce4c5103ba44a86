#include "lib/judged.h"

#include "lib/check.h"

void judged_open(struct judged *j, const char *path, enum store_mode mode)
{
    struct drd_error e = {0};
    *j = (struct judged){.store = store_open(path, mode, &e)};
    assert_non_null(j->store);
    assert_true(store_processes(j->store, &j->process, &j->processes, &e));
    const struct run run = {.store = j->store, .process = j->process, .processes = j->processes};
    assert_true(conclusion_read(&j->conclusion, &run,
                                &(struct conclusion_request){FOR_ACCOUNT, .omits_passing_run = true}, &e));
}

void judged_close(struct judged *j)
{
    conclusion_fini(&j->conclusion);
    store_close(j->store);
}
