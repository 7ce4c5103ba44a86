/* Unix sockets in directories of any depth. An address holds a path of only 107 bytes: unix(7). */
#ifndef DRD_UTIL_UNIX_SOCKET_H
#define DRD_UTIL_UNIX_SOCKET_H

/* Both return a new socket, or -1 with errno set. `type` is that of socket(2). */
int unix_socket_bind(const char *path, int type);
int unix_socket_connect(const char *path, int type);

#endif
