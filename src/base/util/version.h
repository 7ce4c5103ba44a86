/* The version of this build. CMakeLists.txt defines the release, DRD_VERSION, and version.cmake finds the commit. */
#ifndef DRD_UTIL_VERSION_H
#define DRD_UTIL_VERSION_H

#define VERSION_SIZE 64

/* The release, then the commit's time and hash, as in "0.2.0+git20270103160638.c00d73b". A source without .git has only
 * the release. Every stored result names its maker with this text, because builds of one release can differ. */
const char *version_full(void);

#endif
