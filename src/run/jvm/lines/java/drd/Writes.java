package java.drd;

import drd.watch.Hook;

/**
 * The methods that rewritten classes call; Hook explains them. A class loader may hide any other package from its
 * classes, as those of OSGi do. But it cannot define a class in java.*, and so asks the boot loader for it.
 */
public final class Writes {
    private Writes() {}

    public static void born(Object object) {
        Hook.born(object);
    }

    public static void wrote(Object holder, String field) {
        Hook.wrote(holder, field);
    }

    public static void changed(Object container, Object key) {
        Hook.changed(container, key);
    }

    public static void rearranged(Object container) {
        Hook.rearranged(container);
    }

    public static void viewed(Object view, Object container) {
        Hook.viewed(view, container);
    }
}
