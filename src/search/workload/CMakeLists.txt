# drd_workload, which `drd explore --server` simulates, and its fault models. drd finds both as it finds the loader.
file(GLOB WORKLOAD_SOURCES CONFIGURE_DEPENDS *.c */*.c)
file(GLOB WORKLOAD_MODELS CONFIGURE_DEPENDS */*.model)
set_property(GLOBAL PROPERTY WORKLOAD_MODELS ${WORKLOAD_MODELS}) # for the installation
foreach(model ${WORKLOAD_MODELS})
  configure_file(${model} ${PROJECT_BINARY_DIR} COPYONLY)
endforeach()

add_library(drd_workload_objects OBJECT ${WORKLOAD_SOURCES})
target_link_libraries(drd_workload_objects PUBLIC drd_core pthread)
add_executable(drd_workload)
target_link_libraries(drd_workload PRIVATE drd_workload_objects)
target_link_options(drd_workload PRIVATE LINKER:--as-needed)
add_dependencies(drd drd_workload)
