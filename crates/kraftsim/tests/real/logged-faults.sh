#!/usr/bin/env bash
# A publisher of our own passes a fault to its handler, and the node goes on. The argument is the program.
set -euo pipefail
kraftsim=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# Runs the program, and checks its exit status and a pattern in its output.
expect() {
    local status=0
    "$kraftsim" "${@:3}" >out 2>&1 || status=$?
    if [ "$status" != "$1" ] || ! grep -q -e "$2" out; then
        cat out
        echo "error: status $status, and not $1 with $2: ${*:3}"
        exit 1
    fi >&2
}

cat >ScramPublisher.java <<'JAVA'
package org.apache.kafka.metadata.publisher;

import org.apache.kafka.image.*;
import org.apache.kafka.server.fault.FaultHandler;

public class ScramPublisher implements org.apache.kafka.image.publisher.MetadataPublisher {
    private final FaultHandler handler;
    public ScramPublisher(FaultHandler handler) { this.handler = handler; }
    public String name() { return "probe"; }
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, org.apache.kafka.image.loader.LoaderManifest manifest) {
        if (delta.featuresDelta() != null) handler.handleFault("probe", new IllegalStateException("injected"));
    }
}
JAVA
javac -proc:none -cp "$JARS_4_4_0/*" -d classes ScramPublisher.java
patched=classes:$JARS_4_4_0
signature=FAULT/IllegalStateException/ScramPublisher.onMetadataUpdate
frame='at .*ScramPublisher.onMetadataUpdate(ScramPublisher.java'

printf 'version 3\ncontrollers 1\nformat 1\nstart 1\nrun 2s\n' >a.scenario
expect 0 "$frame" run a.scenario --kafka "jars:$patched"
expect 1 '"change": "introduced"' run a.scenario --kafka "jars:$patched" --baseline "$JARS_4_4_0" --json
[ -n "${KRAFTSIM_LONG:-}" ] || exit 0

expect 1 "$signature" run a.scenario --kafka "jars:$patched" --deny-warnings
expect 0 '^passed' run a.scenario --kafka "jars:$patched" --baseline "$patched"
expect 0 '^passed' run a.scenario --kafka "jars:$JARS_4_4_0" --deny-warnings

explore=(explore --profile tiny --seeds 1..3 --jobs 1 --kafka "jars:$patched")
expect 0 "$frame" "${explore[@]}"
expect 1 "introduced: $signature" "${explore[@]}" --baseline "$JARS_4_4_0"
expect 1 introduced run failures/FAULT-logged/shrunk.scenario --jars "4.4.0+jars=$patched" --baseline "$JARS_4_4_0"
expect 0 "accepted.*$signature" "${explore[@]}" --baseline "$JARS_4_4_0" --accept "$signature"
for shard in 1 2; do
    "$kraftsim" "${explore[@]}" --baseline "$JARS_4_4_0" --shard "$shard/2" --out "$shard.shard"
done
expect 1 "$frame" merge ./*.shard --jars "$patched" --baseline "$JARS_4_4_0" --jobs 1 --no-failures --json
expect 1 "introduced: $signature" explore --from 4.3.1 --to "jars:$patched" --voters 1 --seeds 1..3 --jobs 1 --effort 1 --baseline "$JARS_4_4_0"
grep -q "seen .*Kafka logs" out

# Published releases log this exception too, when a simulated disk fails.
sed -i 's/new IllegalStateException/new java.io.IOException/' ScramPublisher.java
javac -proc:none -cp "$JARS_4_4_0/*" -d classes ScramPublisher.java
expect 0 'probably an injected disk error' "${explore[@]}"
