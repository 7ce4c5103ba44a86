// A node of a class template, with libstdc++'s maps and sets.
#include <map>
#include <set>
#include <unistd.h>
#include <unordered_map>
#include <unordered_set>

template <typename Id> struct Node {
    Id id;
    long term;
    bool leads;
    std::set<Id> voters{1, 2, 3};
    std::map<char, long> match{{'a', 5}, {'b', 6}};
    std::unordered_map<Id, long> next{{2, 9}};
    std::unordered_set<Id> learners{4};
    void tick() { getppid(); }
};

int main()
{
    Node<int> a{1, 4, true}, b{2, 4, true};
    a.tick();
    b.tick();
}
