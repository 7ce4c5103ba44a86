package drd;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.net.URL;
import java.nio.file.Paths;
import java.security.ProtectionDomain;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** The Java agent. It rewrites the project's classes as they are loaded, so that threads can sleep at their lines. */
public final class Agent implements ClassFileTransformer {
    static Project project; // null: the agent does nothing

    private final Rewriting rewriting;
    private final boolean isSimulated;

    /** ASM is in a folder of the jar that the class path does not show, so the project's own copy cannot clash. */
    private static final class PrivateLoader extends ClassLoader {
        private final ZipFile jar;

        PrivateLoader(ZipFile jar) {
            super(Agent.class.getClassLoader());
            this.jar = jar;
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            Class<?> loaded = findLoadedClass(name);
            ZipEntry entry = jar.getEntry("private/" + name.replace('.', '/') + ".class");
            if (loaded != null || entry == null) {
                return loaded != null ? loaded : super.loadClass(name, resolve);
            }
            try (InputStream in = jar.getInputStream(entry)) {
                byte[] bytes = readAll(in);
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }

    private Agent(Rewriting rewriting, boolean isSimulated) {
        this.rewriting = rewriting;
        this.isSimulated = isSimulated;
    }

    static byte[] readAll(InputStream in) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        byte[] part = new byte[16384];
        for (int length = in.read(part); length > 0; length = in.read(part)) {
            all.write(part, 0, length);
        }
        return all.toByteArray();
    }

    public static void premain(String option, Instrumentation jvm) throws Exception {
        long[] plan = Shim.plan();
        if (plan == null || project != null) { // A second copy of the agent would count each visit twice.
            return;
        }
        boolean isSimulated = (plan[0] & Shim.SIMULATED) != 0;
        project = new Project(System.getProperty("drd.test", ""));
        Hook.policy = new PlanPolicy(plan);
        Hook.test = Thread.currentThread();
        Computing.isTimed = isSimulated;
        Computing.begin(plan[2]);
        Chance.begin(plan[2]);

        URL jar = Agent.class.getProtectionDomain().getCodeSource().getLocation();
        ClassLoader loader = new PrivateLoader(new ZipFile(Paths.get(jar.toURI()).toFile()));
        Object rewriter = Class.forName("drd.rewrite.Rewriter", true, loader).getConstructor().newInstance();
        // The JVM keeps the result of this kind of transformer when Mockito retransforms a class.
        jvm.addTransformer(new Agent((Rewriting) rewriter, isSimulated), false);
    }

    private static boolean seesHook(ClassLoader loader) {
        for (ClassLoader parent = loader; parent != null; parent = parent.getParent()) {
            if (parent == Agent.class.getClassLoader()) {
                return true;
            }
        }
        return false;
    }

    /** If this throws, as for a method that has become too large, the JVM loads the class unchanged. */
    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] bytes) {
        if (name == null || domain == null || domain.getCodeSource() == null || !seesHook(loader)) {
            return null;
        }
        URL location = domain.getCodeSource().getLocation();
        if (!project.has(name, location)) {
            return isSimulated && !name.startsWith("drd/") && !(loader instanceof PrivateLoader)
                ? rewriting.rewriteLoops(bytes)
                : null;
        }
        String testMethod = Project.isTestCode(name, location) ? project.testMethod : null;
        return rewriting.rewrite(bytes, ProjectLoader.generationOf(loader), testMethod, isSimulated);
    }
}
