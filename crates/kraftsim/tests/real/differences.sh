#!/usr/bin/env bash
# A build that names its bootstrap transaction differently violates no invariant, and is shown as a difference. The argument is the program.
set -euo pipefail
kraftsim=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

python3 - "$JARS_4_4_0"/kafka-metadata-*.jar <<'PYTHON'
import pathlib, sys, zipfile
name = "org/apache/kafka/controller/ActivationRecordsGenerator.class"
original = zipfile.ZipFile(sys.argv[1]).read(name)
changed = original.replace(b"Bootstrap records", b"Bootstrap RECORDS")
assert changed != original
path = pathlib.Path("patched", name)
path.parent.mkdir(parents=True)
path.write_bytes(changed)
PYTHON

# Runs the program, which must pass, and checks a Python expression over its JSON.
expect() {
    "$kraftsim" "${@:2}" --kafka "jars:$build" --baseline "$JARS_4_4_0" --jobs 1 --json >out.json
    python3 -c 'import json, sys; out = json.load(open("out.json")); assert eval(sys.argv[1]), out' "$1"
}

printf 'version 4\ncontrollers 1\nformat 1\nstart 1\nrun until stable\n' >start.scenario
build=patched:$JARS_4_4_0
expect 'out["scenarios"][0]["difference"]["kind"] == "BeginTransactionRecord"' run start.scenario
expect '[(it["kind"], it["seeds"]) for it in out["differences"]["groups"]] == [("BeginTransactionRecord", [1, 2])]' \
    explore --profile tiny --seeds 1..=2 --no-failures
[ -n "${KRAFTSIM_LONG:-}" ] || exit 0

"$kraftsim" run start.scenario --kafka "jars:$build" --baseline "$JARS_4_4_0" >out
head -1 out | grep '^passed, but differs from the baseline: '

build=$JARS_4_4_0
expect 'out["scenarios"][0]["difference"] is None' run start.scenario
