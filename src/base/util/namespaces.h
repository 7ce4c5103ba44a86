#ifndef DRD_UTIL_NAMESPACES_H
#define DRD_UTIL_NAMESPACES_H

#include <stdbool.h>

/* Gives this process new namespaces, such as CLONE_NEWNET. An ordinary user gets a user namespace too, and keeps the
 * same ids there: see user_namespaces(7). */
bool namespaces_enter(int kinds);

#endif
