"""Numbers as the tables show them."""

import statistics


def number(value, separator=","):
    if value is None:
        return "-"
    if value >= 100:
        return f"{value:{separator}.0f}"
    return f"{value:.3g}"


def spread(values):
    if not values:
        return "-"
    middle = number(statistics.median(values))
    if len(values) == 1:
        return middle
    return f"{middle} [{number(min(values))}..{number(max(values))}]"
