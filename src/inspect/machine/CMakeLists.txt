# The program that executes stretches of a replay for drd why. DRD builds without it. It has no sanitizers, because its
# confinement would refuse their system calls.
find_library(ZYDIS Zydis)
find_path(ZYDIS_HEADERS Zydis/Disassembler.h) # new in version 4
if(NOT ZYDIS OR NOT ZYDIS_HEADERS)
  message(STATUS "Zydis 4 (libzydis-dev) was not found: drd why will not work")
  return()
endif()

set(UTIL ${PROJECT_SOURCE_DIR}/src/base/util)
file(GLOB MACHINE_SOURCES CONFIGURE_DEPENDS *.c)
add_executable(drd_machine ${MACHINE_SOURCES} ../code/blocks.c ${UTIL}/alloc.c ${UTIL}/map.c)
set_source_files_properties(${UTIL}/map.c PROPERTIES COMPILE_OPTIONS ${HEAVY_OPTIMIZATION})
target_include_directories(drd_machine PRIVATE ${AREAS} ${DEPS_INCLUDE_DIRS} ${ZYDIS_HEADERS})
target_compile_definitions(drd_machine PRIVATE XXH_INLINE_ALL)
target_compile_options(drd_machine PRIVATE -O2 ${DEFAULT_DEBUG_LEVEL})
target_link_libraries(drd_machine PRIVATE ${ZYDIS})
add_dependencies(drd drd_machine)
