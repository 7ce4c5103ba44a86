// Values of every kind, for tests/cli/probe.sh.
#include <memory>
#include <string>
#include <unistd.h>
#include <vector>

enum Role { FOLLOWER, LEADER };
struct Entry {
    int term;
    std::string command;
};
static int rounds;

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
    Node node;
    node.flag = 5;
    long sum = 0;
    for (int term = 1; term <= 2; term++)
        sum += node.step(term + getpid() / 100000000);
    return sum == 0 || rounds != 2;
}
