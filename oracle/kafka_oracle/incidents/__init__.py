"""`kafka-oracle incidents`: random operator mistakes on real clusters, as a test of `kraftsim diagnose`.

In reading order: `bases` (healthy clusters), `draw` (mistakes), `runs` (real starts and their counts), `judge`, `command`.
"""
