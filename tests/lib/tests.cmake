# The functions that add tests, and that describe them to tests/run.sh.

# Each line of costs.txt becomes a variable, such as cost_of_cli/why.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/costs.txt)
file(STRINGS ${PROJECT_SOURCE_DIR}/tests/costs.txt cost_lines)
foreach(line IN LISTS cost_lines)
  if(line MATCHES "^([^# ]+) ([0-9]+)")
    set(cost_of_${CMAKE_MATCH_1} ${CMAKE_MATCH_2})
  endif()
endforeach()

# test_add(NAME COMMAND...): the test leaves its processor time in BUILD/times/NAME. ctest starts expensive tests first,
# so that no processor is idle at the end.
function(test_add name)
  add_test(NAME ${name} COMMAND sh ${PROJECT_SOURCE_DIR}/tests/tools/timed.sh ${PROJECT_BINARY_DIR}/times/${name} ${ARGN})
  if(DEFINED cost_of_${name})
    set_tests_properties(${name} PROPERTIES COST ${cost_of_${name}})
  endif()
endfunction()

# test_is_long(NAME SOURCE REASON): a landing runs the test if the file SOURCE has changed.
function(test_is_long name source reason)
  get_filename_component(source ${source} ABSOLUTE)
  if(NOT EXISTS ${source})
    message(FATAL_ERROR "The source of the test ${name} does not exist: ${source}")
  endif()
  file(RELATIVE_PATH source ${PROJECT_SOURCE_DIR} ${source})
  set_property(TEST ${name} APPEND PROPERTY LABELS long)
  set_property(GLOBAL APPEND_STRING PROPERTY TEST_LONG "${name} ${source}\n")
endfunction()

# The needs go into needs.txt, one line per call. As labels, they would match patterns such as `-L cli`.
function(test_needs name)
  list(JOIN ARGN " " words)
  set_property(GLOBAL APPEND_STRING PROPERTY TEST_NEEDS "${name} ${words}\n")
endfunction()

function(test_lists_write)
  get_property(lines GLOBAL PROPERTY TEST_NEEDS)
  file(WRITE ${PROJECT_BINARY_DIR}/tests/needs.txt "${lines}")
  get_property(lines GLOBAL PROPERTY TEST_LONG)
  file(WRITE ${PROJECT_BINARY_DIR}/tests/long.txt "${lines}")
endfunction()
