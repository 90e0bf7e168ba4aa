#!/bin/sh
# What a user would write instead of a dry run. Reads repositories from standard input, and prints
# each one in which $GOAL fails. Needs $GITHUB, $SETUP and $CONCURRENCY too.
set -eu

if [ $# -eq 0 ]; then
    exec xargs -n 1 -P "$CONCURRENCY" sh "$0"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

confined() {
    bwrap --unshare-all --die-with-parent --ro-bind / / --dev /dev --proc /proc --tmpfs /tmp \
        --bind "$work" /tmp/work --chdir /tmp/work bash -ec "$1" >/dev/null
}

git clone -q "$GITHUB/$1.git" "$work"
confined "$SETUP"
confined "$GOAL" || echo "$1"
