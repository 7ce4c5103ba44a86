// Values of every kind, for tests/cli/probe/probe.sh.
#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <unistd.h>
#include <vector>

enum Role { FOLLOWER, LEADER };
struct Entry {
    int term;
    std::string command;
};
static int rounds;
extern "C" struct Secret secret;

struct Base {
    virtual ~Base() = default;
    int id = 7;
};
struct Extras : Base {
    std::atomic<long> commit{3};
    std::optional<int> vote = 2, leader;
    std::array<int, 2> match{1, 2};
    __int128 wide = -((__int128)1 << 70);
    float lag = 0.5;
    Extras *self = this;
    Secret *hidden = &secret;
};

template <class T> __attribute__((noinline)) void look(T *extras)
{
    asm volatile("" : : "r"(extras) : "memory");
}

struct Node {
    Role role = LEADER;
    unsigned flag : 3;
    const char *name = "n1";
    std::vector<Entry> log;
    std::unique_ptr<Entry> last;

    __attribute__((noinline)) long step(int term)
    {
        int unused = term * term + getppid() % 1 * 0;
        log.push_back({term, "x=" + std::to_string(term)});
        last.reset(new Entry(log.back()));
        rounds++; // PROBE
        return (void)unused, -term;
    }
};

int main()
{
    Extras extras;
    look(&extras);
    Node node;
    node.flag = 5;
    long sum = 0;
    for (int term = 1; term <= 2; term++)
        sum += node.step(term + getpid() / 100000000);
    return sum == 0 || rounds != 2;
}
