#!/usr/bin/env bash
# Real nodes become active on logs that end inside a metadata transaction. The argument is the program.
set -euo pipefail
"$1" run --jobs 1 --jars "4.4.0+jars=$JARS_4_4_0" "$(dirname "$0")/transactions"
