sources_add(drd_core */*.c
  HOT store/*.c trace/reader.c util/map.c
  MUCH_TESTED store trace util)
set_property(SOURCE util/version.c TARGET_DIRECTORY drd_core PROPERTY COMPILE_DEFINITIONS DRD_FULL_VERSION="${DRD_FULL_VERSION}")
