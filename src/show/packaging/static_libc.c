/* These functions replace glibc's in the statically linked drd (ld --wrap). The originals load the machine's shared
 * libraries, which crashes if its glibc is another release. Only libraries call them: libdw to find debuginfod, SQLite
 * for extensions, and libuv in functions that DRD does not use. */
#include <errno.h>
#include <grp.h>
#include <netdb.h>
#include <pwd.h>
#include <stddef.h>

void *__wrap_dlopen(const char *path, int flags);
int __wrap_getpwuid_r(uid_t id, struct passwd *entry, char *buffer, size_t size, struct passwd **found);
int __wrap_getgrgid_r(gid_t id, struct group *entry, char *buffer, size_t size, struct group **found);
int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found);

void *__wrap_dlopen(const char *path, int flags)
{
    (void)path, (void)flags;
    return NULL;
}

int __wrap_getpwuid_r(uid_t id, struct passwd *entry, char *buffer, size_t size, struct passwd **found)
{
    (void)id, (void)entry, (void)buffer, (void)size;
    *found = NULL;
    return ENOSYS;
}

int __wrap_getgrgid_r(gid_t id, struct group *entry, char *buffer, size_t size, struct group **found)
{
    (void)id, (void)entry, (void)buffer, (void)size;
    *found = NULL;
    return ENOSYS;
}

int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found)
{
    (void)host, (void)service, (void)hints;
    *found = NULL;
    return EAI_FAIL;
}
