package drd;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.security.CodeSource;
import java.security.SecureClassLoader;
import java.security.cert.Certificate;

/** Loads the project's classes again, which resets their static fields. Libraries stay loaded and compiled. */
final class ProjectLoader extends SecureClassLoader {
    static final int GENERATIONS = 1 << Integer.SIZE - 1 - Place.ID_BITS;

    static {
        registerAsParallelCapable();
    }

    private final int generation = ++Hook.generation;

    ProjectLoader() {
        super(ClassLoader.getSystemClassLoader());
        Chance.forgetShared();
    }

    static int generationOf(ClassLoader loader) {
        for (ClassLoader parent = loader; parent != null; parent = parent.getParent()) {
            if (parent instanceof ProjectLoader) {
                return ((ProjectLoader) parent).generation;
            }
        }
        return 0;
    }

    /** Returns the folder or jar that has the resource, or null if it is neither. */
    private static URL locationOf(URL resource, String path) throws IOException {
        String text = resource.toString();
        if (text.startsWith("jar:")) {
            return new URL(text.substring("jar:".length(), text.indexOf("!/")));
        }
        int end = text.length();
        for (int levels = path.split("/").length; levels > 0; levels--) {
            end = text.lastIndexOf('/', end - 1);
        }
        return text.startsWith("file:") ? new URL(text.substring(0, end + 1)) : null;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            String path = name.replace('.', '/');
            URL resource = loaded != null || name.startsWith("java.") ? null : getResource(path + ".class");
            try {
                URL location = resource == null ? null : locationOf(resource, path);
                if (!Agent.project.has(path, location)) {
                    return loaded != null ? loaded : super.loadClass(name, resolve);
                }
                try (InputStream in = resource.openStream()) {
                    byte[] bytes = Agent.readAll(in);
                    return defineClass(name, bytes, 0, bytes.length, new CodeSource(location, (Certificate[]) null));
                }
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
