package sample;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

// Each printed line has the stack of its own write, as Java reports it. For tests/cli/java/java_frames.sh.
public class Stacks {
    private static final int WARM_UP = 400;
    private static final FileOutputStream OUT = new FileOutputStream(FileDescriptor.out);
    private static int shown; // While this is 0, a write is empty, but takes the same branches.

    private static byte[] stack() {
        StringBuilder text = new StringBuilder("stack");
        StackTraceElement[] all = new Throwable().getStackTrace();
        for (int i = 1; i < all.length; i++) {
            if (all[i].getClassName().startsWith("sample."))
                text.append(' ').append(all[i].getMethodName()).append(':').append(all[i].getLineNumber());
        }
        return text.append('\n').toString().getBytes();
    }

    private static void send(byte[] line) {
        try {
            OUT.write(line, 0, line.length * shown);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void print() {
        send(stack());
    }

    static class Handler {
        void handle() {
            print();
        }
    }

    // Loading this class discards the compiled code that has inlined Handler.handle.
    static class Other extends Handler {
        @Override
        void handle() {}
    }

    private static void recurse(Handler handler, int depth) {
        if (depth > 0)
            recurse(handler, depth - 1);
        else
            handler.handle();
    }

    private static void load(String name) throws ClassNotFoundException {
        Class.forName(name);
        print();
    }

    public static void reflected() {
        List.of(1).forEach(item -> print());
    }

    private static void round(Handler handler, String loaded) throws ReflectiveOperationException {
        recurse(handler, 3);
        Stacks.class.getMethod("reflected").invoke(null);
        load(loaded);
        handler.handle();
    }

    public static void main(String[] arguments) throws ReflectiveOperationException {
        Handler handler = new Handler();
        for (int i = 0; i < WARM_UP; i++)
            round(handler, "sample.Stacks");
        shown = 1;
        round(handler, "sample.Stacks$Other");
    }
}
