"""`kafka-oracle unusual-requests`: what a real controller responds to requests that no ordinary client sends.

In reading order: `schema` (encodes a request), `usual` (one ordinary request of each API), `variants`, `command`.
"""
