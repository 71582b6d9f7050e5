"""tickets.py SCENARIO COMMAND...: starts a server of tickets.c, and checks its answers."""
import os
import signal
import socket
import subprocess
import sys

scenario, *command = sys.argv[1:]
socket.setdefaulttimeout(20)


def dial():
    return socket.create_connection(("127.0.0.1", port))


def both(text=b"t"):
    clients = [dial(), dial()]
    for client in clients:
        client.send(text)
    return clients, sorted(client.recv(1) for client in clients)


def together():
    assert both()[1] == [b"1", b"2"]


def one():
    with dial() as client:
        client.send(b"t")
        assert client.recv(1)


def fails():
    one()
    sys.exit("always")


def fails_once():
    """Only its first run gets a 1 from the port in the environment."""
    together()
    with socket.socket() as outside:
        assert outside.connect_ex(("127.0.0.1", int(os.environ["FIRST"]))) or outside.recv(1) != b"1", "once"


def local():
    with socket.socket(socket.AF_UNIX) as client:
        client.connect("door")
        assert server.stdout.readline().decode().split() == ["door", str(os.getpid())]
        client.send(b"t")
        assert client.recv(1) == b"1"


def calls():
    with socket.socket(socket.AF_UNIX) as peer:
        if not peer.connect_ex(command[-1]):
            peer.send(b"test ")
    one()


def hangs():
    together()
    signal.pause()


def random():
    with dial() as client:
        client.send(os.urandom(8))
        assert len(client.makefile("rb").read(8)) == 8


def strays():
    """It does not fail on wrong answers, but asks something else."""
    clients, answers = both()
    if answers != [b"1", b"2"]:
        clients[0].send(b"?")
        clients[0].recv(1)


def alike():
    """Its clients connect in another order each time, and differ only in their second request."""
    clients = sorted((dial() for _ in range(6)), key=lambda _: os.urandom(8))
    for requests in b"tttttt", b"abcdef":
        for client, request in zip(clients, requests):
            client.send(bytes([request]))
        assert all(client.recv(1) == b"0" for client in clients)


def describes():
    with dial() as client:
        seen = server.stdout.readline().decode().split()
        assert seen == [*map(str, [port, client.getsockname()[1], 1, 77, 0]), "backend"], seen
        client.send(b"t")
        assert client.recv(1) == b"1"


if scenario == "describes":
    backend = socket.socket(socket.AF_UNIX)
    backend.bind("backend")
    backend.listen()
environment = {"ONLY": "this"} if "alone" in command and command[0] != "env" else None
with subprocess.Popen(command, stdout=subprocess.PIPE, env=environment, close_fds="SPAWN" not in os.environ) as server:
    try:
        port = int(server.stdout.readline())
        globals()[scenario]()
    finally:
        server.terminate()
