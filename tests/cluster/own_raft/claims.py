"""Compares DRD's answers with the truth. Each check yields a sentence for each wrong claim."""

import re

import truth
from settings import reporting_nodes

SAFETY = "State Machine Safety"
COMPLETENESS = "Leader Completeness"


def is_entry(claimed, entry):
    """DRD may know only an entry's term, and may show the command within a longer text."""
    if claimed["term"] != entry.term:
        return False
    if not claimed["text"]:
        return True
    commands = re.findall(r"x=\d+", claimed["text"])
    if commands:
        return commands == [entry.command]
    # Some shapes store the command as a number, or as a key and a number.
    return entry.command.removeprefix("x=") in re.findall(r"\d+", claimed["text"])


def was_held(states, index, claimed):
    return any(is_entry(claimed, entry) for state in states for entry in state.held_at(index))


def findings(explanation):
    verdict = explanation["verdict"]
    return ([verdict] if verdict["status"] == "violated" else []) + explanation["also_seen"]


def false_findings(run):
    true_places = {
        SAFETY: ("index", truth.diverging_indexes),
        COMPLETENESS: ("index", truth.indexes_that_a_leader_lacks),
        "Log Matching": ("index", truth.indexes_without_log_matching),
        "Election Safety": ("term", truth.terms_with_two_leaders),
    }
    for finding in findings(run.explanation):
        # No bug of this Raft violates any other property.
        key, find_places = true_places.get(finding["property"], ("index", lambda states: []))
        if finding[key] not in find_places(run.states):
            yield finding


def check_findings(run):
    """With a bug, an inference may be wrong if DRD labels it, and says that it did not see every log."""
    is_correct = run.settings["bug"] == "none"
    for finding in false_findings(run):
        if is_correct or finding["seen"] or run.claims_all_logs():
            yield f"false finding: {finding['text']}"
    if is_correct:
        for rule in [run.explanation["cause"], *run.explanation["rule_breaks"]]:
            if rule["class"]:
                yield f"false {rule['class']}: {rule['text']}"


def check_logs_seen(run):
    claimed, reporting = run.logs_seen(), reporting_nodes(run.settings)
    if claimed != reporting and run.settings.get("output") != "buffered":
        yield f"DRD saw the logs of nodes {sorted(claimed)}, but nodes {sorted(reporting)} reported theirs"


def check_verdict_known(run):
    if run.settings["state"] == "guessed" and run.explanation["verdict"]["status"] == "unknown":
        yield "not checked"


def check_index(run):
    """If only some nodes report their state, DRD must find at least the first divergence among those nodes."""
    reporting = reporting_nodes(run.settings)
    visible = truth.diverging_indexes(state for state in run.states if state.node in reporting)
    if not visible:
        return
    diverging = truth.diverging_indexes(run.states)
    if run.claimed_index() not in diverging[: diverging.index(visible[0]) + 1]:
        verdict = run.explanation["verdict"]
        yield f"index {visible[0]} diverged first, but the verdict is: {verdict.get('text', verdict['status'])}"


def check_logs(run):
    """A log that DRD saw was the node's log at one moment, and at the run's end it is the node's last log."""
    for number, cluster in enumerate(run.clusters):
        for node in cluster["nodes"]:
            states = run.states_of(node["node"])
            seen = [entry for entry in node["log"] if entry["seen"]]
            place = f"{node['node']} at {cluster['event']}"
            for entry in seen:
                if not was_held(states, entry["index"], entry):
                    yield f"{place} never held {entry['term']}:{entry['text']} at index {entry['index']}"
            if run.node_of(node["node"]) not in reporting_nodes(run.settings):
                continue
            moments = states[-1:] if number == 0 else states
            if not any(all(was_held([state], entry["index"], entry) for entry in seen) for state in moments):
                yield f"{place} did not have the log {[(entry['index'], entry['term']) for entry in seen]}"


def check_blame(run):
    for index, entry in run.blamed:
        for life in entry["held"]:
            if life["seen"] and not was_held(run.states_of(life["node"]), index, entry):
                yield f"blame: {life['node']} never held {entry['term']}:{entry['text']} at index {index}"


# The checks for each way of being wrong.
CHECKS = {
    "false finding": [check_findings],
    "false log": [check_logs, check_blame],
    "miss": [check_logs_seen, check_verdict_known, check_index],
}
