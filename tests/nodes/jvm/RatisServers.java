import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

class RatisServers implements Scene.Servers {
    private final int port;
    private final List<RaftPeer> peers = new ArrayList<>();
    private final RaftGroup group;
    private final Map<Integer, RaftServer> running = new HashMap<>();

    RatisServers(int port) {
        this.port = port;
        for (int server = 1; server <= 3; server++)
            peers.add(RaftPeer.newBuilder().setId("s" + server).setAddress("127.0.0.1:" + (port + server)).build());
        group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
    }

    public void start(int server, File home, boolean isNew) throws IOException {
        RaftProperties settings = new RaftProperties();
        GrpcConfigKeys.Server.setHost(settings, "127.0.0.1");
        GrpcConfigKeys.Server.setPort(settings, port + server);
        RaftServerConfigKeys.setStorageDir(settings, List.of(home));
        RaftServerConfigKeys.Rpc.setTimeoutMin(settings, TimeDuration.ONE_SECOND.multiply(3));
        RaftServerConfigKeys.Rpc.setTimeoutMax(settings, TimeDuration.ONE_SECOND.multiply(6));
        RaftServerConfigKeys.Snapshot.setCreationGap(settings, 1);
        RaftServerConfigKeys.Log.setSegmentSizeMax(settings, SizeInBytes.valueOf(1024));
        RaftServerConfigKeys.Log.setPurgeGap(settings, 1);
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(settings, true);
        RaftServer.Builder builder = RaftServer.newBuilder().setProperties(settings).setGroup(group);
        builder.setServerId(peers.get(server - 1).getId()).setStateMachine(new RatisSnapshots());
        running.put(server, builder.setOption(isNew ? StartupOption.FORMAT : StartupOption.RECOVER).build());
        running.get(server).start();
    }

    public void stop(int server) throws IOException {
        running.remove(server).close();
    }

    private RaftClient client() {
        RaftClient.Builder builder = RaftClient.newBuilder().setRaftGroup(group).setProperties(new RaftProperties());
        builder.setRetryPolicy(RetryPolicies.retryForeverWithSleep(TimeDuration.ONE_SECOND.multiply(0.3)));
        return builder.build();
    }

    public void compact(int server) throws IOException {
        try (RaftClient client = client()) {
            client.getSnapshotManagementApi(peers.get(server - 1).getId()).create(60_000);
        }
    }

    public void transfer(int server) throws IOException {
        try (RaftClient client = client()) {
            client.admin().transferLeadership(peers.get(server - 1).getId(), 60_000);
        }
    }

    public void write(String text) throws IOException {
        try (RaftClient client = client()) {
            client.io().send(Message.valueOf(text));
        }
    }
}
