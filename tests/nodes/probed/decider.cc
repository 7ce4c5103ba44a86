// One node with marks that votes twice, or with an argument lowers its commit index. Its marks come later than its
// decisions, so only a watchpoint finds the line. For tests/cli/raft/deciding_line.sh.
#include <atomic>
#include <cstdint>
#include <memory>

#include <drd/drd.h>

struct State {
    std::atomic<uint64_t> term_{1};
    std::atomic<int> voted_for_{-1};
};

class Server {
    int id_ = 1;
    enum class Role { Follower, Leader } role_ = Role::Follower;
    std::shared_ptr<State> state_ = std::make_shared<State>();
    uint64_t commit_index_ = 0;

  public:
    __attribute__((noipa)) void grant(int candidate)
    {
        state_->voted_for_ = candidate; // VOTE
    }
    __attribute__((noipa)) void follow(uint64_t commit)
    {
        commit_index_ = commit; // COMMIT
    }
    __attribute__((noipa)) void report()
    {
        drd_term(state_->term_);
        if (state_->voted_for_ > 0)
            drd_vote(state_->term_, state_->voted_for_);
        drd_commit(commit_index_);
    }
};

int main(int argc, char **)
{
    auto server = std::make_unique<Server>();
    drd_node(1);
    drd_append_entry(1, 1, "a", 1);
    drd_append_entry(2, 1, "b", 1);
    for (int i = 2; i > 0; i--) {
        if (argc > 1)
            server->follow(i);
        else
            server->grant(i + 1);
        server->report();
    }
}
