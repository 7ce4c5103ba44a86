import java.io.File;
import java.nio.file.Files;

/** Scene jraft|ratis PORT DIRECTORY: servers 1 to 3 of one group restart lawfully, and then server 2 loses its files. */
public class Scene {
    interface Servers {
        void start(int server, File home, boolean isNew) throws Exception;

        void stop(int server) throws Exception;

        /** Returns when the text is committed. */
        void write(String text) throws Exception;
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

        servers.stop(1);
        servers.stop(2);
        servers.start(2, home[0], true);
        servers.start(3, home[3], true);
        servers.write("third");
        Runtime.getRuntime().halt(0);
    }
}
