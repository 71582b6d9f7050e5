"""clients.py SCENARIO [TRANSPORT [BACKEND]]: starts ./app, which is counter.c, and checks its answers."""
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time

scenario, transport, backend = sys.argv[1:] + ["", "tcp", "0"][len(sys.argv) - 1:]
socket.setdefaulttimeout(20)


def configure(word):
    with open(f"{folder}/config", "w") as file:
        print(transport, f"{folder}/socket", backend, word, file=file)


def dial():
    own = socket.socket(socket.AF_UNIX if transport == "unix" else socket.AF_INET, socket.SOCK_DGRAM if transport == "udp" else -1)
    own.connect(f"{folder}/socket" if transport == "unix" else ("127.0.0.1", port))
    return own


def ask(own, text):
    own.send(text)
    return own.recv(64)


def both(*texts):
    for own, text in zip((one, other), texts):
        own.send(text)
    return sorted(own.recv(64) for own in (one, other))


def together():
    assert both(b"a", b"a") == [b"1", b"2"]


def installed():
    together()
    assert ask(one, b"f") == ask(other, b"f") == f"{folder}/config".encode()


def unchecked():
    both(b"a", b"a")


def in_turn():
    assert [ask(one, b"a"), ask(other, b"a")] == [b"1", b"2"]


def processes():
    if not os.fork():
        os._exit(not ask(other, b"a"))
    ask(one, b"a")
    os.wait()
    assert ask(one, b"a") == b"3"


def with_backend():
    assert both(b"b", b"b") == [b"3", b"6"]


def reload():
    assert ask(one, b"w") == b"old"
    configure("new")
    server.send_signal(signal.SIGHUP)
    time.sleep(0.3)
    assert ask(one, b"w") == b"new"


def gate():
    assert both(b"p", b"o") == [b"o", b"p"]


def cache():
    assert ask(one, b"e") == b"entry"


def token():
    assert ask(one, ask(one, b"t")) == b"you are welcome"


with tempfile.TemporaryDirectory(dir="/tmp") as folder:
    configure("old")
    if scenario == "installed":
        os.environ["OWNER"] = str(os.getuid() or 65534)
        os.chown(folder, int(os.environ["OWNER"]), -1)
    with subprocess.Popen(["./app", f"{folder}/config"], stdout=subprocess.PIPE) as server:
        try:
            port = int(server.stdout.readline())
            one, other = dial(), dial()
            globals()[scenario]()
        finally:
            server.terminate()
