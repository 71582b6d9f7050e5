"""Starts ./app and its backend, and checks the answers to two requests that it makes at the same time."""
import os
import socket
import subprocess
import threading


def answer():
    while True:
        with backend.accept()[0] as server:
            server.recv(1)
            server.send(b"\3")


socket.setdefaulttimeout(20)
with open("config", "w") as file:
    print("backend", file=file)
backend = socket.create_server("backend", family=socket.AF_UNIX)
threading.Thread(target=answer, daemon=True).start()
with subprocess.Popen(["./app", "config"], stdout=subprocess.PIPE, env={**os.environ, "FACTOR": "2"}) as app:
    try:
        port = int(app.stdout.readline())
        clients = [socket.create_connection(("127.0.0.1", port)) for _ in range(2)]
        for client in clients:
            client.send(b"+")
        assert {client.recv(16) for client in clients} == {b"6", b"12"}
    finally:
        app.terminate()
        os.remove("config")
        os.remove("backend")
