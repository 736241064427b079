"""The local page in headless Chromium, driven as a user would."""

import base64
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import cv2
import numpy as np
from chromium import Chromium

from tempcons.video.images import natural_key

# Keeps what the page announces of each picture that it shows.
RECORD_FRAMES = """window.drawn = [];
document.querySelector('#frame').addEventListener('drawn', ({detail}) => window.drawn.push(detail));"""
# Tiles load their pictures when they come into view; a low window saves the generator's.
LOW_WINDOW = {"width": 1280, "height": 560}


class AppPage(Chromium):
    """A browser on the page. It prefers reduced motion, so a video doesn't play until a test starts it."""

    def visit(self, address: str) -> None:
        self.open(address, 1280)
        self._prepare()

    @contextmanager
    def other_tab(self) -> Iterator[None]:
        """Open the page's address in a new tab of the same browser, and drive that tab until the block closes it."""
        first = self.page
        with first.context.expect_page() as opened:
            first.evaluate("void window.open(location.href, '_blank', 'noopener')")
        self.page = opened.value
        try:
            self.page.wait_for_selector("#folder", state="attached")
            self._prepare()
            yield
        finally:
            self.page.close()
            self.page = first

    def _prepare(self) -> None:
        self.page.emulate_media(reduced_motion="reduce")
        self.page.set_viewport_size({"width": LOW_WINDOW["width"], "height": LOW_WINDOW["height"]})
        self.wait_for("document.querySelector('#folder').textContent")
        self.record_frames()

    def record_frames(self) -> None:
        """Let :meth:`picture` see the frames. A page that has been loaded again needs this again."""
        self.evaluate(f"() => {{ {RECORD_FRAMES} }}")

    def drop(self, path: Path) -> None:
        """Drop a file on the window."""
        kind = {".png": "image/png", ".jpg": "image/jpeg", ".mp4": "video/mp4"}.get(path.suffix, "")
        self.page.evaluate(
            """([name, type, data]) => {
              const dataTransfer = new DataTransfer();
              dataTransfer.items.add(new File([Uint8Array.from(atob(data), (c) => c.charCodeAt(0))], name, {type}));
              dispatchEvent(new DragEvent('drop', {dataTransfer}));
            }""",
            [path.name, kind, base64.b64encode(path.read_bytes()).decode()],
        )

    def open_file(self, path: Path) -> None:
        """Drop a video or a photo, agree to open it if the page asks, and wait for its first picture."""
        before = self.clip_id
        question = self.page.get_by_role("button", name="Open it")
        self.drop(path)
        while self.clip_id == before:
            assert not self.page.locator(".message.error").count(), self.page.inner_text("#messages")
            if question.count():
                question.click()
            self.page.wait_for_timeout(50)
        self.wait_for(f"window.drawn.at(-1)?.url?.includes('{self.clip_id}')")

    @property
    def clip_id(self) -> str:
        return self.evaluate("JSON.parse(sessionStorage['tempcons-page'] ?? '{}').clipId ?? ''")

    def toggle(self, *names: str) -> None:
        """Click tiles without scrolling to them."""
        for name in names:
            self.page.locator(f'.tile[data-edit="{name}"]').dispatch_event("click")

    def press(self, selector: str) -> None:
        """Click a button without scrolling to it."""
        self.page.locator(selector).dispatch_event("click")

    def slide(self, selector: str, value: float) -> None:
        self.page.locator(selector).fill(f"{value:g}")

    def type_edit(self, text: str) -> None:
        self.page.fill("#text", text)
        self.page.keyboard.press("Enter")

    @property
    def chosen(self) -> list[str]:
        """The names of the pressed tiles, sorted."""
        return sorted(
            self.evaluate("[...document.querySelectorAll('.tile[aria-pressed=true]')].map(e => e.dataset.edit)")
        )

    @property
    def edits(self) -> list[list[str]]:
        """The names of each person's edits, from left to right."""
        people = self.evaluate("JSON.parse(sessionStorage['tempcons-page']).edit.people")
        return [[edit["name"] for edit in people[place]] for place in sorted(people, key=natural_key)]

    def picture(self, edits: str = "", frame: int | None = None) -> np.ndarray:
        """Wait until a finished frame is shown whose request has ``edits`` in it (or no edits), and return it."""
        query = "decodeURIComponent(last.url)"
        has_edits = f"{query}.includes({edits!r})" if edits else f"!{query}.includes('person')"
        is_frame = "true" if frame is None else f"last.frame === {frame}"
        self.wait_for(
            f"((last) => last?.url && {has_edits} && !last.pending.length && {is_frame})(window.drawn.at(-1))"
        )
        return self.canvas()

    def canvas(self) -> np.ndarray:
        """Return the shown picture as RGB (H, W, 3) int."""
        png = base64.b64decode(self.evaluate("document.querySelector('#frame').toDataURL()").partition(",")[2])
        return np.asarray(cv2.imdecode(np.frombuffer(png, np.uint8), cv2.IMREAD_COLOR))[..., ::-1].astype(int)

    def message(self, text: str):
        return self.page.locator(".message", has_text=text)

    def download(self, selector: str, folder: Path) -> Path:
        """Click something that starts a download, and save that under its suggested name."""
        with self.page.expect_download() as download:
            self.press(selector)
        path = folder / download.value.suggested_filename
        download.value.save_as(path)
        return path

    def result(self, folder: Path) -> Path:
        """Wait for the dialog with a result, and download that. An error message fails the test."""
        self.wait_for("document.querySelector('#result').open || document.querySelector('.message.error')")
        errors = self.page.locator(".message.error").all_inner_texts()
        assert not errors, errors
        return self.download("#save", folder)

    def is_in_window(self, selector: str) -> bool:
        """Return whether an element can be seen without scrolling, and isn't covered."""
        return self.page.locator(selector).first.evaluate(
            """(element) => {
              const {left, top, right, bottom} = element.getBoundingClientRect();
              const isInside = left >= 0 && top >= 0 && right <= innerWidth && bottom <= innerHeight;
              return isInside && element.contains(document.elementFromPoint((left + right) / 2, (top + bottom) / 2));
            }"""
        )


def changed(first: np.ndarray, second: np.ndarray, threshold: int = 40) -> int:
    """Count the pixels in which two images differ by more than compression does."""
    return int((np.abs(first.astype(int) - second).max(-1) > threshold).sum())
