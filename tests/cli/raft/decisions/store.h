// The state of a node. Its functions only carry out what node.cc has decided, though they have conditions too.
#include <atomic>
#include <deque>
#include <map>
#include <vector>

struct Entry {
    long term, command;
};

struct Store {
    long term = 0, role = 0, members_since = 0;
    std::atomic<long> vote{0}, commit{0};
    std::vector<long> members{1, 2, 3};
#if defined(MAP)
    std::map<long, Entry> log;
#elif defined(ARRAY)
    Entry log[16];
    long count = 0;
#else
    std::LIST<Entry> log;
#endif

    long last() const;
    long term_at(long index) const;
    void append(const Entry &entry);
    void cut(long index);
    void set_vote(long candidate);
    void raise_commit(long index);
    void remove_member();
};
