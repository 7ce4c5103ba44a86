import os
import subprocess

import pytest


def start(ids, directory, term, commands=None, seconds=0):
    arguments = [str(directory), str(term), "1"]
    return [
        subprocess.Popen(["./server", str(i), *arguments, str((commands or {}).get(i, 7)), str(seconds)]) for i in ids
    ]


def run(*arguments, **options):
    assert not any([server.wait() for server in start(*arguments, **options)])


def test_three(tmp_path):
    run([1, 2, 3], tmp_path, 2)
    run([1, 2, 3], tmp_path, 3)


# Each test is a cluster of its own, although this one does not start empty.
def test_restored(tmp_path):
    for i in 1, 2, 3:
        (tmp_path / str(i)).write_bytes(b"\0\0\0\0\2\0\0\0")
    run([1, 2, 3], tmp_path, 3, {1: 9, 2: 9, 3: 9})


def test_five(tmp_path):
    run([5, 4, 3, 2, 1], tmp_path, 1)


def test_plain():
    pass


def test_skips(tmp_path):
    run([1], tmp_path, 1)
    pytest.skip("after its server")


def test_unnoticed(tmp_path):
    run([1, 2, 3], tmp_path, 1, {3: 8})


def test_fails(tmp_path):
    run([1, 2, 3], tmp_path, 1)
    assert os.listdir(tmp_path) == []


# The damage leaves the node its id, term and vote.
def test_damages(tmp_path):
    run([1], tmp_path, 2)
    os.truncate(tmp_path / "1", 12)
    run([1], tmp_path, 3, {1: 8})


def test_overwrites(tmp_path):
    run([1], tmp_path, 2)
    with open(tmp_path / "1", "r+b") as file:
        file.seek(12)
        file.write(bytes(200))
    run([1], tmp_path, 3, {1: 8})


def test_inspects(tmp_path, monkeypatch):
    run([1], tmp_path, 2)
    with open(tmp_path / "1", "r+b") as file:
        file.read()
    monkeypatch.setenv("FORGETS", "1")
    run([1], tmp_path, 3, {1: 8})


def test_leaks():
    """The script that runs this test ends the process, so that it outlasts pytest on the slowest machine."""
    leaked = subprocess.Popen(["sleep", "600"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    with open("leaked.pid", "w") as file:
        print(leaked.pid, file=file)
    subprocess.run(["sleep", "0.3"], check=True)


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    directory = tmp_path_factory.mktemp("shared")
    servers = start([1, 2], directory, 2, seconds=60)
    run([3], directory, 2)
    yield directory
    for server in servers:
        server.kill()
        server.wait()


def test_shared_starts(shared):
    pass


def test_shared_loses(shared):
    (shared / "3").unlink()
    run([3], shared, 1)
