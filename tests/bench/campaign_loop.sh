#!/bin/sh
# What a user would write instead of a campaign. Reads repositories from standard input, and prints
# each one in which $GOAL fails. With a $SCRIPT, it then runs $SETUP, that script and $TESTS there.
# Needs $GITHUB and $CONCURRENCY too.
set -eu

if [ $# -eq 0 ]; then
    exec xargs -n 1 -P "$CONCURRENCY" sh "$0"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

git clone -q --depth 1 "$GITHUB/$1.git" "$work"
cd "$work"
if sh -c "$GOAL" >/dev/null; then exit; fi
echo "$1"
[ -z "$SCRIPT" ] || sh -ec "$SETUP; $SCRIPT; $TESTS"
