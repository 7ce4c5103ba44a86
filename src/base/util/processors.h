/* How many processors this process can keep busy. In a container that is often far fewer than the machine has. */
#ifndef DRD_UTIL_PROCESSORS_H
#define DRD_UTIL_PROCESSORS_H

/* The smaller of the affinity mask and the control group's quota, rounded up; at least 1. */
unsigned processors_usable(void);

/* The lowest quota, in processors, of the control group `group` ("/a/b") and of its parents. `root` is the mount point
 * of the hierarchy. Returns 0 if there is no quota. */
unsigned processors_quota(const char *root, const char *group);

/* The processor time of this process, and of the children that it has waited for. */
double processor_seconds(void);

#endif
