"""Headless Chromium by way of Playwright, and a record of what went wrong in a page."""

import shutil
from collections.abc import Sequence
from importlib.util import find_spec
from itertools import count
from pathlib import Path
from typing import TYPE_CHECKING, Any

import psutil
import pytest

if TYPE_CHECKING:
    from playwright.sync_api import Page

EXECUTABLE = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")
TIMEOUT_S, POLL_S = 300, 0.1


class Chromium:
    """A browser with one page; without Chromium the test is skipped.

    Args:
        arguments: more of Chromium's command line.

    Attributes:
        page: Playwright's.
        problems: errors and warnings of the console, and uncaught exceptions.
        requests: addresses asked for, ``data:`` left out.
    """

    page: Page

    def __init__(self, arguments: Sequence[str] = ()) -> None:
        if EXECUTABLE is None or find_spec("playwright") is None:
            pytest.skip('needs chromium (apt-get install chromium) and playwright (the extra "dev")')
        from playwright import sync_api as playwright

        self.problems: list[str] = []
        self.requests: list[str] = []
        self._playwright = playwright.sync_playwright().start()
        self._browser = self._playwright.chromium.launch(executable_path=EXECUTABLE, args=["--disable-gpu", *arguments])

    def open(self, page: Path | str, width: int, dark: bool = False) -> None:
        """Load a file or an address at a window width, in light or dark mode; wait until its videos can be shown."""
        for context in self._browser.contexts:
            context.close()
        self.problems.clear()
        self.requests.clear()
        phone = width < 600
        self.page = self._browser.new_page(
            viewport={"width": width, "height": 844 if phone else 900},
            device_scale_factor=2 if phone else 1,
            is_mobile=phone,
            color_scheme="dark" if dark else "light",
        )
        self.page.context.set_default_timeout(1000 * TIMEOUT_S)  # also of its other tabs, and of ``page.request``
        self.page.on("pageerror", lambda error: self.problems.append(str(error)))
        self.page.on("console", lambda m: self.problems.append(m.text) if m.type in ("error", "warning") else None)
        self.page.on("request", lambda r: None if r.url.startswith("data:") else self.requests.append(r.url))
        self.page.goto(page if isinstance(page, str) else page.resolve().as_uri())
        self.wait_for(
            "[...document.querySelectorAll('video')].every(v => !v.currentSrc || (v.readyState >= 2 && !v.seeking))"
        )

    def evaluate(self, expression: str) -> Any:
        """The value of a JavaScript expression."""
        return self.page.evaluate(expression)

    def wait_for(self, condition: str) -> None:
        """Wait until a JavaScript expression holds.

        Not by ``wait_for_function``: the reports' Content-Security-Policy forbids its polling.
        """
        polls = count()  # not the clock, which runs on while the whole machine stalls
        while not self.page.evaluate(condition):
            assert next(polls) * POLL_S < TIMEOUT_S, f"waited in vain for {condition}; {_busiest_processes()}"
            self.page.wait_for_timeout(1000 * POLL_S)

    def upload(self, selector: str, path: Path) -> None:
        """Choose a file in an input."""
        self.page.set_input_files(selector, path)

    def point(self, selector: str, across: float = 0.5, down: float = 0.5) -> tuple[float, float]:
        """A point of an element in the window, scrolled to first."""
        element = self.page.locator(selector).first
        element.evaluate("e => e.scrollIntoView({block: 'center'})")
        box = element.bounding_box()
        assert box is not None, f"{selector} isn't visible"
        return box["x"] + across * box["width"], box["y"] + down * box["height"]

    def click(self, selector: str, across: float = 0.5, down: float = 0.5) -> None:
        """Click a point of an element."""
        self.page.mouse.click(*self.point(selector, across, down))

    def drag(self, start: tuple[float, float], end: tuple[float, float]) -> None:
        """Press the mouse at ``start``, move to ``end``, let go."""
        self.page.mouse.move(*start)
        self.page.mouse.down()
        self.page.mouse.move(*end, steps=2)
        self.page.mouse.up()

    def close(self) -> None:
        """End the browser."""
        self._browser.close()
        self._playwright.stop()


def _busiest_processes() -> str:
    """Name the processes that have used the most processor time, which may have starved the page's workers."""
    found = [process.info for process in psutil.process_iter(["cpu_times", "nice", "cmdline"])]
    found = sorted((info for info in found if info["cpu_times"]), key=lambda info: -info["cpu_times"].user)[:6]
    return str([(round(info["cpu_times"].user), info["nice"], (info["cmdline"] or [])[:4]) for info in found])
