#include "util/secret_value.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/buffer.h"
#include "util/secret.h"
#include "util/text.h"

#define DIGITS "0123456789"
#define DIGITS_LEAST 6 /* A shorter number is a count, or a fencing token. */

/* ---- names ---- */

enum match {
    ANYWHERE,
    AS_WORD,    /* Other words contain these letters. */
    AT_END,     /* A session is a secret, but its timeout is not. */
    BEFORE_KEY, /* A key-value store has many keys, so only some kinds of keys are secrets. */
};

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

static const struct name_rule {
    enum match match;
    bool is_for_settings; /* Among a program's values, these names mostly mean something else. */
    const char *const *words;
} name_rules[] = {
    {ANYWHERE, false,
     WORDS("secret", "passw", "passphrase", "passcode", "token", "credential", "authorization", "bearer", "cookie",
           "webhook", "keyring", "jaas", "pgpass", "sshpass")},
    {AS_WORD, false, WORDS("pass", "pwd", "pw", "psw", "psk", "auth", "jwt", "dsn", "cred", "creds")},
    {BEFORE_KEY, false,
     WORDS("private", "priv", "api", "access", "signing", "sign", "encryption", "encrypt", "decryption", "cipher",
           "crypto", "root", "master", "shared", "auth", "hmac", "aes", "rsa", "tls", "ssl", "ssh", "gossip", "unseal",
           "deploy", "license")},
    {ANYWHERE, true, WORDS("key", "auth", "private", "encrypt", "signature")},
    {AS_WORD, true, WORDS("pat", "salt", "pem")},
    {AT_END, true, WORDS("session", "sessionid")},
};

/* "APIKey2" has the words API and Key. */
static bool is_word_boundary(const char *name, size_t length, size_t at)
{
    if (!at || at == length)
        return true;
    const unsigned char before = (unsigned char)name[at - 1];
    const unsigned char here = (unsigned char)name[at];
    if (!isalpha(before) || !isalpha(here))
        return true;
    const bool has_lower_next = at + 1 < length && islower((unsigned char)name[at + 1]);
    return isupper(here) && (islower(before) || has_lower_next);
}

static bool is_separator(char c)
{
    return c == '_' || c == '-' || c == '.' || c == '/' || c == ' ';
}

/* Returns where the word ends if the name spells it from `at` on, in any case and with any separators. Otherwise 0. */
static size_t spelling_end(const char *name, size_t length, size_t at, const char *word)
{
    for (; *word && at < length; at++) {
        if (tolower((unsigned char)name[at]) == *word)
            word++;
        else if (!is_separator(name[at]))
            return 0;
    }
    return *word ? 0 : at;
}

static bool matches_at(const char *name, size_t length, size_t at, const char *word, enum match match)
{
    const size_t end = spelling_end(name, length, at, word);
    if (!end)
        return false;
    const bool joins_parts_of_words = end - at > strlen(word) && !is_word_boundary(name, length, at);
    if (joins_parts_of_words) /* "bypass_wal" */
        return false;
    if (match == AT_END)
        return end == length;
    if (match == AS_WORD)
        return is_word_boundary(name, length, at) && is_word_boundary(name, length, end);
    return match == ANYWHERE || spelling_end(name, length, end, "key");
}

static bool rule_matches(const struct name_rule *rule, const char *name, size_t length)
{
    for (size_t at = 0; at < length; at++) {
        const int first = tolower((unsigned char)name[at]);
        for (const char *const *word = rule->words; *word; word++) {
            if (**word == first && matches_at(name, length, at, *word, rule->match))
                return true;
        }
    }
    return false;
}

static bool any_rule_matches(const char *name, size_t length, bool is_setting)
{
    for (size_t i = 0; i < sizeof name_rules / sizeof *name_rules; i++) {
        if ((is_setting || !name_rules[i].is_for_settings) && rule_matches(&name_rules[i], name, length))
            return true;
    }
    return false;
}

bool secret_is_name(const char *name, size_t length)
{
    return any_rule_matches(name, length, false);
}

bool secret_is_setting(const char *name, size_t length)
{
    const bool is_working_directory = length == strlen("PWD") && !memcmp(name, "PWD", length);
    return !is_working_directory && any_rule_matches(name, length, true);
}

const char *secret_last_word(const char *name)
{
    const size_t length = strlen(name);
    size_t at = length ? length - 1 : 0;
    while (!is_word_boundary(name, length, at))
        at--;
    return name + at;
}

static bool is_quote(char c)
{
    return c == '"' || c == '\'';
}

/* A token is a quoted string, a word or another character. A string that was cut has no closing quote. */
static size_t token_length(const char *text)
{
    assert(*text);
    size_t length = 1;
    if (is_quote(*text)) {
        while (text[length] && text[length] != *text)
            length += text[length] == '\\' && text[length + 1] ? 2 : 1;
        return length + (text[length] != '\0');
    }
    while (text_is_in_word(*text) && text_is_in_word(text[length]))
        length++;
    return length;
}

bool secret_is_path(const char *path)
{
    for (; *path; path += token_length(path)) {
        if (secret_is_name(path, token_length(path)))
            return true;
    }
    return false;
}

/* ---- text ---- */

/* Whether a secret's name is before `at`, and its value after it. A colon needs a quote or a bracket beside it, because
 * "bad token: expired" is a message, and "token:7" a key. */
static bool assigns_secret(const char *text, size_t length, size_t at)
{
    if ((text[at] != '=' && text[at] != ':') || at + 1 == length)
        return false;

    size_t end = at;
    while (end && (is_quote(text[end - 1]) || text[end - 1] == '\\' || text[end - 1] == ' '))
        end--;
    size_t start = end;
    while (start && (text_is_in_word(text[start - 1]) || text[start - 1] == '-'))
        start--;
    const bool has_syntax = text[at] == '=' || end < at || strchr("\"'\\{[", text[at + 1]);
    return has_syntax && secret_is_name(text + start, end - start);
}

/* Returns `length` if the text assigns no secret. */
static size_t first_assignment(const char *text, size_t length)
{
    size_t first = length;
    for (const char *sign = "=:"; length && *sign; sign++) {
        const char *p = text;
        while ((p = memchr(p, *sign, (size_t)(text + first - p))) && !assigns_secret(text, length, (size_t)(p - text)))
            p++;
        first = p ? (size_t)(p - text) : first;
    }
    return first;
}

/* Probes ask this about each entry at each sample, and an entry may have megabytes. */
bool secret_may_be_in(const char *text, size_t length)
{
    const char *end = text + length;
    for (const char *sign = "=:"; length && *sign; sign++) {
        for (const char *p = text; (p = memchr(p, *sign, (size_t)(end - p))) != NULL; p++) {
            const bool is_url = end - p > 2 && !memcmp(p, "://", strlen("://"));
            if (is_url || assigns_secret(text, length, (size_t)(p - text)))
                return true;
        }
    }
    return false;
}

struct span {
    char *text;
    size_t length;
};

static void credential_hide(void *context, const struct secret *secret)
{
    const struct span *s = context;
    secret_replace(s->text, s->length, secret->value, secret->placeholder, secret->length);
}

void secret_text_hide(char *text, size_t length)
{
    const size_t kept = first_assignment(text, length);
    secret_hide(text, length);
    const char *url = memmem(text, length, "://", strlen("://"));
    if (url) {
        char *variable = xasprintf("URL=%.*s", (int)(text + length - url), url);
        secrets_find(variable, strlen(variable), false, credential_hide, &(struct span){text, length});
        free(variable);
    }
    secret_parts_hide(text, length);

    /* The text's format is not known, and so neither is the end of the value. */
    if (kept < length)
        memset(text + kept + 1, '*', length - kept - 1);
}

/* ---- printed values ---- */

/* The length of what joins a name or a key to its value. A history writes `["k"] = 1`, and Python `'k': 1`. */
static size_t joint_length(const char *text)
{
    if (text_starts(text, "] = "))
        return strlen("] = ");
    const bool is_joint = *text == '=' || (*text == ':' && text[1] != ':');
    return is_joint ? 1 + strspn(text + 1, " ") : 0;
}

static const char *value_end(const char *text)
{
    for (size_t depth = 0; *text && (depth || !strchr(" ,)]}", *text)); text += token_length(text)) {
        if (strchr("([{", *text))
            depth++;
        else if (strchr(")]}", *text))
            depth--;
    }
    return text;
}

/* The length of a list such as "[7 8 ...]", which may be the bytes of a key. 0 for any other text. */
static size_t numbers_length(const char *text)
{
    if (*text != '[')
        return 0;
    const size_t end = 1 + strspn(text + 1, DIGITS " ,.-");
    if (!memchr(text, ' ', end) || (text[end] && text[end] != ']'))
        return 0;
    return end + (text[end] == ']');
}

static bool numbers_spell_secret(const char *list, size_t length)
{
    char *bytes = xmalloc(length);
    size_t count = 0;
    for (size_t at = 1; at < length; at += strcspn(list + at, " ") + 1)
        bytes[count++] = (char)strtol(list + at, NULL, 10);
    const bool has_secret = secret_parts_hide(bytes, count);
    free(bytes);
    return has_secret;
}

/* The structure below a secret's name stays visible: names, lengths, truth values, and whether something is empty. */
static bool is_content(const char *token, size_t length)
{
    const size_t quotes = length > 1 && token[length - 1] == *token ? 2 : 1;
    if (is_quote(*token))
        return joint_length(token + length) ? length >= SECRET_KEY_LEAST + quotes : length > quotes;
    if (*token == '[')
        return length > 1;
    return isdigit((unsigned char)*token) && length >= DIGITS_LEAST;
}

static void token_add(struct buffer *out, const char *token, size_t length)
{
    buffer_add(out, token, length);
    if (is_quote(*token) && length > 1) {
        const bool is_closed = token[length - 1] == *token;
        secret_text_hide((char *)out->data + out->length - length + 1, length - 1 - is_closed);
    }
}

/* `password[2]` and `*password` may be one byte of a secret. */
static bool is_element(const char *path, const char *value)
{
    const bool has_index = text_ends(path, "]") && !text_ends(path, "\"]");
    return (has_index || *path == '*') && !value[strspn(value, DIGITS "= -")];
}

char *secret_value_shown(const char *path, const char *value)
{
    struct buffer out = {0};
    const bool hides_digits = is_element(path, value);
    const char *secret_end = secret_is_path(path) ? value + strlen(value) : value;
    for (const char *at = value; *at;) {
        const size_t numbers = numbers_length(at);
        const size_t length = numbers ?: token_length(at);
        const bool is_below_secret = at < secret_end;
        const bool is_telling = is_content(at, length) || (hides_digits && isdigit((unsigned char)*at));
        if (is_below_secret ? is_telling : numbers && numbers_spell_secret(at, length))
            buffer_add(&out, SECRET_MASKED, strlen(SECRET_MASKED));
        else
            token_add(&out, at, length);

        const size_t joint = joint_length(at + length);
        if (joint && !is_below_secret && secret_is_name(at, length))
            secret_end = value_end(at + length + joint);
        at += length;
    }
    buffer_add(&out, "", 1);
    return (char *)out.data;
}

void secret_value_hide(const char *path, char *value, size_t size)
{
    assert(size >= sizeof "...");
    char *shown = secret_value_shown(path, value);
    text_copy(shown, value, size);
    if (strlen(shown) >= size)
        memcpy(value + size - sizeof "...", "...", sizeof "...");
    free(shown);
}
