# shellcheck shell=sh
# The stages with which one checkout serves several runs of its checks after a single setup. This
# file follows git.sh.

# An ignored folder is one entry. One that is tagged as a cache, such as Cargo's, is left out.
new_files() {
    {
        git ls-files -z --others --exclude-standard
        # shellcheck disable=SC2016
        git ls-files -z --others --directory |
            xargs -0r sh -c 'for it; do [ -e "./$it/CACHEDIR.TAG" ] || printf "%s\0" "$it"; done' list
    } | sort -zu
}

remember() {
    snapshot "$(carried)" >"$GIT_DIR/set-up"
    new_files >"$GIT_DIR/set-up-files"
}

# New files in an ignored folder of the setup stay, as they do in a developer's clone.
forget() {
    read -r tree <"$GIT_DIR/set-up"
    snapshot "$tree" >/dev/null
    git read-tree --reset -u "$tree"
    new_files | comm -z -13 "$GIT_DIR/set-up-files" - | xargs -0 rm -rf -- || true
    # Gradle does not run a test again while its report exists.
    find . -name node_modules -prune -o -path '*/build/test-results/*' -name 'TEST-*.xml' \
        -newer "$GIT_DIR/set-up" -exec rm -f {} + || true
}

list_changes() {
    git diff-tree -r -z --no-renames --name-status "$1" "$(carried)" >"$GIT_DIR/changes"
}

show_change() {
    git --literal-pathspecs diff-tree -r -p -U0 --text "$1" "$(carried)" -- "$2" >"$GIT_DIR/raw"
    sed '1,/^@@/d' "$GIT_DIR/raw" >"$GIT_DIR/hunks"
}

# Commits the paths of the file old-paths as they are in the commit $1, and checks them out.
take_old_tests() {
    forget
    tree=$(
        export GIT_INDEX_FILE="$GIT_DIR/overlay"
        git read-tree "$(carried)" && git --literal-pathspecs reset -q "$1" \
            --pathspec-from-file="$GIT_DIR/old-paths" --pathspec-file-nul && git write-tree
    )
    # Python would reuse the bytecode of a file with the same size and the same second.
    sleep 1
    git read-tree --reset -u "$tree"
    echo "$tree" >"$GIT_DIR/carried"
    cp "$GIT_DIR/index" .git/index
    old=$(git commit-tree -p "$(cat "$GIT_DIR/change")" -m 'Restore the old tests' "$tree")
    commands_git update-ref HEAD "$old"
}
