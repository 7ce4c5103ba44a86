# The commit, so that a package that was built later is newer: 0.2.0+git20270103160638.c00d73b. A source without .git has none.
set(DRD_FULL_VERSION ${PROJECT_VERSION})
execute_process(COMMAND ${CMAKE_COMMAND} -E env TZ=UTC git -C ${PROJECT_SOURCE_DIR} log -1 --abbrev=7 --date=format-local:%Y%m%d%H%M%S --format=%cd.%h
  OUTPUT_VARIABLE DRD_COMMIT OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(DRD_COMMIT AND EXISTS ${PROJECT_SOURCE_DIR}/.git)
  set(DRD_FULL_VERSION ${PROJECT_VERSION}+git${DRD_COMMIT})
  # Runs store the commit, so a build after a pull must not keep the old one. Git's log of HEAD changes with each commit.
  execute_process(COMMAND git -C ${PROJECT_SOURCE_DIR} rev-parse --absolute-git-dir OUTPUT_VARIABLE git_dir OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(EXISTS ${git_dir}/logs/HEAD)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${git_dir}/logs/HEAD)
  endif()
endif()
