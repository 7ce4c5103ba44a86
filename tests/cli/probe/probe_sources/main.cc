#include "server.hh"

int visit(const lab::server *s)
{
    return s->term;
}

int main()
{
    const lab::server s;
    return visit(&s) != 7;
}
