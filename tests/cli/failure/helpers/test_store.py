"""A comment names each line that DRD should show."""

import sys


def wait_until(condition):
    for _ in range(3):
        if condition():  # test_broken
            return
    raise RuntimeError("gave up")


def test_retry():
    wait_until(lambda: False)  # test_retry


def test_broken():
    wait_until(None)


if __name__ == "__main__":
    globals()[sys.argv[1]]()
