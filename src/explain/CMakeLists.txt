sources_add(drd_core */*.c COLD *)
