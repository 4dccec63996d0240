"""Which branches of Kafka's raft and controller code the runs of `kraftsim explore` reach."""
