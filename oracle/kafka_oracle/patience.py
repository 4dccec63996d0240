"""Time limits, which KAFKA_ORACLE_PATIENCE extends on a busy machine."""

import os

VARIABLE = "KAFKA_ORACLE_PATIENCE"
ADVICE = f"On a busy machine, set {VARIABLE} to a higher factor, such as 8."


def factor() -> int:
    text = os.environ.get(VARIABLE) or "1"
    if not (text.isascii() and text.isdigit() and 1 <= int(text) <= 1000):
        raise SystemExit(f"kafka-oracle: {VARIABLE} is {text!r}. Set it to a whole number from 1 to 1000.")
    return int(text)


def patiently(seconds: float) -> float:
    """The limit for something that an idle machine does well within these seconds."""
    return seconds * factor()


class TooSlowError(TimeoutError):
    def __init__(self, what: str, seconds: float) -> None:
        super().__init__(f"waited {seconds:.0f} s for {what}. {ADVICE}")
