# The code that probes put into a replayed process: a flat image, which becomes part of drd. It has a second build of the
# probe engine. What that would need of other files and libraries stays a null pointer: see ../resident/libc.c.
set(SRC ${PROJECT_SOURCE_DIR}/src)
file(GLOB ENGINE_SOURCES CONFIGURE_DEPENDS ${SRC}/inspect/probe/*.c ${SRC}/inspect/values/*.c)
list(FILTER ENGINE_SOURCES EXCLUDE REGEX "/(apply|decrypt|fault_sites|layout|moves|origins_(encoding|read|stored)|process_files|resident|rows|shipped|succession|tls_keys)\\.c$")
foreach(name read/protocol/client read/protocol/entry read/sources/facts read/protocol/names read/sources/sample_log
    run/program/go run/program/go_file
    run/program/go_types run/program/pclntab base/store/fault base/util/alloc base/util/args base/util/buffer base/util/error
    base/util/map base/util/secret_value base/util/text base/util/text_parts base/util/textfile
    base/trace/instruction base/trace/instruction_operands)
  list(APPEND ENGINE_SOURCES ${SRC}/${name}.c)
endforeach()
add_library(drd_engine OBJECT ${ENGINE_SOURCES})
set(HOT_SOURCES ${ENGINE_SOURCES})
list(FILTER HOT_SOURCES INCLUDE REGEX "/src/(read/(protocol|sources)/[^/]+|base/store/[^/]+|base/util/map\\.c)$")
set_source_files_properties(${HOT_SOURCES} PROPERTIES COMPILE_OPTIONS ${HEAVY_OPTIMIZATION})
set_target_properties(drd_engine PROPERTIES EXPORT_COMPILE_COMMANDS OFF) # The linter sees these files in drd_core.
target_include_directories(drd_engine PUBLIC ${AREAS} ${PUBLIC_HEADERS} ${DEPS_INCLUDE_DIRS})
target_compile_definitions(drd_engine PUBLIC XXH_INLINE_ALL __NO_CTYPE)
target_compile_options(drd_engine PUBLIC -O2 ${DEFAULT_DEBUG_LEVEL} -ffreestanding -fno-builtin -fno-stack-protector -fcf-protection=none -mno-avx
  -fPIC -fno-plt -ffunction-sections -fdata-sections -U_FORTIFY_SOURCE
  $<$<C_COMPILER_ID:GNU>:-fno-tree-loop-distribute-patterns> $<$<COMPILE_LANGUAGE:C>:-includeresident/builtin.h>)
# Copies of a struct value in 16-byte pieces wait for the stores of its members, which took a third of the engine's time.
target_compile_options(drd_engine PRIVATE -fno-tree-slp-vectorize $<$<C_COMPILER_ID:GNU>:-mtune-ctrl=^sse_unaligned_load_optimal>)

file(GLOB RESIDENT_SOURCES CONFIGURE_DEPENDS ${SRC}/inspect/resident/*.c)
add_executable(drd_hook enter.S hook.c ${RESIDENT_SOURCES})
set_source_files_properties(hook.c PROPERTIES COMPILE_OPTIONS "-mgeneral-regs-only;-mno-red-zone")
target_link_libraries(drd_hook PRIVATE drd_engine gcc)
target_link_options(drd_hook PRIVATE -static -no-pie -nostdlib -Wl,--build-id=none -Wl,--no-relax -Wl,--gc-sections
  -Wl,--unresolved-symbols=ignore-all -Wl,-T,${CMAKE_CURRENT_SOURCE_DIR}/hook.ld)
set_target_properties(drd_hook PROPERTIES LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/hook.ld)

add_custom_command(OUTPUT ${HOOK_IMAGE} DEPENDS drd_hook COMMAND ${CMAKE_OBJCOPY} -O binary $<TARGET_FILE:drd_hook> ${HOOK_IMAGE})
add_custom_target(drd_hook_image DEPENDS ${HOOK_IMAGE})
add_dependencies(drd_core drd_hook_image)
