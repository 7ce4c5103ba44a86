/* Fuzz target: a server's configuration file, and the lines of its log. */
#include <stdlib.h>
#include <string.h>

#include "autopsy/check.h"
#include "log/series.h"
#include "autopsy/server_log.h"
#include "log/entry.h"
#include "log/last_lines.h"
#include "log/quote.h"
#include "log/time.h"
#include "incident/setting_pairs.h"
#include "log/digest.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_pair(void *context, const struct setting_pair *pair)
{
    (void)context;
    if (!pair->key_length || strnlen(pair->key, pair->key_length) != pair->key_length ||
        strnlen(pair->value, pair->value_length) != pair->value_length)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup(size ? (const char *)data : "", size);
    if (!text)
        abort();
    setting_pairs_each(text, check_pair, NULL);

    struct finding finding;
    if (*say_printed_entry(NULL, &(struct disk){.exit.errors = text}, &finding)) /* The disk has no entries. */
        abort();

    struct log_series series = {0};
    struct complaints all = {0};
    struct server_log log = {0};
    struct log_entry entry = {0};
    struct last_lines last = {0};
    for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
        struct problem problem;
        server_log_see(&log, line);
        problem_read(line, &problem);
        log_series_see(&series, line, &problem);
        last_lines_add(&last, line, &problem, (struct complaint_place){0});
        log_entry_feed(&entry, &all, line, &problem, (struct log_entry_origin){.at.time = log_time_read(line)});
    }
    log_entry_end(&entry, &all);
    for (size_t i = 0; i < last.count; i++) {
        char quote[80];
        last_line_quote(&last.line[i], quote, sizeof quote);
    }
    last_lines_fini(&last);

    complaints_add_source(&all, (struct complaint_source){.node = "n1"});
    const struct log_digest digest = log_digest_make(&all, NULL, 0, LOG_DIGEST_END);
    for (size_t i = 0; i < digest.count; i++) {
        char quote[COMPLAINT_TEXT];
        log_quote(digest.row[i].line->raw, quote, sizeof quote);
        log_quote_shorten(quote, 40);
        if (strlen(quote) > 40 || !digest.row[i].count)
            abort();
    }
    free(digest.row);
    complaints_fini(&all);
    free(text);
    return 0;
}
