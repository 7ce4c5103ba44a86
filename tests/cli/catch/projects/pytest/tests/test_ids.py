import pytest


@pytest.mark.parametrize("first", [0, 1], ids=["zero", "one"])
def test_start(first):
    assert first == 1, "ids start at 0"


class TestPlace:
    def test_own_directory(self, tmp_path):
        (tmp_path / "shelf").write_text("apples")
