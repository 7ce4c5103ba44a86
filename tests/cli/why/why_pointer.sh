#!/bin/sh
# A pointer from malloc does not come from a file, although the file gave the size of an earlier block.
# long: it needs a C++ compiler
# needs: cxx
. "$(dirname "$0")/../lib.sh"
[ -x "${drd%/*}/drd_machine" ] && command -v g++ >/dev/null || exit 77
mkdir .git
cat >reply.cc <<'EOT'
#include <cassert>
#include <fstream>
#include <memory>
struct reply { char text[3000]; };
int main(int argc, char **)
{
    std::ifstream settings("names.conf");
    std::string name;
    std::getline(settings, name, ';');
    std::shared_ptr<reply> last = std::make_shared<reply>();
    assert(argc > 1 || name[0] == 'x');
    assert(!last);
}
EOT
printf '%05000d;' 0 >names.conf
g++ -g -o reply reply.cc

why() {
    rm -f run.drd
    ! "$drd" simulate --seed 1 -o run.drd -- ./reply "$@" >out 2>err || wrong "it passes"
    expect 0 "$drd" why run.drd
}
why
says 'read from names.conf'
why pointer
has 'reply.cc:12'
lacks names.conf
leave
