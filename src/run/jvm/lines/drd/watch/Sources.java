package drd.watch;

import java.util.Arrays;

/**
 * The objects and fields from which one reading of a node took its values. Only a write to one of them can change
 * the node. A node replaces its sources and does not change them, so threads can search them without a lock.
 */
final class Sources {
    private Object[] holders = new Object[32];
    private String[] fields = new String[32]; // interned; null stands for the whole object
    private int[] keys = new int[32];
    private int size;

    /** The field of the node that is being read. */
    Key key;

    void add(Object holder, String field) {
        for (int i = 0; i < size; i++) {
            if (holders[i] == holder && fields[i] == field) {
                keys[i] |= key.bit;
                return;
            }
        }
        if (size == keys.length) {
            holders = Arrays.copyOf(holders, 2 * size);
            fields = Arrays.copyOf(fields, 2 * size);
            keys = Arrays.copyOf(keys, 2 * size);
        }
        holders[size] = holder;
        fields[size] = field;
        keys[size++] = key.bit;
    }

    /** The bits of the keys that a write of this field can change. A call on the holder has no field. */
    int keysOf(Object holder, String field) {
        int found = 0;
        for (int i = 0; i < size; i++) {
            if (holders[i] == holder && (fields[i] == field || fields[i] == null)) {
                found |= keys[i];
            }
        }
        return found;
    }

    boolean hasStatic(Key wanted) {
        for (int i = 0; i < size; i++) {
            if (holders[i] instanceof Class && (keys[i] & wanted.bit) != 0) {
                return true;
            }
        }
        return false;
    }

    /** The bits of the keys that depend on any part of the holder. */
    int keysOf(Object holder) {
        int found = 0;
        for (int i = 0; i < size; i++) {
            found |= holders[i] == holder ? keys[i] : 0;
        }
        return found;
    }
}
