"""Global variables, booleans for the role, and a dict of dicts by index."""

import sys

from story import play

MY_ID = 7
term, voted_for, commit_index = 0, None, 0
is_leader = is_candidate = False
log = {}


def campaign():
    global term, voted_for, is_candidate
    term, voted_for, is_candidate = term + 1, MY_ID, True


def lead():
    global is_leader, is_candidate
    is_leader, is_candidate = True, False


def follow(new_term, vote):
    global term, voted_for, is_leader
    term, voted_for, is_leader = new_term, vote, False


def add(index, its_term, command):
    log[index] = {"term": its_term, "command": command}


def replace(index, its_term, command):
    log[index].update(term=its_term, command=command)


def cut(index):
    for later in range(index, max(log) + 1):
        del log[later]


def advance(index):
    global commit_index
    commit_index = index


def compact(index):
    for earlier in range(1, index + 1):
        log.pop(earlier)


play((sys.modules[__name__], 7))
