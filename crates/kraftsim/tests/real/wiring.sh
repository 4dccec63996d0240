#!/bin/bash
# Tests the wiring of real nodes on published jars: restarts, BOOT-2, publishers, the shutdown, and errors of the host's disk.
set -euo pipefail
kraftsim=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
    echo "wiring.sh: $1" >&2
    cat "$work/out" >&2
    exit 1
}

# Runs scenarios, and expects the status that is the first argument.
run() {
    local status=0
    "$kraftsim" run --jobs 1 --jars "4.4.0=$JARS_4_4_0" "${@:2}" >"$work/out" 2>&1 || status=$?
    [ "$status" = "$1" ] || fail "expected status $1, and got $status"
}

expect() {
    grep -q -e "$1" "$work/out" || fail "the output lacks: $1"
}

# Without its index files, node 3 would keep the segments after the damaged one.
cat >"$work/gap.scenario" <<'END'
version 2
controllers 1 2 3
release 4.4.0
quorum static
set 1 controller.quorum.election.timeout.ms 200
set 2 log.dirs /data,/logs
set metadata.log.segment.ms 3000
format all
start all
run 11s
crash 3
corrupt 3:__cluster_metadata-0/00000000000000000000.log at byte 1500
start 3
run 5s
expect same-log all
stop all
run 6s
END
grep -v -e '^|' -e '^expect' simulations/findings/record-after-a-checkpoint.scenario >"$work/stable.scenario"

KRAFTSIM_JAVA_OPTS="-Xlog:class+load:file=$work/loaded" run 1 "$work/gap.scenario" "$work/stable.scenario"
expect '^gap  *passed'
expect 'violates.*BOOT-2'
expect 'group.version'
! grep -q -e 'kraftsim does not call' -e 'kraftsim calls the constructor' -e 'shutdown is tested only' "$work/out" ||
    fail "the bridge does not know all of a published release"
for class in {DynamicConfig,DynamicClientQuota,DynamicTopicClusterQuota,Scram,DelegationToken,ControllerMetadataMetrics,Acl}Publisher \
    ControllerServer; do
    grep -q "\.$class " "$work"/loaded* || fail "$class was not loaded"
done

(
    trap '' XFSZ
    ulimit -f 4096
    run 2 "$work/gap.scenario"
    expect 'cannot store the files of real nodes in /.*kraftsim-'
)

[ -n "${KRAFTSIM_LONG:-}" ] || exit 0

# A publisher of our own takes the place of one of Kafka's. It records its calls, and has a constructor that the bridge cannot call.
cat >"$work/ScramPublisher.java" <<END
package org.apache.kafka.metadata.publisher;

import org.apache.kafka.image.*;

public class ScramPublisher implements org.apache.kafka.image.publisher.MetadataPublisher {
    public ScramPublisher() {}
    public ScramPublisher(Thread unknown) {}
    public String name() { return "probe"; }
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, org.apache.kafka.image.loader.LoaderManifest manifest) {
        new java.io.File("$work/published").mkdir();
    }
    public void close() { new java.io.File("$work/closed").mkdir(); }
}
END
javac -proc:none -cp "$JARS_4_4_0/*" -d "$work/classes" "$work/ScramPublisher.java"
JARS_4_4_0="$work/classes:$JARS_4_4_0" run 0 "$work/gap.scenario"
expect 'constructor of .*ScramPublisher with 0 parameters'
[ -d "$work/published" ] || fail "the publisher has received no metadata"
[ -d "$work/closed" ] || fail "the shutdown has not closed the publisher"
