sources_add(drd_core report/*.c export/*.c COLD *)
sources_add(drd_cli cli/*.c views/*.c page/*.c page/page.S
  EXCEPT cli/main.c cli/file_calls.c
  COLD *)

target_sources(drd PRIVATE cli/main.c cli/file_calls.c)
set(WATCHED_CALLS open fopen opendir access stat lstat realpath mkdir mkdtemp fstat read pread write pwrite ftruncate)
list(TRANSFORM WATCHED_CALLS PREPEND -Wl,--wrap=)
target_link_options(drd PRIVATE ${WATCHED_CALLS})
target_link_options(drd PRIVATE -Wl,-z,now) # Each process that a search forks would bind the same functions again.

# The page of drd report is part of the program; it names its script and style by their hashes.
# page.S joins the files in this order.
set(PAGE_PARTS page.html page.css panes.css dom.js run.js timeline.js arrows.js diagram.js nodes.js answer.js panes.js
  pairing.js app.js)
list(TRANSFORM PAGE_PARTS PREPEND page/web/)
source_embeds(drd_cli page/page.S ${PAGE_PARTS})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PAGE_PARTS})
foreach(part ${PAGE_PARTS})
  file(READ ${part} text)
  get_filename_component(kind ${part} EXT)
  string(APPEND PAGE_TEXT${kind} "${text}")
endforeach()
string(SHA256 PAGE_css "${PAGE_TEXT.css}")
string(SHA256 PAGE_js "${PAGE_TEXT.js}")
set_property(SOURCE page/html.c TARGET_DIRECTORY drd_cli PROPERTY COMPILE_DEFINITIONS
  REPORT_CSS_SHA256="${PAGE_css}" REPORT_JS_SHA256="${PAGE_js}")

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
