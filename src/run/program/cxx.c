#include "program/cxx.h"

#include <libiberty/demangle.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* An operator's own brackets are no arguments: "operator<", "operator<<", "operator->", "operator()". */
static size_t operator_length(const char *p, const char *begin)
{
    static const char word[] = "operator";
    bool is_word = !strncmp(p, word, strlen(word)) && (p == begin || p[-1] == ':');
    return is_word ? strlen(word) + strspn(p + strlen(word), "<>=-()[]") : 0;
}

/* Leave out what stands in angle brackets, and in round ones: "f(int)::{lambda(int)#1}::operator()". */
static void arguments_drop(char *name)
{
    char *to = name;
    int depth = 0;
    for (const char *p = name; *p;) {
        size_t whole = depth ? 0 : operator_length(p, name);
        if (whole) {
            memmove(to, p, whole);
            to += whole;
            p += whole;
            continue;
        }
        bool opens = *p == '<' || *p == '(', closes = *p == '>' || *p == ')';
        depth += opens;
        if (!depth)
            *to++ = *p;
        depth -= closes && depth > 0;
        p++;
    }
    *to = '\0';
}

bool cxx_name(const char *symbol, char *out, size_t size)
{
    if (strncmp(symbol, "_Z", 2) != 0)
        return false;
    char *name = cplus_demangle_v3(symbol, 0);
    if (!name)
        return false;
    arguments_drop(name);
    snprintf(out, size, "%s", name);
    free(name);
    return true;
}

bool cxx_is_template(const char *symbol)
{
    char *name = cplus_demangle_v3(symbol, 0);
    const bool has_arguments = name && strchr(name, '<') && strchr(name, '>');
    free(name);
    return has_arguments;
}
