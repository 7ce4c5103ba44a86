import shop


def test_currency():
    assert shop.Till.currency == "EUR"
