# drd_lines.jar, the Java agent. It needs a JDK and ASM, and DRD builds without it.
get_filename_component(JDK ${JVMTI_HEADERS} DIRECTORY)
find_program(JAVAC javac HINTS ${JDK}/bin)
find_program(JAR jar HINTS ${JDK}/bin)
find_file(ASM_JAR asm.jar PATHS /usr/share/java PATH_SUFFIXES objectweb-asm)
find_file(ASM_TREE_JAR asm-tree.jar PATHS /usr/share/java PATH_SUFFIXES objectweb-asm)
find_file(ASM_LICENCE NAMES copyright LICENSE.txt PATHS /usr/share/doc/libasm-java /usr/share/licenses/objectweb-asm NO_DEFAULT_PATH)
if(NOT JAVAC OR NOT JAR OR NOT ASM_JAR OR NOT ASM_TREE_JAR)
  message(STATUS "No sleeps at Java lines: they need javac, jar and ASM (libasm-java)")
  return()
endif()

set(FOR_JAVA_8 --release 8)
if(EXISTS ${JDK}/lib/tools.jar) # Only JDK 8 has this file, and its javac lacks that option.
  set(FOR_JAVA_8)
endif()

file(GLOB_RECURSE JAVA_SOURCES CONFIGURE_DEPENDS *.java)
set(LINES_JAR ${PROJECT_BINARY_DIR}/drd_lines.jar)
set(CLASSES ${CMAKE_CURRENT_BINARY_DIR}/classes)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/manifest "Premain-Class: drd.Agent\n")
set(LICENCE_COPY ${CMAKE_COMMAND} -E true)
if(ASM_LICENCE)
  set(LICENCE_COPY ${CMAKE_COMMAND} -E copy ${ASM_LICENCE} ${CLASSES}/private/copyright)
endif()
# The folder `private` is for the agent's own class loader.
add_custom_command(OUTPUT ${LINES_JAR}
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${CLASSES}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${CLASSES}/private/drd
  COMMAND ${JAVAC} -J-XX:TieredStopAtLevel=1 ${FOR_JAVA_8} -Xlint:all,-options,-path
    -cp ${ASM_JAR}:${ASM_TREE_JAR} -d ${CLASSES} ${JAVA_SOURCES}
  COMMAND ${CMAKE_COMMAND} -E rename ${CLASSES}/drd/rewrite ${CLASSES}/private/drd/rewrite
  COMMAND ${CMAKE_COMMAND} -E chdir ${CLASSES}/private ${CMAKE_COMMAND} -E tar xf ${ASM_JAR} org
  COMMAND ${CMAKE_COMMAND} -E chdir ${CLASSES}/private ${CMAKE_COMMAND} -E tar xf ${ASM_TREE_JAR} org
  COMMAND ${LICENCE_COPY}
  COMMAND ${JAR} cfm0 ${LINES_JAR} manifest -C ${CLASSES} .
  DEPENDS ${JAVA_SOURCES} ${ASM_JAR} ${ASM_TREE_JAR} VERBATIM)
add_custom_target(drd_lines DEPENDS ${LINES_JAR})
add_dependencies(drd_jvm drd_lines)
