"""Reports the Raft state of a node to DRD: drd.mark(drd.APPEND, 1, 5, drd.digest(b"x=1"), b"x=1"). See docs/marks.md."""
import ctypes

try:
    _mark = ctypes.CDLL(None).drd_shim_mark
except AttributeError:  # not under drd record
    _mark = None
else:
    _mark.argtypes = (ctypes.c_int, ctypes.c_uint64, ctypes.c_uint64, ctypes.c_uint64, ctypes.c_char_p, ctypes.c_size_t)
    _mark.restype = None

TERM, VOTE, ROLE, APPEND, TRUNCATE, COMMIT, APPLY, SNAPSHOT, CONFIGURATION, NODE, TEXT, READ, WRITE, RESULT = range(1, 15)
PUT, DELETE, EXPECT, MISMATCH, REJECTED = range(15, 20)


def digest(content):  # drd_digest of drd.h
    value = 14695981039346656037
    for byte in content:
        value = (value ^ byte) * 1099511628211 & 0xFFFFFFFFFFFFFFFF
    return value


def mark(kind, a=0, b=0, c=0, text=b""):
    if _mark:
        _mark(kind, a, b, c, text, len(text))
