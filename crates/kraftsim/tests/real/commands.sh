#!/usr/bin/env bash
# run, sweep, matrix, rehearse and the library on Kafka's published jars. The argument is the program.
set -euo pipefail
kraftsim=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
jars="jars:$JARS_4_4_0"

kraftsim() {
    "$kraftsim" "$@"
}

# Runs a command with its output in $work/out, and fails unless it has this exit status.
expect() {
    local status=0
    "${@:2}" >"$work/out" 2>"$work/err" || status=$?
    [ "$status" = "$1" ] || { cat "$work/out" "$work/err"; echo "error: status $status, not $1: ${*:2}"; exit 1; } >&2
}

# Evaluates a Python expression over the last JSON document.
json() {
    python3 -c 'import json, sys; out = json.load(open(sys.argv[1])); exec(sys.argv[2])' "$work/out" "$1"
}

# A refusal of the storage tool has a stack trace only if the scenario does not expect it.
printf 'version 4\ncontrollers 1\nformat 1\nrefused format 1\nexpect running 1\n' >"$work/refusal.scenario"
expect 1 kraftsim run "$work/refusal.scenario" --kafka "$jars"
[ "$(grep -c FormatterException "$work/out")" = 0 ]
sed -i 's/^refused //' "$work/refusal.scenario"
expect 1 kraftsim run "$work/refusal.scenario" --kafka "$jars"
grep -q 'at .*Formatter.doFormat' "$work/out"

# These transcripts differ from Kafka's in wording and in timing.
expect 0 kraftsim run simulations/quorum/{changes-that-are-refused,first-election-dynamic}.scenario \
    simulations/findings/{refused-upgrade,removed-voter-voted-for-itself}.scenario simulations/museum/KAFKA-15911.scenario \
    --jars "4.4.0=$JARS_4_4_0" --json
json 'assert all(run["real_nodes"] for run in out["scenarios"])'
expect 2 kraftsim matrix --kafka "$jars" --rule both-files=legacy-file
# The real storage tool lacks an injected bug, so its refusal would be no result of the scenario.
expect 2 kraftsim run simulations/museum/KAFKA-17794.scenario --jars "4.4.0=$JARS_4_4_0"
grep -q '^error: this scenario cannot run on real nodes' "$work/err"
expect 2 kraftsim run simulations/museum/KAFKA-21629.scenario --jars "4.4.0=$JARS_4_4_0"
grep -q 'a start on a full disk needs the model' "$work/err"
expect 2 kraftsim rehearse --path simulations/upgrades/restart.path --roll-brokers "$jars" --seeds 1
[ -n "${KRAFTSIM_LONG:-}" ] || exit 0

# A crash leads to another epoch, so some runs fail. The printed command and the written file must fail too.
printf 'version 3\ncontrollers 1\nformat 1\nstart 1\nrun until quiescent within 20s\nexpect epoch 1\n' >"$work/epoch.scenario"
for option in "--kafka=$jars" "--jars=4.4.0=$JARS_4_4_0"; do
    rm -rf "$work/swept"
    expect 1 kraftsim sweep "$work/epoch.scenario" "$option" --only crashes --jobs 1 --write "$work/swept" --json
    json 'assert out["without_fault"] == "held" and out["not_on_real_nodes"]'
    expect 1 eval "$(json 'print(out["endings"][-1]["again"])') --json"
    json 'assert out["scenarios"][0]["real_nodes"]'
    expect 1 kraftsim run "$work/swept/1.scenario" "$option"
done

expect 0 kraftsim matrix --kafka "4.4.0,$jars" --jobs 1 --json --report "$work/matrix.html"
json '
cells = lambda server: [{**cell, "server": 0, "refusal": 0} for cell in out["formatters"] + out["states"] if cell["server"] == server]
assert cells("4.4.0") == cells("4.4.0+jars") != []'

# A rollback works until the upgrade is finalized.
upgrade=(rehearse --path simulations/upgrades/restart.path --roll "jars:$JARS_4_3_1" --roll "$jars" --seeds 1 --require rollback)
expect 0 kraftsim "${upgrade[@]}" --write "$work/rehearsed"
expect 0 kraftsim run "$work/rehearsed/ending-1.scenario" --jars "4.3.1+jars=$JARS_4_3_1" --jars "4.4.0+jars=$JARS_4_4_0"
expect 1 kraftsim "${upgrade[@]}" --release-version 4.4

cargo test --locked --profile fast --features long-tests -p kraftsim --test jars

# Every shipped scenario passes on the jars that the oracle has fetched, or needs the model. The long ones run only overnight.
bound=()
for libs in "${KAFKA_ORACLE_HOME:-$HOME/.cache/kafka-oracle}"/versions/{3.9,4}.*/libs; do
    [ ! -d "$libs" ] || bound+=(--jars "$(basename "$(dirname "$libs")")=$libs")
done
scenarios=(simulations)
if [ -z "${KRAFTSIM_OVERNIGHT:-}" ]; then
    mapfile -t scenarios < <(git ls-files 'simulations/*.scenario' | grep -vFf tests/scenarios/long-scenarios.txt)
fi
expect 2 kraftsim run "${scenarios[@]}" "${bound[@]}" --json
json '
failed = [run["file"] for run in out["scenarios"] if not run["passed"]]
assert failed == [], failed'
json "assert out['unreadable'] == $(grep -c '^error: this scenario cannot run on real nodes' "$work/err")"
