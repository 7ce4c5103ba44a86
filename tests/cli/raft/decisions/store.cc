#include "store.h"

#include <cstring>

long Store::last() const
{
#ifdef ARRAY
    return count;
#else
    return static_cast<long>(log.size());
#endif
}

long Store::term_at(long index) const
{
    if (index < 1 || index > last())
        return 0;
#ifdef ARRAY
    return log[index - 1].term;
#else
    return log.at(index - 1).term;
#endif
}

void Store::append(const Entry &entry)
{
    if (last() >= 16)
        return;
#if defined(MAP)
    log.emplace(last(), entry);
#elif defined(ARRAY)
    std::memcpy(&log[count++], &entry, sizeof entry);
#else
    log.push_back(entry);
#endif
}

void Store::cut(long index)
{
    if (index < 1)
        return;
    while (last() >= index) {
#if defined(MAP)
        log.erase(last() - 1);
#elif defined(ARRAY)
        count--;
#else
        log.pop_back();
#endif
    }
}

void Store::set_vote(long candidate)
{
    if (vote != candidate)
        vote = candidate;
}

void Store::raise_commit(long index)
{
    if (index > commit)
        commit = index;
}

void Store::remove_member()
{
    members_since = last();
    if (members.size() > 1)
        members.pop_back();
}
