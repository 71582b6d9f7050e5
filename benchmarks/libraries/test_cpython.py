"""Two threads call a function of cpython.c, and must get different results."""

from concurrent.futures import ThreadPoolExecutor

import app
import pytest


@pytest.mark.parametrize("name", ["counter", "section", "cache", "order"])
def test_results_differ(name):
    with ThreadPoolExecutor(2) as pool:
        first, second = pool.map(getattr(app, name), [0, 1])
    assert first != second
