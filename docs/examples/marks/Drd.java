// Reports the Raft state of a node to DRD. Needs JNA (Debian: libjna-java). See docs/marks.md.
import com.sun.jna.Function;
import com.sun.jna.Memory;
import com.sun.jna.Pointer;

final class Drd {
    private static final int MARK_CALL = 0x44524401;
    private static final Function PRCTL = Function.getFunction("c", "prctl");
    private static final boolean RECORDED = call(Pointer.NULL);

    private static boolean call(Pointer mark) {
        return PRCTL.invokeInt(new Object[] {MARK_CALL, mark, 0L}) == 0;
    }

    static void mark(long kind, long a, long b, long c, byte[] text) {
        if (!RECORDED) {
            return;
        }
        Memory m = new Memory(48 + text.length);
        m.write(0, new long[] {kind, a, b, c, Pointer.nativeValue(m) + 48, text.length}, 0, 6);
        m.write(48, text, 0, text.length);
        call(m);
    }
}
