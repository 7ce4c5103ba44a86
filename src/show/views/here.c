#include "views/here.h"

#include <string.h>
#include <unistd.h>

#include "account/account.h"
#include "conclude/reproduce.h"
#include "record/launch.h"
#include "replay/replay.h"
#include "runner/typed.h"
#include "simulate/follow.h"
#include "store/machine.h"
#include "store/redact.h"
#include "util/installed.h"
#include "util/map.h"

bool here_has_directory(struct store *s)
{
    char directory[PATH_MAX];
    return !store_fact(s, "directory", directory, sizeof directory) || !access(directory, X_OK);
}

/* If a test runner has built the recorded program, drd verify starts that runner. */
bool here_has_command(struct store *s)
{
    struct drd_error ignored = {0};
    struct typed_command typed;
    char program[PATH_MAX] = "", path[PATH_MAX];
    store_fact(s, "command", program, sizeof program);
    program[strcspn(program, " ")] = '\0';
    const bool is_found = launch_find_program(typed_read(&typed, s) ? typed.command.word[0] : program, path, &ignored);
    typed_fini(&typed);
    return is_found;
}

bool here_examine(struct explanation *x, struct store *s, struct drd_error *obstacle)
{
    const bool has_subject = claims_cause(&x->verdict->claims) || x->account->failed || x->verdict->cause.rule_break;
    const bool replays = has_subject && reproduce_is_possible(x->verdict, s, obstacle);
    x->lacks_directory = replays && !here_has_directory(s);
    x->lacks_command = x->lacks_directory && !here_has_command(s);
    x->obstacle = obstacle->message;
    x->never_here = !installed_drives(NULL) || !machine_runs(s, NULL);
    return replays;
}

bool here_replays_all(const struct run_view *v)
{
    struct map checked = {0}; /* a set of programs */
    bool replays = store_has(v->store, STORE_STREAMS);
    for (const struct store_process *p = v->process; replays && p < v->process + v->count; p++) {
        const uint64_t program = map_text_key(p->exe);
        if (!p->number || map_get(&checked, program))
            continue;
        map_put(&checked, program, &checked);
        replays = replay_is_possible(v->run, p->number, &(struct drd_error){0});
    }
    map_fini(&checked);
    return replays;
}

bool here_resumes(const struct run_view *v)
{
    const bool is_simulated = store_fact(v->store, "seed", NULL, 0);
    return here_has_directory(v->store) && (is_simulated || follow_is_whole(v->run, NULL));
}
