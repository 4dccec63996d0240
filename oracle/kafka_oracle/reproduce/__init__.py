"""`kafka-oracle reproduce`: runs the findings of docs/findings on real Kafka, each with a control run.

In reading order: `finding` (an experiment and its verdict), `schedule` and `scheduled` (experiments with Kafka's classes),
`cluster`, `startup`, `faults`, `full_disk`, `deleted_topics`, `eligible_leaders`, `late_registration`, `scram_users` and `snapshot_download`
(experiments with real servers),
`command` (the command line).
"""
