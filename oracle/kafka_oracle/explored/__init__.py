"""Takes the paths of `kraftsim explore --from A --to B` on real servers, and compares them with the model's run."""
