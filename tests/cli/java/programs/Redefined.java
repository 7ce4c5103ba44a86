package lab;

import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.util.List;

/** Each of two leaders of term 1 is seen only if the breakpoints survive a change of their class. */
public class Redefined {
    static Instrumentation instrumentation;

    public static void premain(String options, Instrumentation given) {
        instrumentation = given;
    }

    public static void main(String[] words) throws Exception {
        Votes a = new Votes("a"), b = new Votes("b");
        List.of(a, b).forEach(Votes::start);
        a.term = b.term = 1;
        instrumentation.retransformClasses(String.class, Votes.class);
        a.lead(0, List.of());

        byte[] code = Votes.class.getResourceAsStream("Votes.class").readAllBytes();
        instrumentation.redefineClasses(new ClassDefinition(Votes.class, code));
        b.lead(0, List.of());
    }
}
