sources_add(drd_core */*.c
  EXCEPT workload/*.c # This is a program of its own.
  COLD *)
source_embeds(drd_core order/state_python.c order/pytest_state.py)

if(BUILDS_INJECTED AND NOT DRD_ASAN)
  add_subdirectory(workload)
endif()
