package drd.rewrite;

import drd.Place;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.FieldNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/** What an instruction may do, as flags of Place. Names of methods are only hints: they steer the search. */
final class Effects {
    private static final Pattern READER = Pattern.compile(
        "(get|is|has|contains|to|convert|compareTo|equals|hashCode|current|value|key|entry|iterator|stream)\\w*|"
        + "size|peek|next|\\w+Value");
    private static final Pattern WAITER = Pattern.compile("wait|notify(All)?|sleep|start|join|interrupt|yield");
    private static final Pattern CHANGER = Pattern.compile("(add|put|remove|offer|poll|set|increment|write)\\w*");
    private static final Pattern CHECKER = Pattern.compile("(assert|verify|expect|check|fail)\\w*");

    private final Set<String> volatiles = new HashSet<>();
    private final Map<String, List<Place>> readers = new HashMap<>(); // of fields whose classes are not loaded yet
    private final Set<String> loaded = new HashSet<>();

    synchronized void addClass(ClassNode owner) {
        loaded.add(owner.name);
        for (FieldNode field : owner.fields) {
            String name = owner.name + "." + field.name;
            List<Place> earlier = readers.remove(name);
            if ((field.access & Opcodes.ACC_VOLATILE) == 0) {
                continue;
            }
            volatiles.add(name);
            for (int i = 0; earlier != null && i < earlier.size(); i++) {
                earlier.get(i).mark(Place.POLLS);
            }
        }
    }

    private synchronized boolean isVolatile(FieldInsnNode field, Place place) {
        String name = field.owner + "." + field.name;
        if (!loaded.contains(field.owner) && !field.owner.startsWith("java/")) {
            readers.putIfAbsent(name, new ArrayList<>());
            readers.get(name).add(place);
        }
        return volatiles.contains(name);
    }

    void mark(Place place, AbstractInsnNode instruction, MethodNode method) {
        place.mark(of(instruction, method, place));
    }

    private int of(AbstractInsnNode instruction, MethodNode method, Place place) {
        int opcode = instruction.getOpcode();
        if (instruction instanceof MethodInsnNode) {
            return ofCall((MethodInsnNode) instruction);
        }
        if (instruction instanceof FieldInsnNode) {
            boolean isVolatile = isVolatile((FieldInsnNode) instruction, place);
            if (!isStore(instruction)) {
                return isVolatile ? Place.POLLS : 0;
            }
            return method.name.equals("<init>") ? 0 : Place.WRITES | (isVolatile ? Place.SYNCHRONIZES : 0);
        }

        boolean isReturn = opcode >= Opcodes.IRETURN && opcode <= Opcodes.RETURN;
        boolean unlocks = opcode == Opcodes.MONITOREXIT || isReturn && (method.access & Opcodes.ACC_SYNCHRONIZED) != 0;
        return unlocks || opcode == Opcodes.MONITORENTER ? Place.SYNCHRONIZES : 0;
    }

    private static int ofCall(MethodInsnNode call) {
        if (call.name.equals("<init>")) {
            return 0;
        }
        if (call.name.equals("nanoTime") || call.name.equals("currentTimeMillis")) {
            return Place.READS_CLOCK;
        }

        boolean isLibrary = call.owner.startsWith("java/");
        int writes = isLibrary && CHANGER.matcher(call.name).matches() ? Place.WRITES : 0;
        if (call.owner.startsWith("java/util/concurrent/")) {
            boolean waits = call.name.equals("get") && call.owner.endsWith("Future");
            return writes | (waits || !READER.matcher(call.name).matches() ? Place.SYNCHRONIZES : Place.POLLS);
        }
        if (WAITER.matcher(call.name).matches() || writes != 0 && call.owner.endsWith("Queue")) {
            return writes | Place.SYNCHRONIZES;
        }
        return writes | (CHECKER.matcher(call.name).matches() ? Place.CHECKS : 0);
    }

    static boolean isStore(AbstractInsnNode instruction) {
        return instruction.getOpcode() == Opcodes.PUTFIELD || instruction.getOpcode() == Opcodes.PUTSTATIC;
    }

    /** Whether the instruction is a call that may see or change what other threads do. */
    static boolean isCallThatMatters(AbstractInsnNode instruction) {
        if (!(instruction instanceof MethodInsnNode)) {
            return false;
        }
        MethodInsnNode call = (MethodInsnNode) instruction;
        boolean isOfValue = call.owner.startsWith("java/lang/") && !WAITER.matcher(call.name).matches();
        return !call.name.equals("<init>") && !isOfValue && !call.owner.endsWith("Logger");
    }
}
