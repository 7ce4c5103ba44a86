/* The lines of docs/service.md. */
#include "workload/workload.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define TEXT_MOST 500

void (*workload_at_end)(void);

void workload_end(int status)
{
    if (workload_at_end)
        workload_at_end();
    _exit(status);
}

/* Texts quote servers, whose messages may have several lines. */
static void line_end(const char *format, va_list arguments)
{
    char text[TEXT_MOST];
    vsnprintf(text, sizeof text, format, arguments);
    for (char *end = text; (end = strpbrk(end, "\r\n"));)
        *end = ' ';
    puts(text);
}

void workload_log(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    line_end(format, arguments);
    va_end(arguments);
}

void workload_ready(void)
{
    puts("DRD ready");
}

void workload_broken(const struct promise *p, const char *format, ...)
{
    printf("DRD broken %s", p->name);
    if (p->node)
        printf(" node=n%d", p->node);
    if (p->node_name)
        printf(" node=%s", p->node_name);
    if (p->data)
        printf(" data=%s", p->data);
    if (p->acknowledged)
        printf(" age=%.6f", (double)(workload_now() - p->acknowledged) / SECOND);
    if (p->setting)
        printf(" setting=%s", p->setting);
    fputs(": ", stdout);

    va_list arguments;
    va_start(arguments, format);
    line_end(format, arguments);
    va_end(arguments);
    workload_end(DRD_EXIT_DIFFERS);
}

void workload_unchecked(const char *format, ...)
{
    fputs("DRD unchecked: ", stdout);
    va_list arguments;
    va_start(arguments, format);
    line_end(format, arguments);
    va_end(arguments);
    workload_end(DRD_EXIT_CANNOT);
}
