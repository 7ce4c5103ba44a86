import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import java.io.File;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;

class JRaftServers implements Scene.Servers {
    private final int port;
    private final Map<Integer, RaftGroupService> running = new HashMap<>();

    JRaftServers(int port) {
        this.port = port;
    }

    private String address(int server) {
        return "127.0.0.1:" + (port + server);
    }

    public void start(int server, File home, boolean isNew) {
        NodeOptions options = new NodeOptions();
        options.setElectionTimeoutMs(3000);
        options.setRaftMetaUri(new File(home, "meta").getPath());
        options.setLogUri(new File(home, "log").getPath());
        options.setSnapshotUri(new File(home, "snapshot").getPath());
        options.setInitialConf(JRaftUtils.getConfiguration(String.join(",", address(1), address(2), address(3))));
        options.setFsm(new StateMachineAdapter() {
            public void onApply(Iterator entry) {
                while (entry.hasNext()) {
                    if (entry.done() != null) entry.done().run(Status.OK());
                    // This snapshot has an entry that the iterator has not left yet.
                    if (entry.getIndex() == 5) entry.commitAndSnapshotSync(status -> {});
                    entry.next();
                }
            }

            public void onSnapshotSave(SnapshotWriter writer, Closure done) {
                done.run(Status.OK());
            }

            public boolean onSnapshotLoad(SnapshotReader reader) {
                return true;
            }
        });
        running.put(server, new RaftGroupService("notes", JRaftUtils.getPeerId(address(server)), options));
        running.get(server).start();
    }

    public void stop(int server) throws InterruptedException {
        RaftGroupService service = running.remove(server);
        service.shutdown();
        service.join();
    }

    public void compact(int server) throws InterruptedException {
        ArrayBlockingQueue<Status> result = new ArrayBlockingQueue<>(1);
        running.get(server).getRaftNode().snapshot(result::offer);
        result.take();
    }

    public void transfer(int server) throws InterruptedException {
        while (!running.get(server).getRaftNode().isLeader()) {
            for (RaftGroupService service : running.values())
                service.getRaftNode().transferLeadershipTo(JRaftUtils.getPeerId(address(server)));
            Thread.sleep(200);
        }
    }

    public void write(String text) throws InterruptedException {
        while (true) {
            for (RaftGroupService service : running.values()) {
                ArrayBlockingQueue<Status> result = new ArrayBlockingQueue<>(1);
                service.getRaftNode().apply(new Task(ByteBuffer.wrap(text.getBytes()), result::offer));
                if (result.take().isOk()) return;
            }
            Thread.sleep(200);
        }
    }
}
