sources_add(drd_core report/*.c export/*.c COLD *)
sources_add(drd_cli cache/*.c cli/*.c doctor/*.c gdb/*.c launch/*.c outputs/*.c page/*.c views/*.c
  EXCEPT cli/main.c cli/file_calls.c
  COLD *)

target_sources(drd PRIVATE cli/main.c cli/file_calls.c)
set(WATCHED_CALLS open fopen opendir access stat lstat realpath mkdir mkdtemp fstat read pread write pwrite ftruncate
  mmap fork)
list(TRANSFORM WATCHED_CALLS PREPEND -Wl,--wrap=)
target_link_options(drd PRIVATE ${WATCHED_CALLS})
target_link_options(drd PRIVATE -Wl,-z,now) # Each process that a search forks would bind the same functions again.

# Man pages and completions, made from the table of commands; laid out as below share/.
file(GLOB MANUALS_SOURCES CONFIGURE_DEPENDS cli/manuals/*.c)
add_executable(drd_manuals ${MANUALS_SOURCES})
target_link_libraries(drd_manuals PRIVATE drd_cli)
add_custom_command(OUTPUT ${MANUALS}.stamp
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${MANUALS}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${MANUALS}
  COMMAND drd_manuals ${PROJECT_SOURCE_DIR}/docs ${DRD_RELEASED} ${MANUALS}
  COMMAND ${CMAKE_COMMAND} -E touch ${MANUALS}.stamp
  DEPENDS drd_manuals ${PROJECT_SOURCE_DIR}/docs/scripts.md)
add_custom_target(manuals ALL DEPENDS ${MANUALS}.stamp)
