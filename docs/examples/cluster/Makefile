# The library is called msgpack-c from version 6 on.
LIBRARIES = libuv $(shell pkg-config --exists msgpack-c && echo msgpack-c || echo msgpack)

# DRD needs -g to find the nodes' state and their source lines.
raft: $(wildcard *.c *.h)
	cc -g -Wall -Wextra -o raft *.c $(shell pkg-config --libs $(LIBRARIES))
