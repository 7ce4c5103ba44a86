package drd.rewrite;

import drd.Hook;
import drd.Place;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FrameNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.InsnNode;
import org.objectweb.asm.tree.JumpInsnNode;
import org.objectweb.asm.tree.LabelNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.LineNumberNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.TryCatchBlockNode;

/** Puts the calls of Hook into one method. */
final class MethodRewriter {
    private static final String HOOK = "drd/Hook";
    private static final Pattern ONCE_FOR_CLASS = Pattern.compile("/(Before|After)(Class|All);$");

    private final ClassNode owner;
    private final MethodNode method;
    private final String name;
    private final int generation;

    MethodRewriter(ClassNode owner, MethodNode method, int generation) {
        this.owner = owner;
        this.method = method;
        this.generation = generation;
        name = owner.name.replace('/', '.') + "." + method.name;
        method.maxStack += 2;
    }

    private static MethodInsnNode hookCall(String hook, String descriptor) {
        return new MethodInsnNode(Opcodes.INVOKESTATIC, HOOK, hook, descriptor);
    }

    private Place placeOf(int line, int calls) {
        return Place.of(owner.sourceFile + ":" + line + (calls > 0 ? "+" + calls : ""), name);
    }

    private InsnList visitOf(Place place) {
        InsnList code = new InsnList();
        code.add(new LdcInsnNode(Hook.idOf(place, generation)));
        code.add(hookCall("at", "(I)V"));
        return code;
    }

    /** A pause after a call differs from one before the next line only if this line has more to do. */
    private static boolean lineGoesOn(AbstractInsnNode call) {
        for (AbstractInsnNode i = call.getNext(); i != null && !(i instanceof LineNumberNode); i = i.getNext()) {
            if (Effects.isCallThatMatters(i) || Effects.isStore(i)) {
                return true;
            }
        }
        return false;
    }

    /** Stack maps name a new object by the address of its NEW, so no code may come before that instruction. */
    private void beginLine(AbstractInsnNode first, Place place) {
        if (first.getOpcode() == Opcodes.NEW) {
            method.instructions.insert(first, visitOf(place));
        } else {
            method.instructions.insertBefore(first, visitOf(place));
        }
    }

    /** The first instructions of a handler may be in its own range. A call there would keep the JIT from compiling. */
    private Set<AbstractInsnNode> handledByThemselves() {
        Set<AbstractInsnNode> all = new HashSet<>();
        InsnList code = method.instructions;
        for (TryCatchBlockNode block : method.tryCatchBlocks) {
            int handler = code.indexOf(block.handler);
            for (int i = handler; handler >= code.indexOf(block.start) && i < code.indexOf(block.end); i++) {
                all.add(code.get(i));
            }
        }
        return all;
    }

    void addPlaces(Effects effects, int classFlags, boolean isTestMethod) {
        Set<AbstractInsnNode> avoided = handledByThemselves();
        Place place = null;
        int line = 0;
        int calls = 0;
        boolean beginsLine = false;
        for (AbstractInsnNode instruction : method.instructions.toArray()) {
            if (instruction instanceof LineNumberNode) {
                line = ((LineNumberNode) instruction).line;
                calls = 0;
                beginsLine = true;
            }
            if (instruction.getOpcode() < 0 || line == 0 || avoided.contains(instruction)) {
                continue;
            }
            if (beginsLine) {
                boolean beginsTest = isTestMethod && place == null;
                place = placeOf(line, 0);
                place.mark(classFlags | (beginsTest ? Place.BEGINS_TEST : 0));
                beginLine(instruction, place);
                beginsLine = false;
            }
            effects.mark(place, instruction, method);
            if (Effects.isCallThatMatters(instruction) && lineGoesOn(instruction)) {
                place = placeOf(line, ++calls);
                place.mark(classFlags);
                method.instructions.insert(instruction, visitOf(place));
            }
        }
    }

    void seedRandom() {
        int line = 0;
        for (AbstractInsnNode instruction : method.instructions.toArray()) {
            if (instruction instanceof LineNumberNode) {
                line = ((LineNumberNode) instruction).line;
            } else if (RandomCalls.draws(instruction)) {
                RandomCalls.replace(method.instructions, (MethodInsnNode) instruction, placeOf(line, 0).id);
            }
        }
    }

    /**
     * Lets the trials after the first one skip a method that runs once for its class, such as one with @BeforeClass.
     */
    void guardClassSetUp() {
        boolean isOnce = false;
        for (int i = 0; method.visibleAnnotations != null && i < method.visibleAnnotations.size(); i++) {
            isOnce |= ONCE_FOR_CLASS.matcher(method.visibleAnnotations.get(i).desc).find();
        }
        if (!isOnce || !method.desc.endsWith("V") || (method.access & Opcodes.ACC_STATIC) == 0) {
            return;
        }
        LabelNode body = new LabelNode();
        InsnList guard = new InsnList();
        guard.add(hookCall("skipsClassSetUp", "()Z"));
        guard.add(new JumpInsnNode(Opcodes.IFEQ, body));
        guard.add(new InsnNode(Opcodes.RETURN));
        guard.add(body);
        if (hasFrames()) {
            guard.add(new FrameNode(Opcodes.F_SAME, 0, null, 0, null));
        }
        guard.add(new InsnNode(Opcodes.NOP)); // The body may begin with a frame of its own.
        method.instructions.insert(guard);
    }

    private boolean hasFrames() {
        return (owner.version & 0xffff) >= Opcodes.V1_6;
    }

    void markInitializer() {
        InsnList code = method.instructions;
        for (AbstractInsnNode instruction : code.toArray()) {
            if (instruction.getOpcode() == Opcodes.RETURN) {
                code.insertBefore(instruction, hookCall("initializerEnds", "()V"));
            }
        }
        LabelNode start = new LabelNode();
        LabelNode handler = new LabelNode();
        code.insert(start);
        code.insert(hookCall("initializerBegins", "()V"));
        code.add(handler);
        if (hasFrames()) {
            code.add(new FrameNode(Opcodes.F_FULL, 0, new Object[0], 1, new Object[] {"java/lang/Throwable"}));
        }
        code.add(hookCall("initializerEnds", "()V"));
        code.add(new InsnNode(Opcodes.ATHROW));
        method.tryCatchBlocks.add(new TryCatchBlockNode(start, handler, handler, null));
    }
}
