/* Files as the state that tests leave behind. The subject then also fails in a process of its own, after theirs. */
#include "order/state.h"

#include <stdlib.h>
#include <string.h>

#include "util/text.h"

static bool is_of_runner(const char *path)
{
    return strstr(path, "/__pycache__") || strstr(path, "/.pytest_cache");
}

static void others_run(struct inquiry *q)
{
    inquiry_attempt(
        q, &(struct attempt){.others = q->failing, .lacks_subject = q->failing.count > 0, .is_experiment = true});
}

static enum answer subject_run(struct inquiry *q)
{
    return inquiry_attempt(q, &(struct attempt){.keeps_files = true, .is_experiment = true});
}

struct files {
    struct inquiry *inquiry;
    struct words path;
};

static enum answer files_undo(void *context, const struct change *undone, size_t count)
{
    const struct files *f = context;
    others_run(f->inquiry);
    for (size_t i = 0; i < count; i++)
        sandbox_undo(&f->inquiry->sandbox, f->path.word[undone[i].id]);
    return subject_run(f->inquiry);
}

static void file_add(const struct files *f, size_t index, struct changes *all)
{
    const char *directory = f->inquiry->test->directory;
    char *path = sandbox_path_shown(&f->inquiry->sandbox, f->path.word[index]);
    if (!is_of_runner(path))
        changes_add(all, STATE_FILE, text_below(path, directory) ?: path, NULL, NULL)->id = index;
    free(path);
}

bool state_find_in_files(struct inquiry *q)
{
    struct files f = {.inquiry = q};
    struct changes all = {0};
    const unsigned rounds = q->plan.rounds;
    q->plan.rounds = 0;
    others_run(q);
    sandbox_changes_list(&q->sandbox, &f.path);
    for (size_t i = 0; i < f.path.count; i++)
        file_add(&f, i, &all);
    const bool is_proved =
        all.count && subject_run(q) == ANSWER_FAILED && state_prove_by_undoing(q, &all, files_undo, &f);
    q->plan.rounds = rounds;
    changes_fini(&all);
    words_fini(&f.path);
    return is_proved;
}
