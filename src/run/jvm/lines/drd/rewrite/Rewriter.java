package drd.rewrite;

import drd.Place;
import drd.Rewriting;
import java.util.regex.Pattern;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.MethodNode;

/** Rewrites a class file. It adds no field and no method, so reflection and mocks see the same class. */
public final class Rewriter implements Rewriting {
    private static final int VERSION = 7; // the offset of the major version's low byte
    private static final Pattern FILE_NAME = Pattern.compile("[\\w$.-]{1,80}"); // It must fit a word of a plan.

    private final Effects effects = new Effects();

    /** ASM refuses versions that are newer than itself, although the format has not changed since Java 17. */
    private static ClassReader readerOf(byte[] classFile) {
        byte[] readable = classFile.clone();
        readable[VERSION] = (byte) Math.min(classFile[VERSION] & 0xff, Opcodes.V17);
        return new ClassReader(readable);
    }

    private static byte[] bytesOf(ClassWriter writer, byte[] original) {
        byte[] rewritten = writer.toByteArray();
        rewritten[VERSION] = original[VERSION];
        return rewritten;
    }

    @Override
    public byte[] rewriteLoops(byte[] classFile) {
        ClassReader reader = readerOf(classFile);
        WaitingLoops search = new WaitingLoops(null);
        reader.accept(search, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        if (!search.hasAny) {
            return null;
        }
        ClassWriter writer = new ClassWriter(0);
        reader.accept(new WaitingLoops(writer), 0);
        return bytesOf(writer, classFile);
    }

    @Override
    public byte[] rewrite(byte[] classFile, int generation, String testMethod, boolean seedsRandom) {
        ClassReader reader = readerOf(classFile);
        if (reader.getSuperName() == null || reader.getSuperName().contains("/protobuf/")) { // generated messages
            return null;
        }
        ClassNode owner = new ClassNode();
        reader.accept(owner, 0);
        if (owner.sourceFile == null || !FILE_NAME.matcher(owner.sourceFile).matches()) {
            return null;
        }

        effects.addClass(owner);
        for (MethodNode method : owner.methods) {
            if (method.instructions.size() == 0 || (method.access & Opcodes.ACC_BRIDGE) != 0) {
                continue;
            }
            MethodRewriter rewriter = new MethodRewriter(owner, method, generation);
            if (method.name.equals("<clinit>")) {
                rewriter.markInitializer();
            } else {
                rewriter.addPlaces(effects, testMethod == null ? 0 : Place.IN_TEST_CODE,
                                   method.name.equals(testMethod));
            }
            if (testMethod != null) {
                rewriter.guardClassSetUp();
            }
            if (seedsRandom) {
                rewriter.seedRandom();
            }
        }

        ClassWriter writer = new ClassWriter(reader, 0);
        owner.accept(writer);
        return bytesOf(writer, classFile);
    }
}
