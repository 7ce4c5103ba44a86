#include "util/secret.h"

#include <ctype.h>
#include <nettle/base64.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "util/alloc.h"
#include "util/json.h"
#include "util/secret_value.h"
#include "util/text.h"

#define VALUE_MOST (128 << 10) /* the kernel's limit for one variable */
#define TOKEN_LEAST 20         /* A shorter user name without a password is no token. */
#define FORMS_USUAL 16         /* placeholders of one variable */
#define FORM_STEP 0x10000      /* between a form and those that base64 makes of it */

struct finder {
    const char *name;
    unsigned forms; /* reported so far; each gets a placeholder of its own */
    void (*found)(void *context, const struct secret *secret);
    void *context;
    bool is_learning; /* secrets_learn */
};

static bool ends_with_any(const char *word, size_t length, const char *const *list, bool must_be_whole)
{
    for (; *list; list++) {
        size_t n = strlen(*list);
        bool fits = must_be_whole ? n == length : n <= length;
        if (fits && !strncasecmp(word + length - n, *list, n))
            return true;
    }
    return false;
}

/* These names are part of the format of runs: they decide which placeholders a replay restores. secret_value.h decides
 * what DRD shows, and secret_is_setting accepts all of these. */
static bool is_secret_name(const char *name, size_t length)
{
    static const char *const endings[] = {"token", "tokens", "secret",     "secrets",     "password",   "passwd",
                                          "key",   "keys",   "credential", "credentials", "passphrase", NULL};
    static const char *const words[] = {"pass", "pgpass", "sshpass", "pw",  "pat",    "auth",    "jwt",
                                        "dsn",  "cred",   "creds",   "psw", "cookie", "webhook", NULL};
    static const char *const places[] = {"file", "path", "dir", "sock", NULL};
    bool is_secret = false;
    for (size_t at = 0; at < length;) {
        const char *end = memchr(name + at, '_', length - at);
        size_t n = end ? (size_t)(end - name) - at : length - at;
        if (!end && ends_with_any(name + at, n, places, true))
            return false;
        is_secret |= ends_with_any(name + at, n, endings, false) || ends_with_any(name + at, n, words, true);
        at += n + 1;
    }
    return is_secret;
}

/* A secret in base64 may begin with a slash too, but has capitals and no dot. */
static bool is_path(const char *value)
{
    if (*value == '/')
        return strchr(value, '.') || !strpbrk(value, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    return text_starts_any(value, (const char *const[]){"./", "../", "~/", NULL});
}

bool secret_is_credential(const char *name, const char *value)
{
    const size_t length = strlen(value);
    if (length < SECRET_LEAST || !secret_is_setting(name, strlen(name)) || is_path(value) || secret_is_ordinary(value))
        return false;

    char *upper = secret_variable_name(name, strlen(name));
    const bool names_cluster = text_ends(upper, "CLUSTER_TOKEN"); /* etcd computes its ids from it. */
    const bool is_usual_name = is_secret_name(upper, strlen(upper));
    free(upper);
    if (names_cluster)
        return false;

    /* The last word says what a value is: AUTH_MODE is a mode. A lexer or a lock has a plain "token" too. */
    const char *last = secret_last_word(name);
    const bool is_key = !strcasecmp(last, "key");
    const char *deciding = is_key ? name : last;
    if (secret_is_name(deciding, strlen(deciding)) && strcmp(name, "token") != 0)
        return true;

    /* Other names need a value that is too long for a word. */
    if (strstr(value, "://"))
        return strcasestr(name, "webhook");
    const bool has_suggestive_name = is_key ? last != name : is_usual_name && secret_is_name(name, strlen(name));
    return length >= SECRET_KEY_LEAST && (has_suggestive_name || !strcasecmp(last, "pat"));
}

/* The placeholder says nothing about the value, so it is equal in the runs of different jobs. */
static void head_make(const char *name, unsigned form, char head[SECRET_LEAST + 1])
{
    const XXH64_hash_t hash = XXH3_64bits_withSeed(name, strlen(name), form);
    snprintf(head, SECRET_LEAST + 1, SECRET_PREFIX "%04x", (unsigned)(hash & 0xffff));
}

static void form_report(const struct finder *f, unsigned form, const char *value, size_t length)
{
    char head[SECRET_LEAST + 1];
    head_make(f->name, form, head);
    char *placeholder = memset(xmalloc(length), 'x', length);
    memcpy(placeholder, head, SECRET_LEAST);
    f->found(f->context, &(struct secret){f->name, value, placeholder, length});
    free(placeholder);
}

/* In a Basic header, the user's name shifts the password by 0 to 2 bytes against the groups of base64. Each form has
 * the characters that depend on the secret alone. */
static void encoded_report(const struct finder *f, unsigned form, const char *value, size_t length)
{
    char *shifted = xasprintf("..%.*s", (int)length, value);
    char *encoded = xmalloc(BASE64_ENCODE_RAW_LENGTH(length + 2));
    for (unsigned shift = 0; shift < 3; shift++) {
        const size_t from = (8 * shift + 5) / 6;
        const size_t to = 8 * (shift + length) / 6;
        base64_encode_raw(encoded, shift + length, (const uint8_t *)shifted + 2 - shift);
        form_report(f, form + (1 + shift) * FORM_STEP, encoded + from, to - from);
    }
    free(encoded);
    free(shifted);
}

/* git, docker and npm store "user:password" in base64. Either part may be the token. */
static void decoded_report(const struct finder *f, unsigned form, const char *value, size_t length)
{
    struct base64_decode_ctx decoder;
    size_t size = 0;
    char *text = xcalloc(BASE64_DECODE_LENGTH(length) + 1, 1);
    base64_decode_init(&decoder);
    bool is_text = base64_decode_update(&decoder, &size, (uint8_t *)text, length, value);
    for (size_t i = 0; is_text && i < size; i++)
        is_text = isascii(text[i]) && (isprint(text[i]) || text[i] == '\n');

    char *colon = strchr(text, ':');
    const char *secret = colon ? colon + 1 : text;
    if (colon && (colon - text) >= TOKEN_LEAST && (strlen(secret) < SECRET_LEAST || text_is(secret, "x-oauth-basic"))) {
        *colon = '\0';
        secret = text;
    }
    if (is_text && strlen(secret) >= SECRET_LEAST && !secret_is_ordinary(secret)) {
        form_report(f, form + 4 * FORM_STEP, secret, strlen(secret));
        encoded_report(f, form + 4 * FORM_STEP, secret, strlen(secret));
    }
    free(text);
}

static void report(struct finder *f, const char *value, size_t length)
{
    if (length < SECRET_LEAST || length > VALUE_MOST)
        return;

    const unsigned form = f->forms++;
    char *text = xstrndup(value, length);
    const bool is_ordinary = secret_is_ordinary(text);
    if (!is_ordinary || !f->is_learning)
        form_report(f, form, value, length);
    if (!is_ordinary) {
        encoded_report(f, form, value, length);
        decoded_report(f, form, value, length);
    }
    free(text);
}

/* Programs log JSON, and a run stores its command as JSON. */
static void report_escaped(struct finder *f, const char *value, size_t length)
{
    char *quoted = NULL;
    size_t size = 0;
    struct json_writer j;
    FILE *out = xopen_memstream(&quoted, &size);
    jw_init(&j, out);
    jw_bytes(&j, value, length);
    fclose(out);

    const size_t escaped = size - strlen("\"\"\n");
    if (length >= SECRET_LEAST && escaped != length)
        report(f, quoted + 1, escaped);
    free(quoted);
}

/* A client decodes a credential in a URL before it sends it. */
static void report_credential(struct finder *f, const char *text, size_t length)
{
    char *decoded = xmalloc(length + 1);
    size_t size = 0;
    for (size_t i = 0; i < length; i++) {
        const bool has_room = text[i] == '%' && i + 2 < length;
        if (has_room && isxdigit((unsigned char)text[i + 1]) && isxdigit((unsigned char)text[i + 2])) {
            decoded[size++] = (char)strtoul((char[]){text[i + 1], text[i + 2], '\0'}, NULL, 16);
            i += 2;
        } else {
            decoded[size++] = text[i];
        }
    }

    report(f, text, length);
    if (size != length && !memchr(decoded, '\0', size))
        report(f, decoded, size);
    free(decoded);
}

/* A short password is masked only within "://user:password@", which is `text`. The URL stays valid. */
static void report_short_password(struct finder *f, const char *text, size_t length, size_t password_length)
{
    if (length < SECRET_LEAST)
        return;

    char *placeholder = xmemdup(text, length);
    memcpy(placeholder + length - 1 - password_length, SECRET_PREFIX "xxxx", password_length);
    f->found(f->context, &(struct secret){f->name, text, placeholder, length});
    free(placeholder);
}

/* `separator` is the "://" of a URL in `value`. */
static void user_see(struct finder *f, const char *value, const char *separator)
{
    const char *user = separator + strlen("://");
    const char *at = memrchr(user, '@', strcspn(user, "/ \t\r\n\""));
    if (!at)
        return;

    const char *colon = memchr(user, ':', (size_t)(at - user));
    const size_t user_length = (size_t)((colon ? colon : at) - user);
    const size_t length = colon ? (size_t)(at - colon) - 1 : 0;
    if (!length) {
        if (user_length >= TOKEN_LEAST)
            report_credential(f, user, user_length);
        return;
    }

    /* A default such as postgres://postgres:postgres@ hides nothing, and masking it would change paths. */
    const char *password = colon + 1;
    const bool is_user = length == user_length && !memcmp(password, user, length);
    const bool is_scheme = (size_t)(separator - value) >= length && !memcmp(password, separator - length, length);
    if (is_user || is_scheme)
        return;
    if (length < SECRET_LEAST)
        report_short_password(f, separator, (size_t)(at + 1 - separator), length);
    else
        report_credential(f, password, length);
}

/* `value` follows "NAME=". */
static bool is_secret(const struct finder *f, const char *name, const char *value, size_t length)
{
    const size_t name_length = (size_t)(value - 1 - name);
    if (!f->is_learning && is_secret_name(name, name_length))
        return true;

    char *copy = xstrndup(name, name_length + 1 + length);
    copy[name_length] = '\0';
    const bool is_credential = secret_is_credential(copy, copy + name_length + 1);
    free(copy);
    return is_credential;
}

/* As in jdbc:postgresql://host/app?user=app&password=... */
static void parameters_see(struct finder *f, const char *url)
{
    const char *end = url + strcspn(url, " \t\r\n\"");
    const char *next_url = memmem(url, (size_t)(end - url), "://", strlen("://"));
    if (next_url)
        end = next_url;

    for (const char *p = strpbrk(url, "?&;"); p && p < end; p = strpbrk(p + 1, "&;")) {
        const char *name = p + 1;
        const size_t name_length = strcspn(name, "=&; \t\r\n\"");
        const char *value = name + name_length + 1;
        const size_t length = name[name_length] == '=' ? strcspn(value, "&;# \t\r\n\"") : 0;
        /* sslkey=/etc/client.key names a file. */
        if (length && *value != '/' && is_secret(f, name, value, length))
            report_credential(f, value, length);
    }
}

static void argument_see(void *finder, const char *variable, bool is_listed)
{
    const char *value = strchr(variable, '=') + 1;
    if (is_listed || is_secret(finder, variable, value, strlen(value)))
        report(finder, value, strlen(value));
}

static bool holds_arguments(const char *name)
{
    return text_ends(name, "FLAGS") || text_ends(name, "OPTS") || text_ends(name, "OPTIONS") || text_ends(name, "ARGS");
}

/* The order of the forms is part of the format of runs, so new kinds come last. */
static void variable_see(struct finder *f, const char *variable, bool is_listed)
{
    const char *equals = variable + strcspn(variable, "=\n");
    if (*equals != '=')
        return;

    char *name = xstrndup(variable, (size_t)(equals - variable));
    const char *value = equals + 1;
    f->name = f->name ?: name;
    if (is_listed || is_secret(f, variable, value, strlen(value))) {
        report(f, value, strlen(value));
        report_escaped(f, value, strlen(value));
    }

    f->forms = 2; /* A credential has the same placeholder whether or not the whole value is a secret. */
    for (const char *separator = value; (separator = strstr(separator, "://")); separator++) {
        user_see(f, value, separator);
        parameters_see(f, separator + strlen("://"));
    }
    if (holds_arguments(name))
        secrets_in_arguments(value, argument_see, f);
    secrets_in_settings(value, argument_see, f);
    free(name);
}

void secrets_find(const char *variable, size_t length, bool is_listed,
                  void (*found)(void *context, const struct secret *secret), void *context)
{
    char *text = xstrndup(variable, length);
    variable_see(&(struct finder){.found = found, .context = context}, text, is_listed);
    free(text);
}

void secrets_learn(const char *variable, const char *label, bool is_listed,
                   void (*found)(void *context, const struct secret *secret), void *context)
{
    struct finder f = {.name = label, .found = found, .context = context, .is_learning = true};
    variable_see(&f, variable, is_listed);
}

bool secret_is_masked_in(const char *text, const char *name)
{
    for (unsigned form = 0; form < FORMS_USUAL; form++) {
        char head[SECRET_LEAST + 1];
        head_make(name, form, head);
        if (strstr(text, head))
            return true;
    }
    return false;
}

const char *secret_placeholder_find(const char *text)
{
    const size_t prefix = strlen(SECRET_PREFIX);
    while ((text = strstr(text, SECRET_PREFIX)) && strspn(text + prefix, "0123456789abcdef") < SECRET_LEAST - prefix)
        text += prefix;
    return text;
}

void secret_replace(void *bytes, size_t length, const char *from, const char *to, size_t size)
{
    char *end = (char *)bytes + length;
    for (char *at = bytes; (at = memmem(at, (size_t)(end - at), from, size)); at += size)
        memcpy(at, to, size);
}

size_t secret_begun(const struct secret *secret, const void *bytes, size_t length)
{
    const char *end = (const char *)bytes + length;
    const char *at = end - (length < secret->length ? length : secret->length - 1);
    for (; (at = memchr(at, *secret->value, (size_t)(end - at))); at++) {
        if (!memcmp(at, secret->value, (size_t)(end - at)))
            return (size_t)(end - at);
    }
    return 0;
}
