package kraftsim;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.InsnNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/** Inserts calls of {@link Probes} into class files. They add no member, jump or local variable, so the stack map frames stay valid. */
public final class Instrument {
    private static final String PROBES = "kraftsim/Probes";
    private static final int PROBE_STACK = 4;

    private Instrument() {
    }

    /**
     * Rewrites the classes in the directory `args[0]`. Its file `plan` has a line for each probe: the class file, the index of the
     * method, the index of the instruction, and the position of `probes.rs`.
     */
    public static void main(String[] args) throws IOException {
        Path directory = Path.of(args[0]);
        List<String> plan = Files.readAllLines(directory.resolve("plan"));
        Map<Path, ClassNode> classes = new HashMap<>();
        Map<MethodNode, List<AbstractInsnNode>> originals = new HashMap<>();
        for (int probe = 0; probe < plan.size(); probe++) {
            String[] fields = plan.get(probe).split("\t");
            Path file = directory.resolve(fields[0]);
            if (!classes.containsKey(file)) {
                classes.put(file, new ClassNode());
                new ClassReader(Files.readAllBytes(file)).accept(classes.get(file), 0);
            }
            MethodNode method = classes.get(file).methods.get(Integer.parseInt(fields[1]));
            if (!originals.containsKey(method)) {
                originals.put(method, List.of(method.instructions.toArray()).stream().filter(node -> node.getOpcode() >= 0).toList());
                method.maxStack += PROBE_STACK;
            }
            insert(method.instructions, originals.get(method).get(Integer.parseInt(fields[2])), fields[3], probe);
        }
        for (Map.Entry<Path, ClassNode> entry : classes.entrySet()) {
            ClassWriter writer = new ClassWriter(0);
            entry.getValue().accept(writer);
            Files.write(entry.getKey(), writer.toByteArray());
        }
    }

    private static void insert(InsnList code, AbstractInsnNode instruction, String position, int probe) {
        int opcode = instruction.getOpcode();
        InsnList call = new InsnList();
        String operands = position.equals("Taken") ? copyOperands(opcode, call) : "";
        call.add(new LdcInsnNode(probe));
        call.add(new MethodInsnNode(Opcodes.INVOKESTATIC, PROBES, operands.isEmpty() ? "hit" : "hitIf", "(" + operands + "I)V"));
        // A frame names an object under construction by the label of its NEW, so nothing may come between the two.
        if (position.equals("After") || opcode == Opcodes.NEW) {
            code.insert(instruction, call);
        } else {
            code.insertBefore(instruction, call);
        }
    }

    /** Pushes both sides of a conditional jump, and its comparison. Returns their types, which are none for a goto. */
    private static String copyOperands(int opcode, InsnList call) {
        boolean isNullCheck = opcode == Opcodes.IFNULL || opcode == Opcodes.IFNONNULL;
        int first;
        if (isNullCheck || opcode <= Opcodes.IFLE) {
            call.add(new InsnNode(Opcodes.DUP));
            call.add(new InsnNode(isNullCheck ? Opcodes.ACONST_NULL : Opcodes.ICONST_0));
            first = isNullCheck ? Opcodes.IFNULL : Opcodes.IFEQ;
        } else if (opcode <= Opcodes.IF_ACMPNE) {
            call.add(new InsnNode(Opcodes.DUP2));
            first = opcode < Opcodes.IF_ACMPEQ ? Opcodes.IF_ICMPEQ : Opcodes.IF_ACMPEQ;
        } else {
            return "";
        }
        call.add(new LdcInsnNode(opcode - first));
        return opcode < Opcodes.IF_ACMPEQ ? "III" : "Ljava/lang/Object;Ljava/lang/Object;I";
    }
}
