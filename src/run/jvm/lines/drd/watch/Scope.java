package drd.watch;

/** The values of a probe file's names during one reading of a node. */
final class Scope {
    final Object node;
    Sources sources; // null while the hook reads an entry of a list
    Object element;  // `e`, or the variable of `for`
    Object index;    // `i`, or the key of `for`

    Scope(Object node, Sources sources) {
        this.node = node;
        this.sources = sources;
    }

    void note(Object holder, String field) {
        if (sources != null) {
            sources.add(holder, field);
        }
    }
}
