#include "log/version_line.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define SUFFIX_LONGEST 16 /* ZooKeeper appends a whole commit id. */

/* Reads "v1.2.3-rc1" at `text`. An IP address, a date and a duration are no version. */
static bool number_read(const char *text, size_t parts_least, struct version *out)
{
    const char *begin = text + (*text == 'v');
    const char *end = begin;
    size_t parts = 0;
    for (const char *part = begin; isdigit((unsigned char)*part); part = *end == '.' ? end + 1 : "") {
        end = part + strspn(part, DIGITS);
        parts++;
    }
    if (parts < parts_least || parts > 3 || isalpha((unsigned char)*end) || *end == ':' || *end == '%')
        return false;

    const size_t suffix = *end == '-' || *end == '+' ? strspn(end, LETTERS DIGITS "-+.") : 0;
    size_t length = (size_t)(end - begin) + (suffix <= SUFFIX_LONGEST ? suffix : 0);
    while (!isalnum((unsigned char)begin[length - 1]))
        length--;
    snprintf(out->number, sizeof out->number, "%.*s", (int)length, begin);
    return true;
}

/* False: the name says that the version is not the program's own. */
static bool product_set(struct version *out, const char *name, size_t length)
{
    static const char foreign[] =
        " go golang java jvm jdk vm runtime python erlang otp node os kernel linux openssl ssl tls http grpc sqlite"
        " cluster protocol raft api schema storage db database data format config metadata snapshot class spec"
        " specification remote peer member leader client agent plugin driver target min max minimum maximum supported"
        " required expected found current new old latest previous from to the ";
    snprintf(out->product, sizeof out->product, "%.*s", (int)length, name);
    for (char *p = out->product; *p; p++)
        *p = (char)tolower((unsigned char)*p);

    for (const char *word = out->product; *word; word += strspn(word, "-_.")) {
        char padded[sizeof out->product + 2];
        const size_t size = strcspn(word, "-_.");
        snprintf(padded, sizeof padded, " %.*s ", (int)size, word);
        if (strstr(foreign, padded))
            return false;
        word += size;
    }
    return true;
}

static size_t name_length(const char *text)
{
    return isalpha((unsigned char)*text) ? strspn(text, LETTERS DIGITS "-_.") : 0;
}

/* Whether the message begins at `at`, after the time, the level and the logger's name. */
static bool begins_message(const char *line, const char *at)
{
    const char *end = at;
    while (end > line && isspace((unsigned char)end[-1]))
        end--;
    if (end == line || strchr(":]|->", end[-1]) || isdigit((unsigned char)end[-1]))
        return true;
    const bool is_quoted_message = end - line >= 2 && end[-1] == '"' && (end[-2] == ':' || end[-2] == '=');
    return is_quoted_message || (end - line >= 4 && !strncasecmp(end - 4, "info", 4));
}

/* "etcd Version: 3.4.3", "Version: Vault v1.15.0", "zookeeper.version=3.8.0", and fields of a line about the start. */
static bool labelled_read(const char *line, const char *label, struct version *out)
{
    const char *name = label > line && strchr(" -_.", label[-1]) ? label - 1 : label;
    const char *name_end = name;
    while (name > line && (isalnum((unsigned char)name[-1]) || strchr("-_.", name[-1])))
        name--;
    if (!name_length(name) || name == name_end || (name_end - name == 4 && !strncasecmp(name, "info", 4)))
        name = name_end = label;

    const char *value = label + strlen("version");
    const size_t signs = strspn(value, " :=\"'");
    const bool is_field = strcspn(value, ":=") < signs;
    if (!signs || !(begins_message(line, name) || (is_field && strcasestr(line, "starting"))))
        return false;

    value += signs;
    const size_t word = name_length(value);
    if (name == label && is_field && word && value[word] == ' ' && value[word + 1] == 'v') {
        name = value;
        name_end = value + word;
        value = name_end + 1;
    }
    return number_read(value, 2, out) && product_set(out, name, (size_t)(name_end - name));
}

/* "Starting RabbitMQ 3.10.8 on Erlang 25.2", "starting kv server version v1.2.0" */
static bool starting_read(const char *line, struct version *out)
{
    const char *verb = strcasestr(line, "starting ");
    if (!verb || !begins_message(line, verb))
        return false;

    const char *name = verb + strlen("starting ");
    const char *word = name;
    for (int words = 0; words < 3 && name_length(word) && word[name_length(word)] == ' '; words++) {
        if (!product_set(out, word, name_length(word)))
            return false;
        word += name_length(word) + 1;
        if (number_read(word, *word == 'v' ? 2 : 3, out))
            return product_set(out, name, name_length(name));
    }
    return false;
}

/* GNU's form, "ovsdb-server (Open vSwitch) 3.1.0" */
static bool gnu_read(const char *line, struct version *out)
{
    const char *open = strstr(line, " (");
    const char *close = open ? strstr(open, ") ") : NULL;
    if (!close || strchr(close + 2, ' ') || !number_read(close + 2, 3, out))
        return false;

    const char *name = open;
    while (name > line && (isalnum((unsigned char)name[-1]) || name[-1] == '-'))
        name--;
    return name < open && begins_message(line, name) && product_set(out, name, (size_t)(open - name));
}

bool version_line_read(const char *line, struct version *out)
{
    for (const char *label = line; (label = strcasestr(label, "version")); label++) {
        if (labelled_read(line, label, out))
            return true;
    }
    if (starting_read(line, out) || gnu_read(line, out))
        return true;
    *out = (struct version){0};
    return false;
}

int version_order(const char *a, const char *b)
{
    while (isdigit((unsigned char)*a) && isdigit((unsigned char)*b)) {
        char *a_end, *b_end;
        const unsigned long long x = strtoull(a, &a_end, 10);
        const unsigned long long y = strtoull(b, &b_end, 10);
        if (x != y)
            return x < y ? -1 : 1;
        a = *a_end == '.' ? a_end + 1 : "";
        b = *b_end == '.' ? b_end + 1 : "";
    }
    return 0;
}
