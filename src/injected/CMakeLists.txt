# What runs inside a node: no library, not even libc.
if(NOT BUILDS_INJECTED)
  return()
endif()
set(TRACE ${PROJECT_SOURCE_DIR}/src/base/trace)

# The loader, and the gate that it puts before each program. No libc, at a fixed place out of the way of all programs, which
# the address plan in loader/loader.h names. --no-relax: ld takes references across 2 GiB for wrong ones.
file(GLOB SHIM_SOURCES CONFIGURE_DEPENDS shim/*.c shim/arch/${CMAKE_SYSTEM_PROCESSOR}/*.[cS])
file(GLOB LOADER_SOURCES CONFIGURE_DEPENDS loader/*.[cS] loader/arch/${CMAKE_SYSTEM_PROCESSOR}/*.[cS])
add_executable(drd_loader ${TRACE}/calls.c ${TRACE}/effects.c ${TRACE}/program.c ${SHIM_SOURCES}
  $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},x86_64>:${TRACE}/instruction.c> ${LOADER_SOURCES})
target_include_directories(drd_loader PRIVATE ${AREAS} ${PUBLIC_HEADERS})
target_compile_options(drd_loader PRIVATE -O2 -ffunction-sections -ffreestanding -fno-stack-protector -fno-builtin
  $<IF:$<C_COMPILER_ID:GNU>,-fno-tree-loop-distribute-patterns,-Wno-null-pointer-arithmetic> -fpie -fomit-frame-pointer -mgeneral-regs-only -U_FORTIFY_SOURCE
  $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},aarch64>:-mno-outline-atomics>) # else libgcc's functions choose the instruction
target_link_options(drd_loader PRIVATE -static -no-pie -nostdlib -Wl,--no-relax -Wl,-z,noexecstack
  -Wl,-T,${CMAKE_CURRENT_SOURCE_DIR}/loader/hot.ld -Wl,--sort-section=name -Wl,-Ttext-segment=0x7e8000000000
  -Wl,-z,noseparate-code -Wl,-z,norelro)
set_target_properties(drd_loader PROPERTIES LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/loader/hot.ld)

# The way back into a recording for children of unrecorded programs: its constructor is the first of all.
add_library(drd_shim MODULE preload/back.c ${TRACE}/program.c)
target_include_directories(drd_shim PRIVATE ${AREAS})
target_compile_options(drd_shim PRIVATE -O2 -fno-stack-protector -U_FORTIFY_SOURCE)
target_link_options(drd_shim PRIVATE -Wl,-z,initfirst -Wl,-z,now -Wl,-z,relro -Wl,-z,noexecstack)
add_dependencies(drd drd_shim drd_loader)

# The shim of DRD's first recordings, which came into a process by LD_PRELOAD: replays of those need it, and nothing else does.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  file(GLOB COMPAT_SOURCES CONFIGURE_DEPENDS compat/*.c compat/arch/*.S)
  add_library(drd_compat MODULE ${COMPAT_SOURCES})
  target_include_directories(drd_compat PRIVATE ${AREAS} ${PUBLIC_HEADERS})
  target_compile_options(drd_compat PRIVATE -O2 -ffreestanding -fno-stack-protector -fno-builtin
    $<$<C_COMPILER_ID:GNU>:-fno-tree-loop-distribute-patterns>
    -ftls-model=initial-exec -fexceptions -fomit-frame-pointer -mno-avx -U_FORTIFY_SOURCE)
  target_link_options(drd_compat PRIVATE -nostdlib -Wl,-z,initfirst -Wl,-z,now -Wl,-z,relro -Wl,-z,noexecstack)
  add_dependencies(drd drd_compat)
endif()
