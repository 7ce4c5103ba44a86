#include "util/processors.h"

#include <limits.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

/* Returns how many of the two numbers the file begins with. */
static int numbers_read(const char *directory, const char *name, long *first, long *second)
{
    char path[PATH_MAX + 32];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *file = fopen(path, "re");
    if (!file)
        return 0;

    int count = fscanf(file, "%ld %ld", first, second);
    fclose(file);
    return count;
}

/* Version 2 of control groups has "150000 100000" or "max 100000" in one file. Version 1 has two files, and -1. */
static unsigned quota_read(const char *directory)
{
    long quota = 0, period = 0, unused;
    if (numbers_read(directory, "cpu.max", &quota, &period) != 2) {
        numbers_read(directory, "cpu.cfs_quota_us", &quota, &unused);
        numbers_read(directory, "cpu.cfs_period_us", &period, &unused);
    }
    if (quota <= 0 || period <= 0)
        return 0;
    return (unsigned)((quota - 1) / period + 1);
}

static unsigned lower_limit(unsigned one, unsigned other)
{
    if (!one || !other)
        return one + other;
    return one < other ? one : other;
}

unsigned processors_quota(const char *root, const char *group)
{
    char directory[PATH_MAX];
    snprintf(directory, sizeof directory, "%s%s", root, group);

    unsigned lowest = 0;
    for (;;) {
        lowest = lower_limit(lowest, quota_read(directory));
        char *slash = strrchr(directory, '/');
        if (!slash || slash < directory + strlen(root))
            return lowest;
        *slash = '\0';
    }
}

static unsigned own_quota(void)
{
    FILE *file = fopen("/proc/self/cgroup", "re");
    if (!file)
        return 0;

    unsigned lowest = 0;
    char line[PATH_MAX];
    while (fgets(line, sizeof line, file)) { /* "0::/a/b", or "4:cpu,cpuacct:/a/b" in version 1 */
        line[strcspn(line, "\n")] = '\0';
        const char *group = strchr(line, '/');
        bool is_version_1 = strstr(line, ":cpu,") || strstr(line, ":cpu:") || strstr(line, ",cpu:");
        if (group && strncmp(line, "0::", 3) == 0)
            lowest = lower_limit(lowest, processors_quota("/sys/fs/cgroup", group));
        else if (group && is_version_1)
            lowest = lower_limit(lowest, processors_quota("/sys/fs/cgroup/cpu", group));
    }
    fclose(file);
    return lowest;
}

unsigned processors_usable(void)
{
    cpu_set_t allowed;
    long count = sysconf(_SC_NPROCESSORS_ONLN);
    if (sched_getaffinity(0, sizeof allowed, &allowed) == 0)
        count = CPU_COUNT(&allowed);
    return lower_limit(count > 0 ? (unsigned)count : 1, own_quota());
}

static double usage_seconds(int who)
{
    struct rusage used = {0};
    getrusage(who, &used);
    return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
           (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

double processor_seconds(void)
{
    return usage_seconds(RUSAGE_SELF) + usage_seconds(RUSAGE_CHILDREN);
}
