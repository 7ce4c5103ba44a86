import os

import pytest
import shop


class TestVisits:
    @pytest.mark.parametrize("guest", [f"guest {number}" for number in range(200)])
    def test_visit(self, guest):
        shop.VISITS += 1
        if guest == "guest 187":
            shop.Till.currency = "CHF"
        assert guest != "guest 11" or "SHOP_CI" in os.environ  # An earlier test may fail.
