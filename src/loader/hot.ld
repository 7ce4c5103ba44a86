/* The functions that most calls go through lie together. Behind a system call the processor has to find each page of
 * them anew, and in a simulated world another process has run meanwhile. perf(1) says which they are: samples by symbol,
 * of tests/bench/simulate.sh and record.sh. A name that is gone does no harm. */
SECTIONS
{
    /* The gate comes first, and so at one address in each build: a seccomp filter that lets it through outlives exec. */
    .drdsys : { *(.drdsys) *(.drdsys.here) *(.drdsys.end) }
    .text.often : {
        /* the short way, in the order in which an event loop needs it */
        *(.text.site_enter .text.site_enter.*)
        *(.text.shim_copy .text.shim_copy.*)
        *(.text.site_call .text.site_call.*)
        *(.text.quick_wide .text.quick_wide.*)
        *(.text.mapped_may_be .text.mapped_may_be.*)
        *(.text.common_may_be .text.common_may_be.*)
        *(.text.stream_stamp .text.stream_stamp.*)
        *(.text.monotonic_now .text.monotonic_now.*)
        *(.text.vdso_clock .text.vdso_clock.*)
        *(.text.vdso_call .text.vdso_call.*)
        *(.text.live_clock .text.live_clock.*)
        *(.text.stream_publish .text.stream_publish.*)
        *(.text.baton_release .text.baton_release.*)
        *(.text.baton_acquire .text.baton_acquire.*)
        *(.text.holder_set .text.holder_set.*)
        *(.text.mark_make .text.mark_make.*)
        *(.text.event_mark_write .text.event_mark_write.*)
        *(.text.mark_pack .text.mark_pack.*)
        *(.text.quick_call .text.quick_call.*)
        *(.text.quick_submit .text.quick_submit.*)
        *(.text.quick_getevents .text.quick_getevents.*)
        *(.text.put_aio_head .text.put_aio_head.*)
        *(.text.repeated_room .text.repeated_room.*)
        *(.text.repeated_put .text.repeated_put.*)
        *(.text.repeated_end .text.repeated_end.*)
        *(.text.put_bytes .text.put_bytes.*)
        *(.text.memcpy .text.memcpy.*)
        *(.text.try_any_transfer .text.try_any_transfer.*)
        *(.text.try_any_poll .text.try_any_poll.*)
        *(.text.quick_other .text.quick_other.*)
        /* in the simulated world */
        *(.text.baton_is_free .text.baton_is_free.*)
        *(.text.descriptor_blocks .text.descriptor_blocks.*)
        *(.text.descriptors_connecting .text.descriptors_connecting.*)
        *(.text.faults_refuse .text.faults_refuse.*)
        *(.text.inputs_each .text.inputs_each.*)
        *(.text.lease_answers .text.lease_answers.*)
        *(.text.loader_trap_end .text.loader_trap_end.*)
        *(.text.mail_ask .text.mail_ask.*)
        *(.text.mask_now .text.mask_now.*)
        *(.text.reads .text.reads.*)
        *(.text.simulated_call .text.simulated_call.*)
        *(.text.simulated_clock .text.simulated_clock.*)
        *(.text.simulated_lease .text.simulated_lease.*)
        *(.text.simulated_turn .text.simulated_turn.*)
        *(.text.writes .text.writes.*)
        *(.text.written_by_failure .text.written_by_failure.*)
        /* in both */
        *(.text.call_opens .text.call_opens.*)
        *(.text.call_shape .text.call_shape.*)
        *(.text.call_waits .text.call_waits.*)
        *(.text.descriptors_note .text.descriptors_note.*)
        *(.text.event_call .text.event_call.*)
        *(.text.event_timer .text.event_timer.*)
        *(.text.function_timer .text.function_timer.*)
        *(.text.gate_before .text.gate_before.*)
        *(.text.gate_call .text.gate_call.*)
        *(.text.gate_trap .text.gate_trap.*)
        *(.text.input_int .text.input_int.*)
        *(.text.input_next .text.input_next.*)
        *(.text.inputs_size .text.inputs_size.*)
        *(.text.inputs_write .text.inputs_write.*)
        *(.text.live_call .text.live_call.*)
        *(.text.live_raw .text.live_raw.*)
        *(.text.live_wait .text.live_wait.*)
        *(.text.output_next .text.output_next.*)
        *(.text.outputs_size .text.outputs_size.*)
        *(.text.outputs_write .text.outputs_write.*)
        *(.text.put_text .text.put_text.*)
        *(.text.record_inputs .text.record_inputs.*)
        *(.text.record_result .text.record_result.*)
        *(.text.sandbox_entered .text.sandbox_entered.*)
        *(.text.sandbox_makes_wait .text.sandbox_makes_wait.*)
        *(.text.stream_event .text.stream_event.*)
        *(.text.stream_put .text.stream_put.*)
        *(.text.strlen .text.strlen.*)
        *(.text.text_append .text.text_append.*)
        /* where the kernel answers */
        *(.text.common_written .text.common_written.*)
        *(.text.loader_answers .text.loader_answers.*)
        *(.text.mapped_changed .text.mapped_changed.*)
        *(.text.object_of .text.object_of.*)
        *(.text.signals_answer .text.signals_answer.*)
        *(.text.text_equal .text.text_equal.*)
        *(.text.text_starts .text.text_starts.*)
    }
}
INSERT BEFORE .text;

/* So does what they look at: the few words of .data, all that is OFTEN, and the first descriptors. */
SECTIONS
{
    .bss.often : { *(.bss.a) *(.bss.descriptors) }
}
INSERT BEFORE .bss;

ASSERT(_end <= 0x7e8000380000, "the loader reaches into TRAMPOLINES_PLACE of loader.h")
ASSERT(shim_gate_end - shim_gate_begin == 4096, "the gate is one page in each build")
