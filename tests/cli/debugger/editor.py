"""Debugs a replay as an editor does, over the Debug Adapter Protocol, and prints what the editor would show.

    editor.py DRD TYPE RUN EVENT ACTION...

The command and the configuration of that TYPE come from "In an editor" in docs/drd-replay.md. Only the port differs.
Actions: "break FILE:LINE", "print EXPRESSION", locals, continue, next, stepIn, stepOut.
"""

import contextlib
import json
import os
import re
import shlex
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path
from typing import IO, Any

DEADLINE = 120  # seconds


class Editor:
    def __init__(self, reader: IO[bytes], writer: IO[bytes]) -> None:
        self.reader, self.writer = reader, writer
        self.unread: list[dict] = []
        self.sent = self.thread = self.frame = 0

    def send(self, command: str, **arguments: Any) -> int:
        self.sent += 1
        data = json.dumps({"seq": self.sent, "type": "request", "command": command, "arguments": arguments}).encode()
        self.writer.write(b"Content-Length: %d\r\n\r\n%s" % (len(data), data))
        self.writer.flush()
        return self.sent

    def read(self) -> dict:
        header = self.reader.readline()
        assert header.startswith(b"Content-Length:") and self.reader.readline() == b"\r\n", header
        message = json.loads(self.reader.read(int(header.split()[1])))
        assert message.get("success", True), message
        if message.get("event") == "output":
            print("console:", message["body"]["output"].strip())
        return message

    def wait(self, key: str, *values: Any) -> dict:
        """Events and responses arrive in any order, so the others are kept."""
        while not (found := [message for message in self.unread if message.get(key) in values]):
            self.unread.append(self.read())
        self.unread.remove(found[0])
        return found[0]

    def ask(self, command: str, **arguments: Any) -> dict:
        return self.wait("request_seq", self.send(command, **arguments)).get("body", {})

    def attach(self, configuration: dict) -> None:
        self.ask("initialize", adapterID=configuration["type"], pathFormat="path", linesStartAt1=True, columnsStartAt1=True)
        request = self.send(configuration["request"], **configuration)
        self.wait("event", "initialized")
        self.ask("configurationDone")
        self.wait("request_seq", request)
        self.show_stop()

    def show_stop(self) -> None:
        event = self.wait("event", "stopped", "terminated")
        if event["event"] == "terminated":
            print("terminated")
            return
        reason, self.thread = event["body"]["reason"], event["body"]["threadId"]
        threads = self.ask("threads")["threads"]
        if reason == "entry":  # delve always names goroutine 1 here, so the page has the reader select the marked one.
            marked = [thread for thread in threads if thread["name"].startswith("*")]
            if not marked:
                print("entry: no goroutine runs")
                return
            self.thread = marked[0]["id"]
        frames = self.ask("stackTrace", threadId=self.thread)["stackFrames"]
        self.frame = frames[0]["id"]
        print(f"{reason}:", " <- ".join(f"{frame['name']}:{frame['line']}" for frame in frames))

    def expand(self, parent: dict) -> None:
        if reference := parent["variablesReference"]:
            for variable in self.ask("variables", variablesReference=reference)["variables"]:
                print(f"  {variable['name']} = {variable['value']}")

    def act(self, action: str) -> None:
        verb, _, rest = action.partition(" ")
        if verb == "break":
            path, _, line = rest.rpartition(":")
            answer = self.ask("setBreakpoints", source={"path": os.path.abspath(path)}, breakpoints=[{"line": int(line)}])
            assert answer["breakpoints"][0]["verified"], answer
        elif verb == "print":
            value = self.ask("evaluate", expression=rest, frameId=self.frame, context="watch")
            print(f"{rest} = {value['result']}")
            self.expand(value)
        elif verb == "locals":
            for scope in self.ask("scopes", frameId=self.frame)["scopes"]:
                if scope["name"].startswith("Locals"):
                    self.expand(scope)
        else:
            self.ask(verb, threadId=self.thread)
            self.show_stop()


def read_page(kind: str) -> tuple[dict, str]:
    """The configuration, and the command that listens on its port, changed to take any free port."""
    page = (Path(__file__).parent / "../../../docs/drd-replay.md").read_text(encoding="utf-8")
    section = page.partition("## In an editor\n")[2].partition("\n## ")[0]
    launch = json.loads(section.partition("```json\n")[2].partition("```")[0])
    [configuration] = [entry for entry in launch["configurations"] if entry["type"] == kind]
    port = str(configuration["port"]) if kind == "go" else configuration["target"].partition(":")[2]
    [command] = re.findall(rf"^    drd (.*\b{port}\b.*)$", section, re.M)
    return configuration, command.replace(port, "0")


def debug(configuration: dict, port: int, actions: list[str]) -> None:
    with contextlib.ExitStack() as stack:
        if configuration["type"] == "go":
            # Only with this setting does VS Code always connect to delve itself, without its older adapter.
            assert configuration["debugAdapter"] == "dlv-dap"
            configuration["port"] = port
            connection = stack.enter_context(socket.create_connection((configuration["host"], port)))
            stream = stack.enter_context(connection.makefile("rwb"))
            editor = Editor(stream, stream)
        else:
            configuration["target"] = re.sub(r"\d+$", str(port), configuration["target"])
            gdb = stack.enter_context(subprocess.Popen(["gdb", "-i", "dap"], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            stack.callback(gdb.kill)
            editor = Editor(gdb.stdout, gdb.stdin)
        editor.attach(configuration)
        for action in actions:
            editor.act(action)
        editor.ask("disconnect", terminateDebuggee=False)


def read_port(output: IO[str]) -> int:
    for line in output:
        print(line, end="")
        if found := re.search(r"listening .*127\.0\.0\.1:(\d+)", line):
            return int(found[1])
    sys.exit("the replay did not listen")


def living(session: int) -> list[int]:
    rows = subprocess.run(["ps", "-o", "pid=,state=", "-s", str(session)], capture_output=True, text=True).stdout
    return [int(row.split()[0]) for row in rows.splitlines() if not row.endswith("Z")]


def show_state(session: int) -> None:
    """Prints what a failure may depend on: the processes of the replay, and who holds which port."""
    print("The processes of the replay:", flush=True)
    subprocess.run(["ps", "-ww", "-o", "pid,ppid,state,wchan:20,args", "-s", str(session)])
    print("The TCP sockets, with hexadecimal ports:")
    print(Path("/proc/net/tcp").read_text(), end="")


def main() -> None:
    drd, kind, run, event, *actions = sys.argv[1:]
    signal.signal(signal.SIGALRM, signal.default_int_handler)  # The traceback shows what was waited for.
    signal.alarm(DEADLINE)
    configuration, command = read_page(kind)
    words = [event if word == "EVENT" else word for word in shlex.split(command, comments=True)]
    replay = subprocess.Popen([drd, *words, run], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True)
    try:
        try:
            debug(configuration, read_port(replay.stdout), actions)
        except ConnectionError as error:
            # drd restarts delve if its port was taken. Otherwise read_port prints why delve ended, and fails.
            print(error)
            debug(configuration, read_port(replay.stdout), actions)
        print(replay.stdout.read(), end="")
        while living(replay.pid):
            time.sleep(0.02)
    except BaseException:
        print("drd's status:", replay.poll())
        show_state(replay.pid)
        raise
    finally:
        for pid in living(replay.pid):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        # After a failure, the rest of the output has the messages of drd and of the debugger.
        signal.alarm(DEADLINE)
        print(replay.stdout.read(), end="", flush=True)
    sys.exit(replay.wait())


main()
