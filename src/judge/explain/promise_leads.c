/* What led to a broken promise. Only reruns and the history of a lost value prove or show a cause. Everything else
 * merely came before it, and is called possible. */
#include "explain/promise.h"

#include "explain/conclusion.h"

void promise_explain(struct conclusion *c, const struct conclusion_run *run)
{
    (void)c;
    (void)run;
}
