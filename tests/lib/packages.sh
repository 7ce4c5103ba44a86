# Sourced by tests/run.sh and docs/quickstart.sh: install what is missing with apt-get, and say what that is.
#   packages_need PACKAGE...

packages_missing() {
    for package; do
        dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'install ok installed' || echo "$package"
    done
}

packages_need() {
    missing=$(packages_missing "$@" | tr '\n' ' ')
    [ -n "$missing" ] || return 0
    if ! command -v apt-get >/dev/null; then
        echo "These packages are needed, and there is no apt-get to install them: $missing" >&2
        return 1
    fi
    root=
    if [ "$(id -u)" != 0 ]; then
        root=sudo
        if ! command -v sudo >/dev/null; then
            echo "Please install, as root: apt-get install --no-install-recommends $missing" >&2
            return 1
        fi
    fi
    echo "Installing with apt-get: $missing"
    $root env DEBIAN_FRONTEND=noninteractive apt-get update -qq &&
        $root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $missing >/dev/null
}

# Looks in the same places as CMakeLists.txt.
has_jdk() {
    for javac in "${JAVA_HOME-}/bin/javac" "$(command -v javac)" /usr/lib/jvm/*/bin/javac; do
        [ ! -x "$javac" ] || return 0
    done
    return 1
}

PACKAGES_BUILD="cmake make gcc libc6-dev pkg-config libsqlite3-dev libzstd-dev libxxhash-dev libuv1-dev libjansson-dev libexpat1-dev
    libdw-dev libelf-dev zlib1g-dev libcmocka-dev libmsgpack-dev libnghttp2-dev nettle-dev libiberty-dev
    libbz2-dev liblzma-dev libzydis-dev ninja-build"
# The Java agent needs a JDK and ASM. A JDK is large, so the build only uses one that is already installed.
PACKAGES_JAVA="default-jdk-headless libasm-java"
if has_jdk; then PACKAGES_BUILD="$PACKAGES_BUILD libasm-java"; fi
# The programs that the tests record, and what watches a replay.
PACKAGES_TESTS="libraft-dev openvswitch-common python3 python3-pysyncobj python3-jsonschema strace procps
    libxml2-utils jq gdb git curl"
# etcd-server starts a server of its own, which the tests leave alone: `service etcd stop` ends it.
PACKAGES_TESTS="$PACKAGES_TESTS etcd-server etcd-client golang-etcd-server-dev"
# Networks of namespaces, with address translation.
PACKAGES_TESTS="$PACKAGES_TESTS iproute2 nftables"
# What debugs a replay of Go, and what builds the tests in Rust.
PACKAGES_TESTS="$PACKAGES_TESTS delve rustc"
# Programs that are probed.
PACKAGES_TESTS="$PACKAGES_TESTS g++ nats-server openssl"
# A file system that can be frozen.
PACKAGES_TESTS="$PACKAGES_TESTS e2fsprogs"
# Another libc, which the tiny programs are linked with once more.
PACKAGES_TESTS="$PACKAGES_TESTS musl-tools"
# Clusters on dqlite and on hashicorp/raft.
PACKAGES_TESTS="$PACKAGES_TESTS libdqlite-dev golang-go golang-github-hashicorp-raft-dev golang-github-hashicorp-raft-boltdb-dev"
# A state machine in an SQLite file.
PACKAGES_TESTS="$PACKAGES_TESTS golang-github-mattn-go-sqlite3-dev"
PACKAGES_TESTS="$PACKAGES_TESTS rustc"
# What reads the man pages, the completions and the package.
PACKAGES_TESTS="$PACKAGES_TESTS mandoc bash fish zsh file dpkg-dev"
# What renders the summaries for a job as GitHub does, and reads the recipes.
PACKAGES_TESTS="$PACKAGES_TESTS cmark-gfm python3-yaml"
# What opens runs without DRD.
PACKAGES_TESTS="$PACKAGES_TESTS sqlite3"
# Only the long tests need these: a root without libraries, for the archive; Kafka.
PACKAGES_LONG="busybox-static $PACKAGES_JAVA maven"
# The recipe for JavaScript in docs/own-raft.md.
PACKAGES_LONG="$PACKAGES_LONG nodejs"
# What reads the exports, the pages of drd report, and the Debian package.
PACKAGES_LONG="$PACKAGES_LONG tshark graphviz cmark xxd python3-fastjsonschema
    chromium chromium-driver fonts-dejavu-core lintian"
# What raft-rs generates its messages with.
PACKAGES_LONG="$PACKAGES_LONG protobuf-compiler"
# The test runners of drd catch.
PACKAGES_LONG="$PACKAGES_LONG cargo gotestsum python3-pytest python3-pytest-rerunfailures"
# Formatter and linter: both releases of Debian have this version, and another one formats otherwise.
PACKAGES_STYLE="clang-format-19 clang-tidy-19"
# The type checker for Python, and its stubs for gdb.
PACKAGES_STYLE="$PACKAGES_STYLE mypy python3-typeshed"
# The checkers for JavaScript, Python and shell scripts.
PACKAGES_STYLE="$PACKAGES_STYLE node-typescript pyflakes3 black shellcheck"
