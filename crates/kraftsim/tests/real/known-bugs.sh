#!/usr/bin/env bash
# The checks object to Kafka's own classes where they object to the model, and name the same causes. The argument is the program.
set -euo pipefail
"$1" run --jobs 1 --jars "4.4.0=$JARS_4_4_0" tests/kafka-recordings/samples/standby-refuses-deletion.scenario \
    simulations/museum/{CONFIG-OF-A-DELETED-TOPIC,KAFKA-20895,KAFKA-21252,KAFKA-21657}.scenario

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
kraftsim=$1

# Runs a scenario with `--accept $1`, and checks the exit status, the result and the causes of each violated invariant.
# With --insert, its output is not compared.
expect() {
    local status=0 release=4.4.0
    if grep -qF 4.4.0+jars "$2"; then release=4.4.0+jars; fi
    "$kraftsim" run --jobs 1 --json --insert 'run 0s' --accept "$1" --jars "$release=$JARS_4_4_0" "$2" >"$work/out" || status=$?
    [ "$status" = "$3" ] || { cat "$work/out"; echo "error: status $status, not $3: $2"; exit 1; } >&2
    python3 -c '
import json, sys
run = json.load(open(sys.argv[1]))["scenarios"][0]
found = {f"{id}={name}" for id, check in run["checks"].items() for causes in check.get("causes", []) for name in causes or [""]}
assert (run["result"], found) == ("known-bug", set(sys.argv[2:])), (run["result"], found)' "$work/out" "${@:4}"
}

# The same for a shipped scenario, without the lines that expect its bug.
expect_bug() {
    grep -v -e '^|' -e '^expect' "$1.scenario" >"$work/bug.scenario"
    expect all "$work/bug.scenario" 0 "${@:2}"
}

causes=$(dirname "$0")/causes
expect record-after-checkpoint "$causes/reverted-record.scenario" 0 BOOT-2=RECORD-AFTER-CHECKPOINT
expect none "$causes/stale-config.scenario" 1 {SNAP-3,BRK-1}=CONFIG-OF-A-DELETED-TOPIC
expect_bug "$(dirname "$0")/transactions/after-the-version" BOOT-1=PARTIAL-BOOTSTRAP
[ -n "${KRAFTSIM_LONG:-}" ] || exit 0

expect_bug tests/kafka-recordings/samples/standby-refuses-deletion LIN-2=standby-refuses-deletion
expect_bug simulations/museum/KAFKA-21252 LIN-3=KAFKA-21252
expect_bug simulations/museum/MISSING-EPOCHS {DUR-3,LOG-1,LOG-2}=MISSING-EPOCHS
expect_bug simulations/museum/VOTERS-AFTER-CHECKPOINT {DUR-3,SNAP-4}=VOTERS-AFTER-CHECKPOINT
expect_bug simulations/museum/VOTERS-AFTER-TRUNCATION {DUR-3,LOG-3,Q-1}=VOTERS-AFTER-TRUNCATION
