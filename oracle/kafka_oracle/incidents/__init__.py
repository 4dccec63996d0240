"""`kafka-oracle incidents`: random operator mistakes on real clusters, as a test of `kraftsim diagnose`.

In reading order: `bases` (layouts), `history` and `cache` (healthy clusters), `draw` (mistakes), `program` (calls of kraftsim),
`runs` (real starts and their counts), `beside` (the same beside running nodes), `given` (the input, read without kraftsim),
`answers` and `judge`, `command`.
"""
