import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;

/** Runs a class in a loader that gets from its parent only the names that start with the property `shown`. */
public final class Bundle extends URLClassLoader {
    private Bundle(URL classes) {
        super(new URL[] {classes}, null);
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolves) throws ClassNotFoundException {
        if (name.startsWith(System.getProperty("shown"))) {
            return super.loadClass(name, resolves);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded != null ? loaded : findClass(name);
    }

    public static void main(String[] arguments) throws Exception {
        try (Bundle bundle = new Bundle(new File("classes").toURI().toURL())) {
            System.out.println(bundle.loadClass(arguments[0]).getMethod("elect").invoke(null));
        }
    }
}
