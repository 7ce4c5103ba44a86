# What `cmake --install` and `cpack` put where.
#   bin/drd, LIB/drd/{libdrd_*.so,drd_loader}   drd finds them from its own place, ../lib/drd or ../lib/*/drd
#   LIB/drd/{drd_workload,drd_machine,*.model}  likewise
#   include/drd/drd.h
#   share/man, share/bash-completion, share/fish, share/zsh   made from the table of commands
#   share/doc/drd                     README.md, docs/ and traces/, at the same paths as in the repository
if(DRD_FUZZ)
  return() # nothing that could be used
endif()
set(IN_NODES) # on a processor on which nothing is recorded
if(TARGET drd_shim)
  set(IN_NODES drd_shim drd_loader)
  foreach(target drd_compat drd_jvm drd_workload drd_machine)
    if(TARGET ${target})
      list(APPEND IN_NODES ${target})
    endif()
  endforeach()
endif()
set(DRD_MAINTAINER "The DRD maintainers <maintainers@drd.example>" CACHE STRING "Maintainer of the Debian package")
set(DOC ${CMAKE_INSTALL_DATAROOTDIR}/doc/drd)

# `cmake --install` builds nothing itself. Whoever has built the program alone gets the rest now.
install(CODE "if(NOT DRD_IS_BUILT)
    execute_process(COMMAND \"${CMAKE_COMMAND}\" --build \"${PROJECT_BINARY_DIR}\" --target install_needs
      RESULT_VARIABLE failed OUTPUT_QUIET)
  endif()
  if(failed)
    message(FATAL_ERROR \"DRD could not be built: cmake --build ${PROJECT_BINARY_DIR}\")
  endif()")
add_custom_target(install_needs)
add_dependencies(install_needs drd ${IN_NODES} pages)

install(TARGETS drd RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
install(PROGRAMS drd-ci DESTINATION ${CMAKE_INSTALL_BINDIR})
# Where Debian has private libraries, below /usr/local too. For one in lib/drd itself cpack would write scripts that call
# ldconfig.
set(PRIVATE_LIBRARIES ${CMAKE_INSTALL_LIBDIR}/drd)
if(CMAKE_LIBRARY_ARCHITECTURE)
  set(PRIVATE_LIBRARIES lib/${CMAKE_LIBRARY_ARCHITECTURE}/drd)
endif()
# A simulated Java run replays only with the agent that it was made with.
if(TARGET drd_jvm)
  install(CODE "set(agent \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${PRIVATE_LIBRARIES}/libdrd_jvm.so\")
    if(EXISTS \"\${agent}\")
      file(MD5 \"\${agent}\" sum)
      file(RENAME \"\${agent}\" \"\${agent}.\${sum}\")
    endif()")
endif()
# An archive that was unpacked here has left the libraries of another drd_machine.
install(CODE "file(REMOVE_RECURSE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${PRIVATE_LIBRARIES}/drd_machine.libraries\")")
if(IN_NODES)
  get_property(WORKLOAD_MODELS GLOBAL PROPERTY WORKLOAD_MODELS)
  install(TARGETS ${IN_NODES} LIBRARY DESTINATION ${PRIVATE_LIBRARIES} RUNTIME DESTINATION ${PRIVATE_LIBRARIES})
  install(FILES ${WORKLOAD_MODELS} ${PROJECT_BINARY_DIR}/drd_python.zip DESTINATION ${PRIVATE_LIBRARIES})
endif()
if(TARGET drd_lines)
  install(FILES ${PROJECT_BINARY_DIR}/drd_lines.jar ${PROJECT_BINARY_DIR}/drd_watch.jar DESTINATION ${PRIVATE_LIBRARIES})
endif()
install(FILES ${PROJECT_SOURCE_DIR}/include/drd/drd.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/drd)
# The header for build systems: find_package(drd) and the target drd::marks; pkg-config drd.
include(CMakePackageConfigHelpers)
install(TARGETS drd_marks EXPORT drd)
install(EXPORT drd NAMESPACE drd:: FILE drdConfig.cmake DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/cmake/drd)
write_basic_package_version_file(drdConfigVersion.cmake COMPATIBILITY SameMajorVersion ARCH_INDEPENDENT)
configure_file(drd.pc.in drd.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/drdConfigVersion.cmake DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/cmake/drd)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/drd.pc DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/pkgconfig)

# Debian wants man pages and the changelog compressed; -n: the same bytes every time.
execute_process(COMMAND date -u -R -d ${DRD_RELEASED} OUTPUT_VARIABLE DRD_RELEASED_LONG OUTPUT_STRIP_TRAILING_WHITESPACE)
configure_file(changelog.in changelog @ONLY)
configure_file(drd-ci.1.in drd-ci.1 @ONLY)
add_custom_command(OUTPUT changelog.gz pages.stamp
  COMMAND sh -c "gzip -9nc changelog >changelog.gz"
  COMMAND sh -c "rm -rf man1 && cp -r \"$1\" man1 && cp drd-ci.1 man1/ && gzip -9n man1/*" sh ${MANUALS}/man/man1
  COMMAND ${CMAKE_COMMAND} -E touch pages.stamp
  DEPENDS ${MANUALS}.stamp ${CMAKE_CURRENT_BINARY_DIR}/changelog ${CMAKE_CURRENT_BINARY_DIR}/drd-ci.1
  WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR} VERBATIM)
add_custom_target(pages ALL DEPENDS pages.stamp)
add_dependencies(pages manuals)
install(DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/man1 DESTINATION ${CMAKE_INSTALL_MANDIR})

install(DIRECTORY ${MANUALS}/bash-completion ${MANUALS}/fish DESTINATION ${CMAKE_INSTALL_DATAROOTDIR})
# Debian's zsh looks into vendor-completions for packages, into site-functions below /usr/local and elsewhere.
install(CODE "
  set(zsh site-functions)
  if(\"\${CMAKE_INSTALL_PREFIX}\" MATCHES \"/usr/*$\")
    set(zsh vendor-completions)
  endif()
  file(INSTALL \"${MANUALS}/zsh/_drd\" DESTINATION \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_DATAROOTDIR}/zsh/\${zsh}\")
  if(zsh STREQUAL vendor-completions) # a package
    file(INSTALL \"${CMAKE_CURRENT_SOURCE_DIR}/lintian-overrides\" DESTINATION
      \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_DATAROOTDIR}/lintian/overrides\" RENAME drd)
  endif()")

# Pages that are about the source tree stay there: docs/dev, and the benchmarks, whose scripts are in tests/.
install(FILES ${PROJECT_SOURCE_DIR}/README.md copyright ${CMAKE_CURRENT_BINARY_DIR}/changelog.gz DESTINATION ${DOC})
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs DESTINATION ${DOC} FILES_MATCHING
  PATTERN *.md PATTERN *.json PATTERN *.png PATTERN *.go PATTERN go.mod PATTERN explore-slurm.sh PATTERN install.sh PATTERN workload.sh
  PATTERN Cargo.toml PATTERN *.model PATTERN *.yml PATTERN entrypoint.sh PATTERN Dockerfile PATTERN Procfile PATTERN failover.sh PATTERN restart.sh
  PATTERN Makefile PATTERN test.sh PATTERN *.h PATTERN *.c PATTERN *.py PATTERN *.rs PATTERN *.java PATTERN *.js PATTERN *.probes
  PATTERN dev EXCLUDE PATTERN .drd EXCLUDE PATTERN benchmarks.md EXCLUDE)
# This page has the formats of plans and saved cases.
install(FILES ${PROJECT_SOURCE_DIR}/docs/dev/searching.md DESTINATION ${DOC}/docs/dev)
# Users' scripts also read the schemas from docs/ itself.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs/schemas/ DESTINATION ${DOC}/docs)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/traces DESTINATION ${DOC}
  FILES_MATCHING PATTERN *.md PATTERN *.drd PATTERN *.txt PATTERN *.json)
# The manual links to these files as ones to copy.
install(FILES ${PROJECT_SOURCE_DIR}/include/drd/drd.h DESTINATION ${DOC}/include/drd)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/src/inspect/probe/shipped DESTINATION ${DOC}/src/inspect/probe)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/src/run/jvm/shipped DESTINATION ${DOC}/src/run/jvm)
install(CODE "execute_process(COMMAND sh \"${CMAKE_CURRENT_SOURCE_DIR}/manual.sh\"
    \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${DOC}\" RESULT_VARIABLE failed)
  if(failed)
    message(FATAL_ERROR \"The installed manual could not be written\")
  endif()")

include(archive.cmake)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME drd)
set(CPACK_PACKAGE_VERSION ${DRD_FULL_VERSION})
set(CPACK_PACKAGE_CONTACT ${DRD_MAINTAINER})
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "deterministic replay debugger for Raft clusters")
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS 
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION devel)
set(CPACK_DEBIAN_PACKAGE_SUGGESTS gdb)
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION
"Makes a flaky test fail, records its processes without changing them, and
replays them exactly. It explains the failure: the delay that caused it, or the
Raft rule that a node broke, and the source line. It needs no root, kernel
module or hardware counters.")
find_program(SHLIBDEPS dpkg-shlibdeps)
if(SHLIBDEPS)
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
endif()
include(CPack)
