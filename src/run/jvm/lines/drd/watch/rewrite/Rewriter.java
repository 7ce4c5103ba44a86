package drd.watch.rewrite;

import drd.watch.ClassFacts;
import drd.watch.Names;
import drd.watch.Rewriting;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/** Rewrites a class file. It adds no field and no method, so reflection and serialization see the same class. */
public final class Rewriter implements Rewriting {
    private static final int VERSION = 7; // the offset of the major version's low byte

    /** The class that is being rewritten. */
    static final class Owner extends ClassVisitor {
        final String name;
        final Set<String> names;
        final boolean reportsAllCalls;
        boolean hasFields, hasStatics, isChanged;

        private final List<String> methods = new ArrayList<>();
        private final int[] locals;

        Owner(ClassReader reader, ClassWriter writer, Set<String> names, boolean reportsAllCalls) {
            super(Opcodes.ASM9, writer);
            this.name = reader.getClassName();
            this.names = names;
            this.reportsAllCalls = reportsAllCalls;
            this.locals = localsOfMethods(reader);
        }

        @Override
        public FieldVisitor visitField(int access, String field, String type, String signature, Object constant) {
            if (constant != null && (access & Opcodes.ACC_STATIC) != 0) {
                ClassFacts.noteConstant(name.replace('/', '.'), field, constant);
            } else if ((access & Opcodes.ACC_STATIC) == 0) {
                hasFields |= (access & Opcodes.ACC_SYNTHETIC) == 0;
            } else if ((access & (Opcodes.ACC_ENUM | Opcodes.ACC_SYNTHETIC)) == 0 && Names.isOfNode(field)) {
                hasStatics |= !type.endsWith("Logger;");
            }
            return super.visitField(access, field, type, signature, constant);
        }

        @Override
        public MethodVisitor visitMethod(int access, String method, String type, String signature, String[] thrown) {
            int freeLocal = locals[methods.size()];
            methods.add(method);
            return new WriteReports(this, method, freeLocal,
                                    super.visitMethod(access, method, type, signature, thrown));
        }
    }

    /** A visitor learns these numbers only after a method's code, and ASM's trees take long to load. */
    private static int[] localsOfMethods(ClassReader reader) {
        char[] buffer = new char[reader.getMaxStringLength()];
        int at = reader.header + 6; // after the flags, the class and the superclass
        at += 2 + 2 * reader.readUnsignedShort(at);
        int[] locals = null;
        for (int table = 0; table < 2; table++) { // Fields and methods have the same form.
            locals = new int[reader.readUnsignedShort(at)];
            at += 2;
            for (int member = 0; member < locals.length; member++) {
                int attributes = reader.readUnsignedShort(at + 6);
                for (at += 8; attributes > 0; attributes--) {
                    if (reader.readUTF8(at, buffer).equals("Code")) {
                        locals[member] = reader.readUnsignedShort(at + 8);
                    }
                    at += 6 + reader.readInt(at + 2);
                }
            }
        }
        return locals;
    }

    @Override
    public byte[] rewrite(byte[] classFile, Set<String> names, boolean reportsAllCalls) {
        int version = classFile[VERSION] & 0xff;
        if (version < Opcodes.V1_5) { // Such a class cannot push a class as a constant.
            return null;
        }
        // ASM refuses versions that are newer than itself, although the format has not changed since Java 17.
        byte[] readable = classFile.clone();
        readable[VERSION] = (byte) Math.min(version, Opcodes.V17);
        ClassReader reader = new ClassReader(readable);
        if (reader.getSuperName() == null || reader.getSuperName().contains("/protobuf/")) { // generated messages
            return null;
        }

        ClassWriter writer = new ClassWriter(reader, 0);
        Owner owner = new Owner(reader, writer, names, reportsAllCalls);
        reader.accept(owner, 0);
        ClassFacts.noteRaft(owner.name.replace('/', '.'), owner.methods);
        if (!owner.isChanged) {
            return null;
        }
        byte[] rewritten = writer.toByteArray();
        rewritten[VERSION] = classFile[VERSION];
        return rewritten;
    }
}
