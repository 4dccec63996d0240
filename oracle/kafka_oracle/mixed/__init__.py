"""`kafka-oracle live`: a quorum of one `kraftsim live` node and two real controllers.

In reading order: `quorum` (the processes), `writer` (admin writes, and the comparison of logs), `activation`, `service` and
`faults` (the experiments), `command` (the command line).
"""
