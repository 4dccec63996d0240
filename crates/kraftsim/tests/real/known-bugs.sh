#!/usr/bin/env bash
# The checks object to Kafka's own classes where they object to the model.
set -euo pipefail
"$1" run --jobs 1 --jars "4.4.0=$JARS_4_4_0" tests/fixtures/standby-refuses-deletion.scenario \
    simulations/museum/{CONFIG-OF-A-DELETED-TOPIC,KAFKA-20895,KAFKA-21252,KAFKA-21657}.scenario
