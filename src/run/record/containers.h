/* Containers that a test starts through a daemon are no children of it. Its requests to the daemon are recorded, or its
 * client's words. */
#ifndef DRD_RECORD_CONTAINERS_H
#define DRD_RECORD_CONTAINERS_H

#include "store/missing.h"
#include "trace/reader.h"

/* An event with data that goes out: "POST /v1.43/containers/redis/start HTTP/1.1", to Docker's or Podman's socket. */
void containers_asked(struct missing_list *l, const struct trace_event *event);
/* "docker run redis" */
void containers_started(struct missing_list *l, char *const *word);
/* The same in a TRACE_EXEC. */
void containers_executed(struct missing_list *l, const struct trace_event *event);

#endif
