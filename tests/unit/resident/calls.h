/* Calls each function of the C library, and notes what it returns. libc_test.c includes this once for each library. */
static void CALLS(struct answers *out, const char *text, const char *other, size_t size, long number)
{
    const size_t length = strlen(text);
    const size_t part = size < length ? size : length;
    const void *const found[] = {
        memchr(text, *other, part), memrchr(text, *other, part), memmem(text, part, other, strlen(other)),
        strchr(text, *other),       strrchr(text, *other),       strpbrk(text, other),
        strstr(text, other),        strcasestr(text, other)};
    const long counted[] = {(long)length,
                            (long)strnlen(text, size),
                            (long)strspn(text, other),
                            (long)strcspn(text, other),
                            !isalpha(*text),
                            !isdigit(*text),
                            sign(strcmp(text, other)),
                            sign(strncmp(text, other, size)),
                            sign(strncasecmp(text, other, size)),
                            sign(memcmp(text, text + length - part, part))};
    _Static_assert(sizeof found == sizeof out->found && sizeof counted == sizeof out->counted, "one for each call");
    memcpy(out->found, found, sizeof found);
    memcpy(out->counted, counted, sizeof counted);

    memcpy(out->moved, text, length);
    memmove(out->moved + size % 3, out->moved + 1, part);
    memcpy(out->sorted, text, length);
    qsort(out->sorted, length, 1, by_byte);
    memcpy(out->split, text, length);
    char *rest = out->split;
    while (strsep(&rest, other))
        out->pieces++;

    out->length =
        snprintf(out->printed, size, "%s|%.3s|%.*s|%c|%d|%u|%ld|%zu|%016lx|%02x", other, text, (int)part, text,
                 *other | 1, (int)number, (unsigned)number, number, (size_t)number, number, (unsigned)size);
    char digits[32], *end;
    snprintf(digits, sizeof digits, number & 1 ? "%lu ms" : "0x%lx ms", number);
    out->parsed = strtoull(digits, &end, number & 1 ? 10 : 16);
    out->parsed_length = end - digits;
}
