"""Ends an explored execution of pytest once its result is known. The summary and the shutdown take longer than a test."""

import os
import sys

import pytest

# A pytest that the test itself starts is not explored.
os.environ["PYTEST_PLUGINS"] = os.environ.get("PYTEST_PLUGINS", "").removeprefix(__name__).lstrip(",")
_last: list[str] = []


def _end(status: int, text: str) -> None:
    sys.stdout.flush()
    os.write(2, text.encode(errors="replace"))
    os._exit(status)


def pytest_configure(config: pytest.Config) -> None:
    config.option.tbstyle = "native"


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    if only := os.environ.get("ATOMFIX_PYTEST_ONLY"):
        items[:] = [item for item in items if item.nodeid == only]


def pytest_collection_finish(session: pytest.Session) -> None:
    _last.extend(item.nodeid for item in session.items[-1:] if not session.testsfailed)


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    if report.failed:
        cause = getattr(report.longrepr, "reprcrash", None) or report.longreprtext
        _end(1, f"\nFAILED {report.nodeid}\n{cause}\n")
    elif report.when == "teardown" and report.nodeid in _last:
        _end(0, "")
