# drd_python.zip, the hook of --watch-state for Python. Python writes no .pyc for a zip, so each run reads the same files.
file(GLOB HOOK_SOURCES RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.py drd_watch/*.py)
set(HOOK_ZIP ${PROJECT_BINARY_DIR}/drd_python.zip)
# A run records the bytes of the zip, so they must not depend on the time of the build.
add_custom_command(OUTPUT ${HOOK_ZIP}
  COMMAND ${CMAKE_COMMAND} -E env TZ=UTC SOURCE_DATE_EPOCH=946684800 ${CMAKE_COMMAND} -E tar cf ${HOOK_ZIP} --format=zip ${HOOK_SOURCES}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  DEPENDS ${HOOK_SOURCES} VERBATIM)
add_custom_target(drd_python DEPENDS ${HOOK_ZIP})
add_dependencies(drd drd_python)
