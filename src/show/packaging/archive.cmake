# The target `archive`: drd-VERSION-linux-ARCHITECTURE.tar.gz and its checksum. The programs in it are linked statically, so
# they need nothing from the machine but the kernel. Only drd_machine is not, and archive.sh adds its libraries.

# Each item lists the names that one library has in different releases.
set(STATIC_NAMES sqlite3 uv_a,uv jansson expat dw elf nghttp2 nettle msgpack-c,msgpackc iberty xxhash zstd lzma bz2 z)
foreach(item ${STATIC_NAMES})
  string(REGEX REPLACE "([^,]+)" "lib\\1.a" names ${item})
  string(REPLACE , ";" names ${names})
  string(MAKE_C_IDENTIFIER "STATIC_${item}" variable)
  find_library(${variable} NAMES ${names})
  mark_as_advanced(${variable})
  if(${variable})
    list(APPEND STATIC_LIBRARIES ${${variable}})
  else()
    list(GET names 0 name)
    list(APPEND STATIC_MISSING ${name})
  endif()
endforeach()

if(TARGET drd_hook AND NOT TARGET drd_machine)
  list(APPEND STATIC_MISSING "libZydis.so (version 4)")
endif()

if(STATIC_MISSING OR DRD_ASAN)
  set(reason "it cannot be linked with DRD_ASAN")
  if(STATIC_MISSING)
    set(reason "libraries are missing:" ${STATIC_MISSING} "- install the packages in docs/install.md, and run cmake again")
  endif()
  add_custom_target(archive COMMAND ${CMAKE_COMMAND} -E echo "The archive cannot be built:" ${reason}
                            COMMAND ${CMAKE_COMMAND} -E false VERBATIM)
  return()
endif()

function(add_static_program name objects)
  add_executable(${name} EXCLUDE_FROM_ALL ${ARGN} static_libc.c $<TARGET_OBJECTS:${objects}>)
  target_include_directories(${name} PRIVATE $<TARGET_PROPERTY:drd_core,INTERFACE_INCLUDE_DIRECTORIES>)
  target_link_libraries(${name} PRIVATE $<TARGET_FILE:drd_core> ${STATIC_LIBRARIES} m pthread dl)
  target_link_options(${name} PRIVATE -static-pie
    LINKER:--gc-sections,--wrap=dlopen,--wrap=getpwuid_r,--wrap=getgrgid_r,--wrap=getaddrinfo)
  add_dependencies(${name} drd_core ${objects})
endfunction()

add_static_program(drd_static drd_cli ${PROJECT_SOURCE_DIR}/src/show/cli/main.c)
if(TARGET drd_workload)
  add_static_program(drd_workload_static drd_workload_objects)
  add_dependencies(drd_static drd_workload_static)
endif()

add_custom_target(archive
  COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/archive.sh ${CMAKE_COMMAND} ${PROJECT_BINARY_DIR}
    drd-${PROJECT_VERSION}-linux-${CMAKE_SYSTEM_PROCESSOR} ${DRD_RELEASED} $<TARGET_FILE:drd_static> ${CMAKE_C_COMPILER}
    ${STATIC_LIBRARIES}
  VERBATIM)
add_dependencies(archive drd_static install_needs)
