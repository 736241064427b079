"""The list of pairs of the quality benchmark."""

import pytest

from experiments.benchmarks.quality import PAIRS, read_pairs
from tempcons.errors import InputError


def test_the_default_list_is_read():
    assert read_pairs(PAIRS)["speaker-beard"] == ["speaker", "edit=beard"]


@pytest.mark.parametrize("text", [b"", b"```yaml\na: [b]\n```", b"- a", b"a: b", b"a: []", b"\x80"])
def test_another_form_gives_one_line_with_the_expected_one(tmp_path, text):
    (tmp_path / "pairs.yaml").write_bytes(text)
    with pytest.raises(InputError, match=r"^quality: .*pairs\.yaml is not .*NAME: \[CLIP, SETTING.*$"):
        read_pairs(tmp_path / "pairs.yaml")
