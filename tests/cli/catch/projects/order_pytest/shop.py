VISITS = 0


class Till:
    currency = "EUR"
