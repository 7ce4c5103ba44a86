# DRD_ASAN and DRD_FUZZ. The code that runs inside other processes gets no sanitizer.
if(DRD_ASAN OR DRD_FUZZ)
  foreach(target drd_core drd_cli drd)
    target_compile_options(${target} PUBLIC -fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer)
    target_link_options(${target} PUBLIC -fsanitize=address,undefined)
  endforeach()
endif()
if(DRD_ASAN)
  # The sanitizers add 20 MB of tables with pointers, which a movable program relocates at each start.
  target_compile_options(drd_core PRIVATE -fno-pie)
  target_link_options(drd_core PUBLIC -no-pie)
  # AddressSanitizer reports these faults too, and checking them twice slows the compiler down.
  target_compile_options(drd_core PRIVATE -fno-sanitize=null,object-size)
endif()
if(DRD_FUZZ)
  target_compile_options(drd_core PUBLIC -fsanitize=fuzzer-no-link)
endif()
