package drd.watch;

import java.io.DataInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.nio.charset.StandardCharsets;
import java.security.ProtectionDomain;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Starts the hook of --watch-state (docs/dev/watch.md), and chooses the classes to rewrite. The hook has no lambda,
 * stream or regular expression, because the first use of each takes longer than the rest of its start.
 */
public final class Agent implements ClassFileTransformer {
    private static final String[] SKIPPED = {"java/", "javax/", "jdk/", "sun/", "com/sun/", "drd/"};

    static Instrumentation jvm;
    private static String jarPath;
    private static ZipFile jar;

    private final Description file; // null: guess
    private Rewriting rewriting;

    /** ASM is in a folder of the jar that the class path does not show, so the program's own copy cannot clash. */
    private static final class PrivateLoader extends ClassLoader {
        PrivateLoader() {
            super(null);
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            try {
                byte[] bytes = privateFile(name.replace('.', '/') + ".class");
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }

    private Agent(Description file) {
        this.file = file;
    }

    private static synchronized byte[] privateFile(String name) throws IOException {
        jar = jar != null ? jar : new ZipFile(jarPath);
        ZipEntry entry = jar.getEntry("private/" + name);
        if (entry == null) {
            throw new FileNotFoundException(name);
        }
        try (DataInputStream in = new DataInputStream(jar.getInputStream(entry))) {
            byte[] bytes = new byte[(int) entry.getSize()];
            in.readFully(bytes);
            return bytes;
        }
    }

    /** The text of DRD's table of names. */
    static String table() {
        try {
            return new String(privateFile("names.def"), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** `path` is that of the hook's own jar, which a class on the boot class path cannot find out cheaply. */
    public static void premain(String path, Instrumentation instrumentation) {
        String setting = System.getenv("DRD_WATCH_STATE");
        if (setting == null || jvm != null || !Output.open()) {
            return;
        }
        jvm = instrumentation;
        jarPath = path;
        Description file = setting.equals("guess") ? null : Description.ofFile(setting);
        if (file != null && file.nodeClass == null) {
            return;
        }
        Nodes.file = file;
        jvm.addTransformer(new Agent(file), false);
    }

    /** A JVM without Raft, such as a build tool, never loads ASM. */
    private synchronized Rewriting rewriting() throws ReflectiveOperationException {
        if (rewriting == null) {
            ClassLoader loader = new PrivateLoader();
            rewriting = (Rewriting) loader.loadClass("drd.watch.rewrite.Rewriter").getConstructor().newInstance();
        }
        return rewriting;
    }

    private static boolean isSkipped(ClassLoader loader, String name) {
        if (loader == null || name == null || loader instanceof PrivateLoader) {
            return true;
        }
        for (String start : SKIPPED) {
            if (name.startsWith(start)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] bytes) {
        if (isSkipped(loader, name)) {
            return null;
        }
        String dotted = name.replace('/', '.');
        try {
            boolean isNode = file != null && Fields.isNamed(dotted, file.nodeClass);
            if (!isNode && !ClassFilter.mayBeRaft(name, bytes)) {
                return null;
            }
            // The JVM would ask for this class at the first write. If the loader refuses, the class stays as it is.
            Class.forName("java.drd.Writes", false, loader);
            return file == null ? rewriting().rewrite(bytes, null, false)
                                : rewriting().rewrite(bytes, file.names, file.hasCalls);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            Output.problem("cannot rewrite the class " + dotted + " (" + e + "), so DRD sees its writes late");
            return null;
        }
    }
}
