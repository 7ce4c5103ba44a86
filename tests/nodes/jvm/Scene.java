import java.io.File;
import java.nio.file.Files;

/** Scene jraft|ratis PORT DIRECTORY healthy|loses: servers 1 to 3 of one group. */
public class Scene {
    interface Servers {
        void start(int server, File home, boolean isNew) throws Exception;

        void stop(int server) throws Exception;

        /** Returns when the text is committed. */
        void write(String text) throws Exception;

        /** Takes a snapshot, and deletes the start of the log. */
        void compact(int server) throws Exception;

        /** Returns when the leader has handed over to this server. */
        void transfer(int server) throws Exception;
    }

    public static void main(String[] words) throws Exception {
        int port = Integer.parseInt(words[1]);
        Servers servers = words[0].equals("jraft") ? new JRaftServers(port) : new RatisServers(port);
        File[] home = new File[4];
        for (int i = 0; i < 4; i++) home[i] = Files.createDirectories(new File(words[2], "home" + i).toPath()).toFile();

        servers.start(1, home[1], true);
        servers.start(2, home[2], true);
        servers.write("first");
        servers.stop(2);
        servers.start(2, home[2], false);
        servers.write("second");
        if (words[3].equals("healthy")) catchUp(servers, home);
        else loseFiles(servers, home);
        Runtime.getRuntime().halt(0);
    }

    /** Server 3 needs a snapshot, and then leads. SOFAJRaft keeps the entries after its previous snapshot. */
    static void catchUp(Servers servers, File[] home) throws Exception {
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < 3; i++) servers.write("long".repeat(200));
            servers.compact(1);
            servers.compact(2);
        }
        servers.start(3, home[3], true);
        servers.write("third");
        servers.transfer(3);
        servers.write("fourth");
    }

    static void loseFiles(Servers servers, File[] home) throws Exception {
        servers.stop(1);
        servers.stop(2);
        servers.start(2, home[0], true);
        servers.start(3, home[3], true);
        servers.write("third");
    }
}
