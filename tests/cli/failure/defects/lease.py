"""A comment marks the line that DRD must name."""


def holder(leases):
    return leases["a"]  # test_accident


def renew():
    return holder({})


def acquire():
    raise TimeoutError("no leader")
