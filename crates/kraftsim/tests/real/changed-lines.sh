#!/usr/bin/env bash
# Two versions of a publisher of our own, whose source says which changed lines a run executes. The argument is the program.
set -euo pipefail
kraftsim=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# A line that begins with - is only in the baseline, and one with + only in the patch. A comment is the expected result of its line.
cat >both <<'JAVA'
 package org.apache.kafka.metadata.publisher;
 import org.apache.kafka.image.*;
 public class ScramPublisher implements org.apache.kafka.image.publisher.MetadataPublisher {
-    public static final int LIMIT = 1;
+    public static final int LIMIT = 2;
     static boolean yes = true, no = false;
     static Object nothing = null;
     static int count = 0, two = 2;
+    static long added = 5; // yes
     final org.apache.kafka.server.fault.FaultHandler handler;
     public ScramPublisher(org.apache.kafka.server.fault.FaultHandler handler) { this.handler = handler; }
     public String name() { return "probe"; }
     public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, org.apache.kafka.image.loader.LoaderManifest manifest) {
         edits(); removals(); lambdas();
         try { throwing(); } catch (IllegalStateException expected) { count++; }
         if (Boolean.getBoolean("fail")) fail();
     }
     void edits() {
+        long first = System.nanoTime(); // yes
         int second = two;
         for (int i = 0; i < second; i++) count += i;
-        if (no && count > 1)
+        if (no && count > 2) // no
             count = second;
+        new StringBuilder(yes ? "a" : "b"); // partly
-        String.valueOf("old " + count);
+        String.valueOf("new " + count); // yes
         switch (second) {
             case 1:
+                "one".length(); // no
                 break;
             case 2:
+                "two".trim(); // yes
                 break;
             default:
                 count--;
         }
     }
     void removals() {
         if (no) {
             count++;
-            "at the end of a block".length(); // no
         }
         name();
         if (yes) {
             if (nothing != null) count--;
-            "after a jump".trim(); // yes
         }
         hashCode();
-        if (no) throw new IllegalStateException(); // no
         getClass();
-        if (yes) count++; // yes
         name().length();
         if (yes) {
             if (two < 3) return;
-            "after a jump that is not taken".strip(); // no
         }
         toString();
     }
     void lambdas() {
+        Runnable unused = () -> // yes
+            "never".isBlank(); // no
         java.util.List.of(1).forEach(one -> count += one);
     }
     void throwing() {
+        raise(); // yes
+        count = 77; // no
     }
-    void same() { count = 1; }
+    synchronized void same() { count = 1; }
     void raise() { throw new IllegalStateException(); }
     void fail() {
+        handler.handleFault("probe", new IllegalStateException("injected")); // no
     }
+    void unused() { count = 0; } // no
 }
JAVA
for build in 'old -' 'new +'; do
    mkdir "${build% *}"
    sed -n "s/^[ ${build#* }]//p" both >"${build% *}/ScramPublisher.java"
    javac -proc:none -cp "$JARS_4_4_0/*" -d "${build% *}" "${build% *}/ScramPublisher.java"
done

cat >check.py <<'PYTHON'
import json, re
out = json.load(open("out.json"))["changed_lines"]
marks = {
    (build == "old", number, mark[1])
    for build in ("old", "new") for number, line in enumerate(open(f"{build}/ScramPublisher.java"), 1)
    if (mark := re.search(r"// (\w+)$", line))
}
found = {(line["removed"], line["line"], line["executed"]) for line in out["lines"]}
assert found == marks, (sorted(found - marks), sorted(marks - found))
assert out["not_executed"] == sum(mark[2] == "no" for mark in marks) and not out["problems"], out
assert [change.split()[1] for change in out["not_measured"]] == ["constant", "declarations"], out
PYTHON

patched=new:$JARS_4_4_0 baseline=old:$JARS_4_4_0
seeds=(explore --profile tiny --seeds 1..3 --jobs 1 --kafka "jars:$patched")
"$kraftsim" "${seeds[@]}" --baseline "$baseline" --json >out.json
python3 check.py
# The probes change no run.
grep -c '"diverged": 0' out.json
[ -n "${KRAFTSIM_LONG:-}" ] || exit 0

"$kraftsim" "${seeds[@]}" --baseline "$baseline" --report passed.html >out
tr -s ' \n' ' ' <out | grep 'executed 8 of 18 changed lines, and 1 more in part; 2 other changes not measured. In 2 compared seeds, the builds did exactly'

# Only the baseline's runs measure a removed guard, so that patch must not use their cache. One that only edits a line does.
mkdir edited
sed 's/"new "/"other "/' new/ScramPublisher.java >edited/ScramPublisher.java
javac -proc:none -cp "$JARS_4_4_0/*" -d edited edited/ScramPublisher.java
compare_with() {
    XDG_CACHE_HOME=$work/own "$kraftsim" "${seeds[@]}" --baseline "$1:$JARS_4_4_0" --json >"$2"
}
compare_with old out.json
[ ! -e own/kraftsim/baselines ]
compare_with edited fresh.json
# Forged hashes show that the next search reads the cache.
sed -i -E 's/"hash":[0-9]+/"hash":1/' own/kraftsim/baselines/*.jsonl
compare_with edited cached.json
python3 - <<'PYTHON'
import json
fresh, cached = (json.load(open(f"{name}.json")) for name in ("fresh", "cached"))
assert (fresh["diverged"], cached["diverged"]) == (0, 2), (fresh, cached)
assert [line["executed"] for line in fresh["changed_lines"]["lines"]] == ["yes"], fresh
assert cached["changed_lines"] == fresh["changed_lines"], cached
PYTHON

for shard in 1 2; do
    "$kraftsim" "${seeds[@]}" --baseline "$baseline" --shard "$shard/2" --out "$shard.shard"
done
"$kraftsim" merge ./*.shard --jars "$patched" --baseline "$baseline" --jobs 1 --json >out.json
python3 check.py

# The second search of each kind finds the folder of the first.
paths=(explore --from 4.3.1 --to "jars:$patched" --voters 1 --seeds 1..3 --jobs 1)
for search in "${seeds[*]}" "${seeds[*]}" "${paths[*]}"; do
    read -ra arguments <<<"$search"
    status=0
    JAVA_TOOL_OPTIONS=-Dfail=true "$kraftsim" "${arguments[@]}" --baseline "$baseline" --effort 1 >out || status=$?
    [ "$status" = 1 ]
    tr -s ' \n' ' ' <out | grep 'executes changes in ScramPublisher.<clinit>, ScramPublisher.edits, ScramPublisher.fail, .*ScramPublisher.throwing\.'
done
grep -c 'publisher.ScramPublisher.fail"' failures/FAULT-logged/failure.json

# Without Maven and its cached result, the verdict stays.
mkdir bin
printf '#!/bin/sh\nexit 1\n' >bin/mvn
chmod +x bin/mvn
PATH=$work/bin:$PATH XDG_CACHE_HOME=$work/cache "$kraftsim" "${seeds[@]}" --baseline "$baseline" >out
tr -s ' \n' ' ' <out | grep 'The changed lines were not measured.*ASM .* cannot be fetched'
