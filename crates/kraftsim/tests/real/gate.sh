#!/usr/bin/env bash
# The comparison with a baseline, on published jars with a class of our own before them. The argument is the program.
set -euo pipefail
kraftsim=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# Runs the program, and checks its exit status and a Python expression over its JSON.
expect() {
    local status=0
    "$kraftsim" "${@:3}" --jobs 1 --no-failures --json >out.json || status=$?
    [ "$status" = "$1" ] || { cat out.json; echo "error: status $status, not $1: ${*:3}"; exit 1; } >&2
    python3 -c 'import json, sys; out = json.load(open("out.json")); assert eval(sys.argv[1]), out' "$2"
}

echo 'package kafka; class Unused {}' >Unused.java
cat >ScramPublisher.java <<'JAVA'
package org.apache.kafka.metadata.publisher;

public class ScramPublisher {
    public ScramPublisher() {
        throw new IllegalStateException("injected");
    }
}
JAVA
javac -proc:none -d unused Unused.java
javac -proc:none -d broken ScramPublisher.java

paths=(explore --from 4.3.1 --voters 1 --seeds 1..3 --baseline "$JARS_4_4_0")
expect 2 'not out["passed"] and out["classes_not_loaded"] == ["kafka.Unused"]' "${paths[@]}" --to "jars:unused:$JARS_4_4_0"
expect 1 'out["comparison"][0]["result"] == "introduced"' "${paths[@]}" --to "jars:broken:$JARS_4_4_0"
printf 'version 1\ncontrollers 1\nstrict\nformat 1\nstart 1\nrun 2s\n' >shrunk.scenario
status=0
"$kraftsim" run shrunk.scenario --jars "4.4.0=broken:$JARS_4_4_0" --baseline "broken:$JARS_4_4_0" >out || status=$?
[ "$status" = 2 ]
grep -i 'no controller became active' out
[ -n "${KRAFTSIM_LONG:-}" ] || exit 0

"$kraftsim" run shrunk.scenario --jars "4.4.0=$JARS_4_4_0" --baseline "broken:$JARS_4_4_0" --json | grep -c '"fixed"'

signature=$(python3 -c 'import json; print(json.load(open("out.json"))["comparison"][0]["signature"])')
expect 2 "'$signature' in out['excused']" "${paths[@]}" --to "jars:broken:$JARS_4_4_0" --accept "$signature"
for shard in 1 2; do
    "$kraftsim" "${paths[@]}" --to "jars:broken:$JARS_4_4_0" --shard "$shard/2" --out "$shard.shard"
done
expect 1 'out["introduced"] == 2' merge ./*.shard --jars "broken:$JARS_4_4_0" --jars "$JARS_4_4_0"
status=0
"$kraftsim" merge ./*.shard --jars "unused:$JARS_4_4_0" --jars "$JARS_4_4_0" || status=$?
[ "$status" = 2 ]
