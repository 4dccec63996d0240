#!/usr/bin/env bash
# Class paths, versions, the debugger's option, and failures of the JVM, which are never a verdict. The argument is the program.
set -euo pipefail
kraftsim=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
printf 'version 2\nstrict\ncontrollers 1\nrelease 4.4.0\nformat 1 standalone\nstart 1\nrun 1s\n' >one.scenario

# Runs the scenario on a class path, and checks the exit status and a pattern in the output.
expect() {
    local status=0
    "$kraftsim" run one.scenario --jars "4.4.0=$1" >output 2>&1 || status=$?
    if [ "$status" != "$2" ] || ! tr -s ' \n' ' ' <output | grep -q -e "$3"; then
        echo "error: expected status $2 and '$3', and got status $status:" >&2
        cat output >&2
        exit 1
    fi
}

# A directory that is named like a version keeps its meaning, and any other version goes to Maven.
mkdir bin 4.4.0
ln -s "$JARS_4_4_0" 4.4.0/libs
printf '#!/bin/sh\necho "[ERROR] no such artifact"\nexit 1\n' >bin/mvn
chmod +x bin/mvn
PATH=$work/bin:$PATH
XDG_CACHE_HOME=$work/cache expect 4.4.99 2 'no such artifact'
[ ! -e cache/kraftsim/kafka-4.4.99 ]

debugger=-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:0
JAVA_TOOL_OPTIONS=-XX:+UseG1GC KRAFTSIM_JAVA_OPTS=$debugger expect 4.4.0 0 'Listening for transport'
JAVA_TOOL_OPTIONS='-XX:+UseG1GC -XX:+UseParallelGC' expect 4.4.0 2 'Multiple garbage collectors.*JAVA_TOOL_OPTIONS'

# A logging framework of our own is a way to run code inside Kafka's controller.
cat >StaticLoggerBinder.java <<'JAVA'
package org.slf4j.impl;

import java.util.ArrayList;
import java.util.List;
import org.slf4j.helpers.NOPLogger;

public class StaticLoggerBinder {
    static final List<Object> KEPT = new ArrayList<>();

    static class Broken {
        static final Object VALUE = org.apache.kafka.common.Uuid.fromString("injected");
    }

    public static StaticLoggerBinder getSingleton() {
        return new StaticLoggerBinder();
    }

    public String getLoggerFactoryClassStr() {
        return "faults";
    }

    public org.slf4j.ILoggerFactory getLoggerFactory() {
        return name -> {
            try {
                if (name.endsWith(".QuorumController")) {
                    fail(System.getenv("FAULT"));
                }
            } catch (java.io.IOException | InterruptedException error) {
                throw new IllegalStateException(error);
            }
            return NOPLogger.NOP_LOGGER;
        };
    }

    static void fail(String fault) throws java.io.IOException, InterruptedException {
        while (true) {
            switch (fault) {
                case "memory" -> KEPT.add(new long[1 << 30]);
                case "files" -> KEPT.add(new java.io.FileInputStream("one.scenario"));
                case "kill" -> new ProcessBuilder("sh", "-c", "kill -9 " + ProcessHandle.current().pid()).start().waitFor();
                case "initializer" -> KEPT.add(Broken.VALUE);
                case "bridge" -> Integer.parseInt("below a frame of the bridge");
                case "wait" -> Thread.sleep(1000);
                case "slow" -> {
                    // To its own threads, a process that gets no CPU looks like this.
                    new ProcessBuilder("sleep", "8").start().getInputStream().read();
                    return;
                }
                default -> Thread.onSpinWait();
            }
        }
    }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}javac" -J-XX:TieredStopAtLevel=1 -proc:none -cp "$JARS_4_4_0/*" -d build/classes StaticLoggerBinder.java
expect build:4.4.0 2 'build/classes'
patched='build/classes:4.4.0/libs/*'
FAULT=memory expect "$patched" 2 OutOfMemoryError

# An exception in a node is a violation, although the JVM throws a linkage error in every later node. Its folder has the stack and the logs.
status=0
FAULT=initializer "$kraftsim" explore --profile bootstrap --seeds 1..3 --jobs 1 --effort 1 --kafka "jars:$patched" --failures out >output || status=$?
[ "$status" = 1 ]
grep -q '^Caused by: .*IllegalArgumentException' out/*/stack-traces.txt
grep -q 'QuorumController.java:[0-9]' out/*/stack-traces.txt
grep -q '^\[[0-9.]*s\] INFO ' out/*/kafka-*.log
if grep -q '^# ' out/*/kafka-*.log; then
    echo "error: logging has changed the run" >&2
    exit 1
fi

[ -n "${KRAFTSIM_LONG:-}" ] || exit 0
FAULT='kill' expect "$patched" 2 SIGKILL
(ulimit -n 512 && FAULT=files expect "$patched" 2 'Too many open files')
FAULT=bridge expect "$patched" 2 NumberFormatException
FAULT=slow expect "$patched" 0 passed
FAULT='wait' expect "$patched" 1 EXIT-1
FAULT=loop KRAFTSIM_JAVA_OPTS=-Dkraftsim.step.seconds=1 expect "$patched" 1 EXIT-1
