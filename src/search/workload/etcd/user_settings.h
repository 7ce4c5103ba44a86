/* The flags that the user passes to etcd. With --config-file, etcd ignores all other flags, and reads YAML or JSON. */
#ifndef DRD_ETCD_USER_SETTINGS_H
#define DRD_ETCD_USER_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>

#include "util/error.h"

struct user_setting {
    char *name, *value;
    char *lines; /* of the configuration file, as YAML */
};

struct user_settings {
    bool is_file;
    struct user_setting *setting;
    size_t count;
};

bool user_settings_read(struct user_settings *u, char *const *flags, struct drd_error *e);
void user_settings_fini(struct user_settings *u);
const char *user_setting(const struct user_settings *u, const char *name); /* its last value, or NULL */

#endif
