package drd.rewrite;

import java.util.HashMap;
import java.util.Map;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Finds a library's loops that only ask a question, such as `while (hasBacklog()) {}`, and makes them call Hook. If
 * the thread that they wait for is asleep, the simulator would need seconds to notice each of them.
 */
final class WaitingLoops extends ClassVisitor {
    boolean hasAny;

    /** `writer` may be null. */
    WaitingLoops(ClassVisitor writer) {
        super(Opcodes.ASM9, writer);
    }

    @Override
    public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] exceptions) {
        return new InMethod(super.visitMethod(access, name, type, signature, exceptions));
    }

    private final class InMethod extends MethodVisitor {
        private final Map<Label, Integer> labels = new HashMap<>(); // since the last effect: the questions before each
        private int questions;

        InMethod(MethodVisitor writer) {
            super(Opcodes.ASM9, writer);
        }

        private void note(boolean hasEffect) {
            if (hasEffect && !labels.isEmpty()) {
                labels.clear();
            }
        }

        @Override
        public void visitLabel(Label label) {
            labels.put(label, questions);
            super.visitLabel(label);
        }

        @Override
        public void visitJumpInsn(int opcode, Label target) {
            if (labels.getOrDefault(target, questions) < questions) {
                hasAny = true;
                super.visitMethodInsn(Opcodes.INVOKESTATIC, "drd/Hook", "spins", "()V", false);
            }
            super.visitJumpInsn(opcode, target);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String type, boolean isInterface) {
            boolean isPause = owner.equals("java/lang/Thread");
            note(type.endsWith("V") && !isPause || name.equals("next"));
            questions += type.equals("()Z") || name.equals("get") && type.startsWith("()") ? 1 : 0;
            super.visitMethodInsn(opcode, owner, name, type, isInterface);
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String type) {
            note(opcode == Opcodes.PUTFIELD || opcode == Opcodes.PUTSTATIC);
            super.visitFieldInsn(opcode, owner, name, type);
        }

        @Override
        public void visitVarInsn(int opcode, int variable) {
            note(opcode >= Opcodes.ISTORE);
            super.visitVarInsn(opcode, variable);
        }

        @Override
        public void visitIincInsn(int variable, int increment) {
            note(true);
            super.visitIincInsn(variable, increment);
        }

        @Override
        public void visitInsn(int opcode) {
            note(opcode >= Opcodes.IASTORE && opcode <= Opcodes.POP2);
            super.visitInsn(opcode);
        }
    }
}
