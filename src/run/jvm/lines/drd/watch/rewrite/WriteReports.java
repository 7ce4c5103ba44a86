package drd.watch.rewrite;

import drd.watch.ClassFacts;
import drd.watch.Names;
import drd.watch.Words;
import org.objectweb.asm.Handle;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Puts a call of Hook after each instruction of a method that may change a node. The operands wait in new local
 * variables, which never live across a jump. So the method's stack map frames stay as they are.
 */
final class WriteReports extends MethodVisitor {
    private static final String OBJECT = "Ljava/lang/Object;";
    private static final String AT_AN_END =
        " add addAll addFirst addLast addElement offer offerFirst offerLast push pop "
        + "poll pollFirst pollLast pollFirstEntry pollLastEntry clear remove "
        + "removeFirst removeLast removeRange removeElementAt setSize ";
    private static final String AT_A_KEY =
        " set put putIfAbsent replace compute computeIfAbsent computeIfPresent merge ";
    private static final String ANYWHERE = " sort replaceAll putAll removeIf removeAll retainAll setElementAt ";
    private static final String VIEWS = " subList listIterator iterator descendingIterator reversed headMap tailMap "
                                        + "subMap keySet navigableKeySet entrySet values ";

    private final Rewriter.Owner owner;
    private final boolean isConstructor, isInitializer;
    private final int boundLocal, receiverLocal;
    private int locals;

    private boolean hasBound;   // `boundLocal` has the receiver of a reference such as log::add
    private boolean isMinusOne; // the latest constant
    private boolean isBoundAtEnd, usesArrayField;
    private String atomicField = "";

    WriteReports(Rewriter.Owner owner, String method, int freeLocal, MethodVisitor next) {
        super(Opcodes.ASM9, next);
        this.owner = owner;
        isConstructor = method.equals("<init>");
        isInitializer = method.equals("<clinit>");
        boundLocal = freeLocal;
        receiverLocal = freeLocal + 1;
    }

    private void callHook(String name, String parameters) {
        super.visitMethodInsn(Opcodes.INVOKESTATIC, "java/drd/Writes", name, "(" + parameters + ")V", false);
        owner.isChanged = true;
    }

    /** Copies the object below the operands to `receiverLocal`, and the operands to the following variables. */
    private void keepOperands(Type... operands) {
        int local = receiverLocal + 1;
        for (Type operand : operands) {
            local += operand.getSize();
        }
        locals = Math.max(locals, local);
        for (int i = operands.length - 1; i >= 0; i--) {
            local -= operands[i].getSize();
            super.visitVarInsn(operands[i].getOpcode(Opcodes.ISTORE), local);
        }
        super.visitInsn(Opcodes.DUP); // The message of a NullPointerException still names the program's variable.
        super.visitVarInsn(Opcodes.ASTORE, receiverLocal);
        for (Type operand : operands) {
            super.visitVarInsn(operand.getOpcode(Opcodes.ILOAD), local);
            local += operand.getSize();
        }
    }

    private void pushReceiver() {
        super.visitVarInsn(Opcodes.ALOAD, receiverLocal);
    }

    /** `key` is the type of the first operand, or null if that is no key. */
    private void reportChange(Type key) {
        pushReceiver();
        if (key == Type.INT_TYPE || key == Type.LONG_TYPE) {
            String box = key == Type.INT_TYPE ? "java/lang/Integer" : "java/lang/Long";
            super.visitVarInsn(key.getOpcode(Opcodes.ILOAD), receiverLocal + 1);
            super.visitMethodInsn(Opcodes.INVOKESTATIC, box, "valueOf", "(" + key + ")L" + box + ";", false);
        } else if (key != null && key.getSort() == Type.OBJECT) {
            super.visitVarInsn(Opcodes.ALOAD, receiverLocal + 1);
        } else {
            super.visitInsn(Opcodes.ACONST_NULL);
        }
        callHook("changed", OBJECT + OBJECT);
    }

    /** Any object may lead to a node's fields. */
    private boolean isWatched(String field, String type) {
        boolean isSimple = type.length() == 1 || type.startsWith("Ljava/lang/") && !type.equals(OBJECT);
        return !isSimple || Names.isCandidate(field) || owner.names != null && owner.names.contains(field);
    }

    @Override
    public void visitFieldInsn(int opcode, String holder, String field, String type) {
        if (opcode == Opcodes.GETFIELD || opcode == Opcodes.GETSTATIC) {
            atomicField = type.startsWith("Ljava/util/concurrent/atomic/") ? field : atomicField;
            usesArrayField |= type.startsWith("[L");
            super.visitFieldInsn(opcode, holder, field, type);
            return;
        }
        // Hook.born reports these fields. Before it calls super, a constructor cannot even pass its object.
        boolean isInitial = holder.equals(owner.name) && (opcode == Opcodes.PUTFIELD ? isConstructor : isInitializer);
        if (isInitial && isMinusOne && Names.isCentral(field)) {
            ClassFacts.noteMinusOne(holder.replace('/', '.'), field);
        }
        isMinusOne = false;
        if (isInitial || !isWatched(field, type)) {
            super.visitFieldInsn(opcode, holder, field, type);
            return;
        }
        if (opcode == Opcodes.PUTFIELD) {
            keepOperands(Type.getType(type));
            super.visitFieldInsn(opcode, holder, field, type);
            pushReceiver();
        } else {
            super.visitFieldInsn(opcode, holder, field, type);
            super.visitLdcInsn(Type.getObjectType(holder));
        }
        super.visitLdcInsn(field);
        callHook("wrote", OBJECT + "Ljava/lang/String;");
    }

    @Override
    public void visitLdcInsn(Object constant) {
        isMinusOne = constant instanceof Long && (Long) constant == -1;
        super.visitLdcInsn(constant);
    }

    @Override
    public void visitInsn(int opcode) {
        if (opcode >= Opcodes.ICONST_M1 && opcode <= Opcodes.LCONST_1) {
            isMinusOne = opcode == Opcodes.ICONST_M1;
        }
        if (opcode == Opcodes.AASTORE && usesArrayField) {
            keepOperands(Type.INT_TYPE, Type.getType(OBJECT));
            super.visitInsn(opcode);
            reportChange(Type.INT_TYPE);
            return;
        }
        if (opcode == Opcodes.RETURN && isConstructor && owner.hasFields) {
            super.visitVarInsn(Opcodes.ALOAD, 0);
            callHook("born", OBJECT);
        } else if (opcode == Opcodes.RETURN && isInitializer && owner.hasStatics) {
            super.visitLdcInsn(Type.getObjectType(owner.name));
            callHook("born", OBJECT);
        }
        super.visitInsn(opcode);
    }

    private static boolean changesAtomic(String holder, String name) {
        return holder.startsWith("java/util/concurrent/atomic/") &&
            (name.contains("And") || name.startsWith("set") || name.equals("lazySet"));
    }

    /** Can the call change what a method of the user's file returns? */
    private boolean mayChangeResults(String holder, String name) {
        if (!owner.reportsAllCalls || holder.startsWith("java/") || owner.names.contains(name)) {
            return false;
        }
        return !name.startsWith("get") && !name.startsWith("is") || name.startsWith("getAnd");
    }

    @Override
    public void visitMethodInsn(int opcode, String holder, String name, String type, boolean isInterface) {
        boolean hasReceiver = opcode != Opcodes.INVOKESTATIC && !name.equals("<init>");
        boolean isAtomic = hasReceiver && changesAtomic(holder, name);
        boolean isView = hasReceiver && Words.isIn(name, VIEWS) && type.endsWith(";");
        boolean isChange = hasReceiver && (changesContainer(name) || mayChangeResults(holder, name));
        Type[] operands = isAtomic || isView || isChange ? Type.getArgumentTypes(type) : null;
        if (operands != null) {
            keepOperands(operands);
        }
        super.visitMethodInsn(opcode, holder, name, type, isInterface);

        if (isAtomic) {
            pushReceiver();
            super.visitLdcInsn(atomicField);
            callHook("wrote", OBJECT + "Ljava/lang/String;");
        } else if (isView) {
            super.visitInsn(Opcodes.DUP);
            pushReceiver();
            callHook("viewed", OBJECT + OBJECT);
        } else if (isChange && Words.isIn(name, ANYWHERE)) {
            pushReceiver();
            callHook("rearranged", OBJECT);
        } else if (isChange) {
            boolean hasKey = operands.length > 0 && (!Words.isIn(name, AT_AN_END) || name.equals("remove"));
            reportChange(hasKey ? operands[0] : null);
        }
        if (hasBound && name.startsWith("forEach")) {
            super.visitVarInsn(Opcodes.ALOAD, boundLocal);
            if (isBoundAtEnd) {
                super.visitInsn(Opcodes.ACONST_NULL);
                callHook("changed", OBJECT + OBJECT);
            } else {
                callHook("rearranged", OBJECT);
            }
        }
    }

    private static boolean changesContainer(String name) {
        return Words.isIn(name, AT_AN_END) || Words.isIn(name, AT_A_KEY) || Words.isIn(name, ANYWHERE);
    }

    /** In entries.forEach(log::add), the call of add is in a class that no agent can rewrite. */
    @Override
    public void visitInvokeDynamicInsn(String name, String type, Handle bootstrap, Object... arguments) {
        Handle target = arguments.length > 1 && arguments[1] instanceof Handle ? (Handle) arguments[1] : null;
        boolean isJdkChange =
            target != null && target.getOwner().startsWith("java/util/") && changesContainer(target.getName());
        if (isJdkChange && type.startsWith("(L") && Type.getArgumentTypes(type).length == 1) {
            super.visitInsn(Opcodes.DUP);
            super.visitVarInsn(Opcodes.ASTORE, boundLocal);
            locals = Math.max(locals, boundLocal + 1);
            hasBound = true;
            isBoundAtEnd = Words.isIn(target.getName(), AT_AN_END);
        }
        super.visitInvokeDynamicInsn(name, type, bootstrap, arguments);
    }

    @Override
    public void visitFrame(int kind, int localCount, Object[] localTypes, int stackCount, Object[] stackTypes) {
        hasBound = false;
        super.visitFrame(kind, localCount, localTypes, stackCount, stackTypes);
    }

    @Override
    public void visitMaxs(int stack, int ownLocals) {
        super.visitMaxs(stack + 3, Math.max(ownLocals, locals));
    }
}
