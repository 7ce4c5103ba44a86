// The containers and classes in which a Raft in C++ keeps its log.
#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>

namespace kv
{
struct Entry {
    long term;
    std::string command;
};

struct Counted {
    long count = 7;
};

struct Store {
    virtual ~Store() = default;
};

struct MemoryStore : Store, virtual Counted {
    std::deque<Entry> queue;
    std::map<int, std::shared_ptr<Entry>> tree;
    std::map<int, int, std::greater<int>> reversed;
    std::unordered_map<unsigned long, long> hashed;
    std::atomic<Entry *> latest;
};
} // namespace kv

std::unique_ptr<kv::Store> store;

__attribute__((noinline)) void filled()
{
    asm volatile("" : : : "memory");
}

int main()
{
    auto *memory = new kv::MemoryStore;
    store.reset(memory);
    for (int i = -50; i < 100; i++) {
        memory->queue.push_back({i, std::to_string(i)});
        memory->tree[i] = std::make_shared<kv::Entry>(memory->queue.back());
        memory->reversed[i] = 2 * i;
        memory->hashed[1000 + 7 * i] = i;
    }
    memory->queue.erase(memory->queue.begin(), memory->queue.begin() + 53);
    memory->latest = &memory->queue.back();
    filled();
}
