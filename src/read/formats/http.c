#include "formats/http.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

size_t http_target_length(const uint8_t *data, size_t length)
{
    size_t end = 0;
    while (data && end < MIN(length, strlen("PROPFIND")) && isupper(data[end]))
        end++;
    if (end < strlen("GET") || end + 2 > length || memcmp(data + end, " /", 2) != 0)
        return 0;
    for (end++; end < length && isgraph(data[end]) && data[end] != '?';)
        end++;
    return end;
}
