/* Go's runtime answers a fatal signal with the signal's name, all goroutines and the registers, and exits with status 2
 * (runtime/signal_unix.go). */
#include "failure/go_signal.h"

#include <string.h>

#include "failure/internal.h"
#include "log/words.h"
#include "util/text.h"

#define WEIGHT_FAULT 86 /* as "fatal error:" */
#define WEIGHT_SENT 8   /* A test asks for a dump after its own message. */

/* The goroutines were anywhere when another process sent the signal, so their frames are not the failure's. */
static void sent_see(struct said *w, struct voice *v)
{
    static const char sent[] = "(the signal was sent with kill)";
    found_join(v, " ", sent, strlen(sent));
    struct said_failure *f = v->open;
    v->open = NULL;
    f->weight = *f->item.test ? 0 : WEIGHT_SENT;
    w->last_words_end = true;
}

bool go_signal_read(struct said *w, struct voice *v, const char *line)
{
    struct match m = {.message = {line, strlen(line)}};
    if (w->choice.is_old)
        return false;
    if (log_begins_go_dump(line)) {
        w->choice.demoted = WEIGHT_MOST;
        v->near.line = 0;
        found_begin(w, v, FAILURE_ABORT, WEIGHT_FAULT, &m);
        return true;
    }

    const bool follows_heading = v->open && v->told == 1 && log_begins_go_dump(v->open->item.message);
    if (!follows_heading || !text_starts(line, "PC="))
        return false;
    if (strstr(line, " sigcode=0"))
        sent_see(w, v);
    return true;
}
