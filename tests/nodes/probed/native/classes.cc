// A node whose state is spread over a base class, smart pointers and interfaces.
#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <string>

namespace kv
{

struct Put {
    std::string key;
    int value;
};

struct Entry {
    unsigned long term;
    std::optional<Put> op;
    std::string origin; // Each node writes its own name.
};

struct Store {
    virtual ~Store() = default;
    virtual void add(Entry entry) = 0;
    virtual void compact(unsigned long last) = 0;
};

struct MemoryStore : Store {
    std::deque<std::shared_ptr<Entry>> entries_{nullptr}; // A snapshot drops this placeholder too.
    unsigned long snapshot_index_ = 0, snapshot_term_ = 0;

    void add(Entry entry) override
    {
        entries_.push_back(std::make_shared<Entry>(entry));
    }

    void compact(unsigned long last) override
    {
        snapshot_index_ = last;
        snapshot_term_ = entries_.back()->term;
        entries_.clear();
    }
};

struct Behaviour {
    virtual ~Behaviour() = default;
};
struct Follower : Behaviour {
};
struct Candidate : Behaviour {
};
struct Leader : Behaviour {
};

struct Ballot {
    unsigned long CurrentTerm = 0;
    std::optional<std::string> VotedFor;
};

struct Options {
    std::string name;
};

struct Member {
    Options options;
    std::atomic<unsigned long> mCommitIndex{0};
};

template <typename T> struct Owner {
    T *raw;

    ~Owner()
    {
        delete raw;
    }
};

template <typename Log> struct Node : Member {
    std::shared_ptr<const Ballot> saved = std::make_shared<Ballot>();
    std::unique_ptr<Behaviour> now = std::make_unique<Follower>();
    Owner<Store> store{new Log};

    explicit Node(int id)
    {
        options.name = "s" + std::to_string(id);
    }

    void vote(unsigned long term, const std::string &candidate)
    {
        saved = std::make_shared<Ballot>(Ballot{term, candidate});
        if (candidate == options.name)
            now = std::make_unique<Candidate>();
    }
};

} // namespace kv

using Server = kv::Node<kv::MemoryStore>;

static void *node_create(int id)
{
    return new Server(id);
}

static void node_vote(void *node, int term, int candidate)
{
    static_cast<Server *>(node)->vote(term, "s" + std::to_string(candidate));
}

static void node_win(void *node)
{
    static_cast<Server *>(node)->now = std::make_unique<kv::Leader>();
}

static void node_append(void *node, int value)
{
    Server &s = *static_cast<Server *>(node);
    s.store.raw->add({s.saved->CurrentTerm, kv::Put{"x", value}, s.options.name});
}

static void node_commit(void *node, int index)
{
    Server &s = *static_cast<Server *>(node);
    s.mCommitIndex = index;
    if (index == 300 + s.options.name.back())
        s.store.raw->compact(index);
}

static void node_free(void *node)
{
    delete static_cast<Server *>(node);
}

#include "cluster.h"
