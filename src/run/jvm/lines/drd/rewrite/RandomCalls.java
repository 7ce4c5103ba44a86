package drd.rewrite;

import java.util.Arrays;
import java.util.List;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.InsnNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;

/** Sends a method's requests for random numbers to Chance. */
final class RandomCalls {
    private static final String CHANCE = "drd/Chance";
    private static final String LOCAL = "java/util/concurrent/ThreadLocalRandom";
    private static final List<String> LOCAL_METHODS =
        Arrays.asList("nextBoolean()Z", "nextDouble()D", "nextInt()I", "nextInt(I)I", "nextInt(II)I", "nextLong()J",
                      "nextLong(J)J", "nextLong(JJ)J");

    private RandomCalls() {}

    static boolean draws(AbstractInsnNode instruction) {
        if (!(instruction instanceof MethodInsnNode)) {
            return false;
        }
        MethodInsnNode call = (MethodInsnNode) instruction;
        if (call.owner.equals("java/util/Random")) { // A subclass's constructor has no DUP before this call.
            return call.name.equals("<init>") && call.desc.equals("()V") &&
                call.getPrevious().getOpcode() == Opcodes.DUP;
        }
        return call.owner.equals(LOCAL) ? LOCAL_METHODS.contains(call.name + call.desc)
                                        : call.owner.equals("java/lang/Math") && call.name.equals("random");
    }

    /** The new code needs two more slots on the stack. */
    static void replace(InsnList code, MethodInsnNode call, int id) {
        if (call.name.equals("<init>")) {
            InsnList adoption = new InsnList();
            adoption.add(new InsnNode(Opcodes.DUP));
            adoption.add(new LdcInsnNode(id));
            adoption.add(new MethodInsnNode(Opcodes.INVOKESTATIC, CHANCE, "adopt", "(Ljava/util/Random;I)V"));
            code.insert(call, adoption);
            return;
        }
        code.insertBefore(call, new LdcInsnNode(id));
        String receiver = call.owner.equals(LOCAL) ? "L" + LOCAL + ";" : "";
        call.desc = "(" + receiver + call.desc.substring(1).replace(")", "I)");
        call.owner = CHANCE;
        call.setOpcode(Opcodes.INVOKESTATIC);
    }
}
