#!/usr/bin/env bash
# On 4.4.0, the image depends on grouping and snapshots in exactly the known ways.
set -euo pipefail
root=$(dirname "$0")/../../../..
histories=12
if [ -n "${KRAFTSIM_LONG:-}" ]; then
    histories=60
    [ -z "${KRAFTSIM_OVERNIGHT:-}" ] || histories=300
fi
expected='causes: [ABORTED-RECORDS, CONFIG-OF-A-DELETED-TOPIC, ELR-NOT-IN-SNAPSHOT, LOST-SCRAM-USERS]'
if ! output=$("$root/oracle/deltas/check" "$JARS_4_4_0/*" "$histories") || ! grep -qxF "$expected" <<<"$output"; then
    printf '%s\nerror: expected status 0 and %s\n' "$output" "$expected" >&2
    exit 1
fi
