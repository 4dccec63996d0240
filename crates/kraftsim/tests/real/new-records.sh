#!/usr/bin/env bash
# A broker of the jars' release carries a record of an unknown type, and an older broker exits on it.
set -euo pipefail
kraftsim=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# This stand-in stores every no-op record under another api key.
cat > "$work/MetadataRecordSerde.java" <<'JAVA'
package org.apache.kafka.metadata;

import org.apache.kafka.common.metadata.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.server.common.ApiMessageAndVersion;

public class MetadataRecordSerde extends org.apache.kafka.server.common.serialization.AbstractApiMessageSerde {
    public static final MetadataRecordSerde INSTANCE = new MetadataRecordSerde();
    public static class IdleRecord extends NoOpRecord { }

    public ApiMessage apiMessageFor(short key) {
        return key == 77 ? new IdleRecord() : MetadataRecordType.fromId(key).newMetadataRecord();
    }

    public void write(ApiMessageAndVersion record, ObjectSerializationCache cache, Writable out) {
        if (record.message() instanceof NoOpRecord) {
            out.writeByteArray(new byte[] {1, 77, 0, 0});
        } else {
            super.write(record, cache, out);
        }
    }
}
JAVA
javac -J-XX:TieredStopAtLevel=1 -proc:none -cp "$JARS_4_4_0/*" -d "$work/classes" "$work/MetadataRecordSerde.java"

cat > "$work/new.scenario" <<'SCENARIO'
version 2
strict
controllers 1
brokers 11 12
format all with 4.3.1
start 1 on 4.4.0
run 2s
expect records IDLE_RECORD at-least 2
start 11 on 4.4.0
run until unfenced 11 within 20s
start 12 on 4.3.1
run until exited 12 "unknown type 77" within 5s
expect violation EXIT-1
SCENARIO
"$kraftsim" run "$work/new.scenario" --jars "4.4.0=$work/classes:$JARS_4_4_0" --json > "$work/result.json" || {
    cat "$work/result.json"
    exit 1
}
# FEAT-2 has no other reason to be only partly checked.
tr -d ' \n' < "$work/result.json" | grep -o '"FEAT-2":{"result":"passed","reasons"' > /dev/null
