package drd.watch;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Writes the hook's lines to /dev/null, where only the recording sees them. */
final class Output {
    private static final int FRAMES = 8;
    private static final Set<String> problems = ConcurrentHashMap.newKeySet();
    private static FileOutputStream out; // An interrupt would close a channel.

    private Output() {}

    static boolean open() {
        try {
            out = new FileOutputStream("/dev/null");
        } catch (IOException e) {
            return false;
        }
        write(begin());
        return true;
    }

    static StringBuilder begin() {
        return new StringBuilder("DRD state {\"hook\": \"java\"");
    }

    static StringBuilder key(StringBuilder line, String key) {
        return line.append(", \"").append(key).append("\": ");
    }

    static void write(StringBuilder line) {
        try {
            out.write(line.append("}\n").toString().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            // The program has closed the descriptor, so nothing can report that.
        }
    }

    static void problem(String text) {
        if (problems.add(text)) {
            write(value(key(begin(), "problem"), text));
        }
    }

    /** Appends null, a Long, a String or a list of those, as JSON. */
    static StringBuilder value(StringBuilder line, Object value) {
        if (value instanceof List) {
            String separator = "";
            line.append('[');
            for (Object item : (List<?>) value) {
                value(line.append(separator), item);
                separator = ", ";
            }
            return line.append(']');
        }
        if (!(value instanceof String)) {
            return line.append(value);
        }
        line.append('"');
        for (char letter : ((String) value).toCharArray()) {
            if (letter == '\n') {
                line.append("\\n");
            } else if (letter < ' ') {
                line.append(letter < 16 ? "\\u000" : "\\u00").append(Integer.toHexString(letter));
            } else {
                line.append(letter == '"' || letter == '\\' ? "\\" : "").append(letter);
            }
        }
        return line.append('"');
    }

    /** The calling thread's frames, without the hook's frames and the accessors that javac adds. */
    static String stack() {
        StringBuilder text = new StringBuilder();
        int frames = 0;
        for (StackTraceElement frame : new Throwable().getStackTrace()) {
            if (Hook.isOwn(frame) || frame.getMethodName().startsWith("access$")) {
                continue;
            }
            text.append(frames == 0 ? "" : "\n").append(frame.getClassName()).append('.');
            text.append(frame.getMethodName()).append('(');
            text.append(frame.getFileName() == null ? "Unknown Source" : frame.getFileName());
            text.append(frame.getLineNumber() > 0 ? ":" + frame.getLineNumber() : "").append(')');
            if (++frames == FRAMES) {
                break;
            }
        }
        return text.toString();
    }
}
