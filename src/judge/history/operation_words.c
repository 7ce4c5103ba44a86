#include "history/operation_words.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define KEY_COLUMNS 30
#define VALUE_COLUMNS 36
#define TEXT_COLUMNS 70

const char *operation_kind_name(enum operation_kind kind)
{
    static const char *const names[] = {"other", "get", "put", "append", "delete"};
    return names[kind];
}

const char *operation_outcome_name(enum operation_outcome outcome)
{
    static const char *const names[] = {"done", "refused", "unanswered", "unsent"};
    return names[outcome];
}

static char *quoted(const char *text, size_t columns, bool needs_quotes)
{
    char *visible = text_visible(text, strlen(text), columns);
    char *words = xasprintf(needs_quotes ? "\"%s\"" : "%s", visible);
    free(visible);
    return words;
}

char *operation_key_words(const struct operation *op)
{
    const bool is_word = isalpha((unsigned char)*op->key) && !strchr(op->key, ' ');
    return quoted(op->key, KEY_COLUMNS, *op->key && !is_word);
}

static char *value_words(const struct operation *op)
{
    return quoted(op->value, VALUE_COLUMNS, !op->is_number);
}

static void request_write(const struct operation *op, FILE *out)
{
    char *key = operation_key_words(op);
    char *value = value_words(op);
    char *request = quoted(op->request, TEXT_COLUMNS, false);
    if (op->kind == OPERATION_GET)
        fprintf(out, "gets %s", *key ? key : "the value");
    else if (op->kind == OPERATION_PUT)
        fprintf(out, "writes %s%s%s", value, *key ? " to " : "", key);
    else if (op->kind == OPERATION_APPEND)
        fprintf(out, "appends %s%s%s", value, *key ? " to " : "", key);
    else if (op->kind == OPERATION_DELETE)
        fprintf(out, "deletes %s", *key ? key : "the value");
    else
        fprintf(out, "asks %s", request);
    if (*op->node)
        fprintf(out, " %s %s", op->kind == OPERATION_GET ? "from" : "on", op->node);
    free(key);
    free(value);
    free(request);
}

/* A read without a value may have been answered with anything, so the answer itself is shown. */
static void answer_write(const struct operation *op, FILE *out)
{
    const bool has_value = op->kind == OPERATION_GET && (*op->value || op->source == OPERATION_OF_CHECKER);
    const bool is_plain_write = op->kind != OPERATION_GET && op->kind != OPERATION_OTHER;
    char *words = has_value ? value_words(op) : quoted(op->answer, TEXT_COLUMNS, false);
    if (op->outcome != OPERATION_DONE)
        fprintf(out, ": %s%s%s", operation_outcome_name(op->outcome), *words ? ", " : "", words);
    else if (!is_plain_write && *words)
        fprintf(out, ": %s", words);
    free(words);
}

static const char *words_write(const struct operation *op, bool has_answer, char out[OPERATION_WORDS])
{
    char *text = NULL;
    size_t size;
    FILE *memory = xopen_memstream(&text, &size);
    fprintf(memory, "%s ", *op->client ? op->client : "a client");
    request_write(op, memory);
    if (has_answer)
        answer_write(op, memory);
    fclose(memory);
    text_copy(text, out, OPERATION_WORDS);
    free(text);
    return out;
}

const char *operation_request_words(const struct operation *op, char out[OPERATION_WORDS])
{
    return words_write(op, false, out);
}

const char *operation_words(const struct operation *op, char out[OPERATION_WORDS])
{
    return words_write(op, true, out);
}

const char *operation_noun(const struct operation *op, char out[OPERATION_WORDS])
{
    char *value = value_words(op);
    if (op->kind == OPERATION_DELETE)
        snprintf(out, OPERATION_WORDS, "%s's delete", op->client);
    else
        snprintf(out, OPERATION_WORDS, "%s's %s of %s", op->client, op->kind == OPERATION_APPEND ? "append" : "write",
                 value);
    free(value);
    return out;
}
