/* A shell prints a notice when a signal ends its child. If the test sent that signal, the notice is not the failure. */
#include "failure/internal.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

/* "test.sh: line 5: 4711 Killed  ./server", "4711 Killed ./server", "Terminated" */
int kill_notice_signal(const char *line)
{
    static const char *const patterns[] = {"{%W}", "~%N {%W} %A", "%A: line %N: %N {%W} %A"};
    static const struct {
        const char *word;
        int signal;
    } known[] = {{"Killed", SIGKILL}, {"Terminated", SIGTERM}, {"Hangup", SIGHUP}};

    for (size_t k = 0; k < sizeof known / sizeof *known; k++) {
        const char *word = strstr(line, known[k].word);
        for (size_t i = 0; word && i < sizeof patterns / sizeof *patterns; i++) {
            struct match m;
            if (match_line(patterns[i], line, &m) && m.message.at == word && m.message.length == strlen(known[k].word))
                return known[k].signal;
        }
    }
    return 0;
}

bool kill_notice_is_harmless(const struct failure *f, const struct endings *n, int signal)
{
    if (f->command.end == FAILURE_END_EXIT && f->command.status == SIGNALLED + signal)
        return false; /* The script passed this status on. */

    bool has_ended_any = false;
    for (size_t i = 0; i < n->count; i++) {
        const int status = n->status[i];
        if (status == -1 || !WIFSIGNALED(status) || WTERMSIG(status) != signal)
            continue;
        if (!(n->sent[i] >> (signal - 1) & 1))
            return false;
        has_ended_any = true;
    }
    return has_ended_any;
}
