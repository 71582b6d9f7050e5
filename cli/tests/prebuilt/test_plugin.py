"""ctypes releases the interpreter's lock during a call, so any build of Python is a host with threads."""

import ctypes
import os
from concurrent.futures import ThreadPoolExecutor


def test_ids_differ(capfd):
    plugin = ctypes.CDLL(os.environ["PLUGIN"])
    with ThreadPoolExecutor(2) as pool:
        ids = [pool.submit(plugin.next_id) for _ in range(2)]
    os.write(1, b"once")
    assert capfd.readouterr().out == "once"
    assert ids[0].result() != ids[1].result()
