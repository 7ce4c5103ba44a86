/* Tells apart the files with which projects start a service. */
#ifndef DRD_LAUNCH_SERVICE_FILE_H
#define DRD_LAUNCH_SERVICE_FILE_H

#include <stdbool.h>

#include "util/error.h"

#define SERVICE_FILE_DEFAULT "Procfile"

enum service_file { SERVICE_FILE_OTHER, SERVICE_FILE_PROCFILE, SERVICE_FILE_COMPOSE, SERVICE_FILE_SCRIPT };

/* With requests, a Procfile may have any name. */
enum service_file service_file_kind(const char *path, bool has_requests);
/* Whether the command of a start script can run. */
bool service_script_check(char *const *command, struct drd_error *e);

#endif
