import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.LifeCycle.State;
import org.apache.ratis.util.MD5FileUtil;

/** A state machine that has snapshots, but no state. */
class RatisSnapshots extends BaseStateMachine {
    private final SimpleStateMachineStorage files = new SimpleStateMachineStorage();

    public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage) throws IOException {
        super.initialize(server, group, storage);
        files.init(storage);
        reinitialize();
    }

    public void pause() {
        getLifeCycle().transition(State.PAUSING);
        getLifeCycle().transition(State.PAUSED);
    }

    public void reinitialize() throws IOException {
        files.loadLatestSnapshot();
        if (getLatestSnapshot() != null)
            setLastAppliedTermIndex(getLatestSnapshot().getTermIndex());
        getLifeCycle().transition(State.STARTING);
        getLifeCycle().transition(State.RUNNING);
    }

    public SimpleStateMachineStorage getStateMachineStorage() {
        return files;
    }

    public long takeSnapshot() throws IOException {
        TermIndex last = getLastAppliedTermIndex();
        File file = files.getSnapshotFile(last.getTerm(), last.getIndex());
        Files.writeString(file.toPath(), "nothing");
        MD5FileUtil.computeAndSaveMd5ForFile(file);
        files.loadLatestSnapshot();
        return last.getIndex();
    }
}
