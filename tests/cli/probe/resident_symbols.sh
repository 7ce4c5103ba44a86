#!/bin/sh
# The resident engine is linked with undefined symbols, which are null pointers. A process that calls one gives up, and drd
# silently takes the slower way. So a new undefined symbol fails here. A listed symbol may be absent from a build.
#   resident_symbols.sh BUILD SCRATCH
set -eu
[ "$(uname -m)" = x86_64 ] || { echo "only x86-64 has probes"; exit 77; }

# The engine has no DWARF, and reads Go's own tables.
debug_information='
    build_id_debug_file_of dwarf_aggregate_size dwarf_attr dwarf_attr_integrate dwarf_begin dwarf_cfi_addrframe
    dwarf_cfi_end dwarf_child dwarf_cu_getdwarf dwarf_die_addr_die dwarf_diecu dwarf_diename dwarf_end dwarf_entrypc
    dwarf_filesrc dwarf_formaddr dwarf_formflag dwarf_formref_die dwarf_formstring dwarf_formudata dwarf_frame_cfa
    dwarf_get_units dwarf_getcfi dwarf_getcfi_elf dwarf_getlocation dwarf_getlocation_addr dwarf_getlocation_attr
    dwarf_getsrcfiles dwarf_getsrclines dwarf_hasattr dwarf_haspc dwarf_lineaddr dwarf_linebeginstatement dwarf_lineno
    dwarf_lineprologueend dwarf_linesrc dwarf_onesrcline dwarf_peel_type dwarf_ranges dwarf_siblingof dwarf_srclang
    dwarf_tag elf_begin elf_end elf_getdata elf_nextscn elf_strptr elf_version gelf_getshdr gelf_getsym scopes_body
    dwarf_getalt elf_getscn gelf_fsize
    dwarf_decl_file dwarf_dieoffset dwarf_getlocations dwarf_lowpc instruction_read scopes_directory scopes_find unit_owner'
# Only a test in another language than Go has a suite, or sets a node's fields.
native_tests='
    code_tests_file dwarf_getsrc_die operand_find rust_name scopes_declaration_file suite_has_program
    suite_is_in_program suite_of suite_test_at tracer_memory tracer_unwinder unwinder_destroy unwinder_name unwinder_trace'
# Errors and rare paths use these, and are left to drd. Some compiler flags bring __assert_fail and fopen64.
c_library='
    __assert_fail exit fclose ferror fileno fmemopen fnmatch fopen fopen64 fprintf fputs fread fstat fstat64 munmap putc
    stderr stdin strerror strverscmp'
# Only drd itself reads runs, traces processes, masks secrets and converts files.
drd_only='
    descriptors_create descriptors_destroy descriptors_get descriptors_output descriptors_see descriptors_wants
    stream_next_wanted tracer_hit_was_queued tracer_mute_until tracer_queue_allow tracer_queue_by_object
    tracer_queue_calls tracer_queue_set tracer_queue_while
    mask_bytes mask_truncated stream_close stream_next stream_open tracer_read
    basis_aid fields_text plain_prefix_length'

symbols=$(nm -P "$1/drd_hook")
echo "$symbols" | grep -q '^hook_enter ' || { echo "drd_hook has no symbol table"; exit 1; }

# shellcheck disable=SC2086
known=$(printf '%s\n' $debug_information $native_tests $c_library $drd_only)
new=$(echo "$symbols" | awk '$2 == "U" { print $1 }' | grep -vxF "$known") || exit 0
echo "The resident engine has new undefined symbols:"
echo "$new"
echo "Define them in src/inspect/resident, or add their file to ENGINE_SOURCES in src/inspect/hook/CMakeLists.txt."
echo "If the engine never needs them, list them in tests/cli/probe/resident_symbols.sh."
exit 1
