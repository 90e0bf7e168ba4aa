# shellcheck shell=sh disable=SC2030,SC2031
# The runner's git commands, which checks.sh and changes.sh continue. The working directory is the
# command's.
#
# The shell has the option f, so the patterns in unquoted lists are not expanded.
#
# $GIT_DIR is the runner's own repository, so the command's .git cannot hide or alter a change. The
# stages leave their results there. They use three trees:
#   carried  $COMMIT with the unpublished change of an earlier turn, and merged with $MERGE; or the
#            base's files, if a script replaces the branch's change
#   before   the tracked files as the command finds them, also with the changes of setup
#   tree     carried, with the command's own changes

export HOME="$GIT_DIR" GIT_WORK_TREE="$PWD" GIT_CONFIG_NOSYSTEM=1 GIT_ATTR_NOSYSTEM=1 LC_ALL=C
export GIT_TERMINAL_PROMPT=0

commands_git() (
    unset GIT_OBJECT_DIRECTORY
    GIT_DIR=$PWD/.git GIT_ALLOW_PROTOCOL=none git "$@"
)

# The command's repository does not store an object that it can borrow, and a later attempt would
# lack it. So the objects of a change are written to a folder that is not lent.
keep_objects_private() {
    export GIT_OBJECT_DIRECTORY="$GIT_DIR/private"
    mkdir -p "$GIT_OBJECT_DIRECTORY/info"
    echo ../objects >"$GIT_OBJECT_DIRECTORY/info/alternates"
}

download() { git fetch -q --no-tags --no-recurse-submodules --update-shallow "$REMOTE" "$@"; }

# Creates the command's repository on the branch $1. It borrows the objects of the runner's.
create_repository() {
    commands_git init -q -b "$1"
    echo "$GIT_DIR/objects" >.git/objects/info/alternates
    [ ! -e "$GIT_DIR/shallow" ] || cp "$GIT_DIR/shallow" .git/
}

# Prints the tree $1 with the changes to its files. The index has no timestamps, so each is read.
snapshot() {
    git read-tree "$1" && git add --update && git write-tree
}

# Prints the tree $1 with the paths that changed from $2 to $3.
overlay() (
    export GIT_INDEX_FILE="$GIT_DIR/overlay"
    git read-tree "$1" &&
        git diff-tree -r --no-renames --ignore-submodules=none "$2" "$3" >"$GIT_DIR/raw" &&
        sed -E 's/^:[0-7]+ ([0-7]+) [0-9a-f]+ ([0-9a-f]+) [A-Z]/\1 \2/' "$GIT_DIR/raw" |
        git update-index --index-info &&
        git write-tree
)

# Lists the submodules with changed files, and their new files. No tree shows those.
edited_submodules() {
    git diff-files --ignore-submodules=untracked | grep ^:160000 | cut -f2
    git ls-files --stage | grep ^160000 | cut -f2 | while IFS= read -r path; do
        if [ -e "$path/.git" ]; then
            GIT_DIR=.git GIT_WORK_TREE=. git -C "./$path" ls-files --others --exclude-standard \
                -x __pycache__ -x node_modules |
                while IFS= read -r name; do printf '%s/%s\n' "$path" "$name"; done
        elif [ -n "$(ls -A "./$path")" ]; then
            printf '%s\n' "$path"
        fi
    done
}

# Prints the tree $1 with the patch in the file $2, which may be empty.
patched() (
    export GIT_INDEX_FILE="$GIT_DIR/overlay"
    git read-tree "$1" || exit
    if grep -q '^diff ' "$2"; then git apply --cached --whitespace=nowarn "$2" || exit; fi
    git write-tree
)

# Lists the unmerged files in $1, and stages them with their conflict markers.
stage_conflicts() {
    git diff-files --name-only --diff-filter=U >"$1"
    [ -s "$1" ] && git update-index --add --remove --stdin <"$1"
}

# Prints the commit of the base branch that the earlier turn's patch includes, if any.
merged_earlier() { sed -n '1s/^Merges: \([0-9a-f]*\)$/\1/p' "$GIT_DIR/earlier.patch"; }

# The commit's id is in the conflict markers, and must be the same in every attempt.
merge_patch() (
    export GIT_AUTHOR_DATE='@0 +0000' GIT_COMMITTER_DATE='@0 +0000'
    git cat-file -e "$PATCH_PARENT" || download "$PATCH_PARENT" || PATCH_PARENT=$COMMIT
    # Otherwise the changes of the base branch would be proposed as the agent's.
    earlier=$(merged_earlier)
    [ -z "$earlier" ] || git merge-base --is-ancestor "$earlier" "${MERGE:-$COMMIT}" || exit
    patched=$(patched "$PATCH_PARENT" "$GIT_DIR/earlier.patch") || exit
    [ "$PATCH_PARENT" != "$COMMIT" ] || exec echo "$patched"
    change=$(git commit-tree -p "$PATCH_PARENT" -m "$CONFLICT_LABEL" "$patched") || exit
    git cherry-pick -n "$change" >/dev/null || stage_conflicts "$GIT_DIR/conflicts" || exit
    git write-tree
)

# Merges $MERGE, and commits the result with its conflict markers. If the merge were left open,
# `git stash` or `git reset` would undo it, and the proposal would revert the base branch's changes.
merge_base_branch() (
    date=$(git log -1 --format='@%ct +0000' "$COMMIT" "$MERGE")
    export GIT_AUTHOR_DATE="$date" GIT_COMMITTER_DATE="$date"
    [ ! -e "$GIT_DIR/carried" ] || [ -n "$REPLACES_CHANGE" ] || earlier=$(merged_earlier)
    ours=$(git commit-tree -p "$COMMIT" ${earlier:+-p "$earlier"} -m ours "$(carried)^{tree}")
    # Files are not converted here. One that was committed with the wrong line endings would count as
    # edited, and git would refuse to merge.
    export GIT_WORK_TREE="$GIT_DIR/merging" GIT_INDEX_FILE="$GIT_DIR/merging-index"
    mkdir "$GIT_WORK_TREE"
    cd "$GIT_WORK_TREE" || exit
    echo '* -text -ident !working-tree-encoding' >"$GIT_DIR/info/attributes"
    git reset -q --hard "$ours"
    git update-ref "refs/$MERGE_LABEL" "$MERGE"
    git merge -q --no-commit --no-ff "$MERGE_LABEL" || stage_conflicts "$GIT_DIR/merge-conflicts"
    git write-tree >"$GIT_DIR/carried"
    git commit-tree -p "$COMMIT" -p "$MERGE" -m "Merge $BASE" "$(carried)" >"$GIT_DIR/start"
    git update-ref -d "refs/$MERGE_LABEL"
    git reset -q "$COMMIT"
    rm -rf "$GIT_WORK_TREE" "$GIT_INDEX_FILE" "$GIT_DIR/info/attributes"
)

# Creates origin/$1 at the head $2 of that branch. $1 itself is where the turn's branch left it, so
# `git diff main` shows the branch's own change, even after main has moved on.
add_base() {
    fork_point=${3:-$(git merge-base HEAD "$2" || echo "$2")}
    echo "$fork_point" >"$GIT_DIR/fork-point"
    git update-ref "refs/remotes/origin/$1" "$2"
    git update-ref "refs/heads/$1" "$fork_point"
}

initialize() {
    if [ "$(git config core.hooksPath)" != /dev/null ]; then
        echo "install git 2.31 or later on the runner's machine" >&2
        exit 1
    fi
    git init -q --template=
}

# For a search, which changes nothing. So the repository that it gets is the only one.
fetch_one() {
    GIT_DIR=$PWD/.git
    initialize
    git -c fetch.unpackLimit=1 fetch -q --depth 1 --no-tags --no-recurse-submodules "$REMOTE" "$COMMIT"
    git checkout -q --detach "$COMMIT"
}

fetch() {
    initialize
    download "$COMMIT" ${BASE_COMMIT:+"$BASE_COMMIT"} ${PULL_BASE_COMMIT:+"$PULL_BASE_COMMIT"} \
        ${MERGE:+"$MERGE"} 'refs/tags/*:refs/tags/*'
    git update-ref --no-deref HEAD "$COMMIT"
    [ -z "$BASE" ] || add_base "$BASE" "$BASE_COMMIT" "$MERGE"
    [ -z "$PULL_BASE" ] || add_base "$PULL_BASE" "$PULL_BASE_COMMIT"
    git read-tree --reset -u "$COMMIT"
    [ -z "$LISTS_FILES" ] || git ls-files -z >"$GIT_DIR/tracked"
    [ -z "$REPLACES_CHANGE" ] || git rev-parse "$fork_point^{tree}" >"$GIT_DIR/carried"
    if [ -n "$PATCH_PARENT" ]; then
        if ! merge_patch >"$GIT_DIR/carried"; then
            rm -f "$GIT_DIR/carried" "$GIT_DIR/conflicts"
            touch "$GIT_DIR/unapplied"
        fi
        # It is applied later, by carry.
        git read-tree --reset -u "$COMMIT"
    fi
    create_repository "$BRANCH"
    mkdir -p .git/info "$GIT_DIR/info"
    git for-each-ref --format='create %(refname) %(objectname)' | commands_git update-ref --stdin
    commands_git pack-refs
    cp "$GIT_DIR/index" .git/index
    commands_git update-ref HEAD "$COMMIT"
    commands_git config user.name "$(git config user.name)"
    commands_git config user.email "$(git config user.email)"
    for name in "$OWN_FOLDER" $GENERATED_FOLDERS; do
        [ -n "$(git ls-files ":(glob)**/$name/**")" ] || echo "$name/"
    done | tee "$GIT_DIR/info/exclude" >.git/info/exclude
}

# A turn's branch may lack a submodule that the base branch has.
submodule() {
    pinned=$(git --literal-pathspecs ls-tree "${MERGE:-$COMMIT}" -- "$1" |
        awk '$1 == 160000 { print $3 }')
    [ -n "$pinned" ] || return 0
    download "$pinned"
    commands_git submodule --quiet init -- "$1" 2>/dev/null || true
    mkdir -p "./$1"
    cd "./$1" || exit
    GIT_WORK_TREE=$PWD
    create_repository main
    commands_git checkout -q --detach "$pinned"
}

# Coding agents obey these files and run the commands in them, so a pull request could pass itself.
hide_configuration() {
    set -- ':(icase).env'
    for name in 'AGENTS*.md' 'CLAUDE*.md' CONTEXT.md GEMINI.md .agents '.aider*' .claude .codex \
        '.gemini*' .mcp.json .opencode 'opencode.json*'; do
        set -- "$@" ":(glob,icase)**/$name" ":(glob,icase)**/$name/**"
    done
    git ls-files -z "$@" >"$GIT_DIR/hidden"
    commands_git update-index -z --skip-worktree --stdin <"$GIT_DIR/hidden"
    xargs -0 rm -rf -- <"$GIT_DIR/hidden"
}

# Prints ignore patterns for the untracked files that match the pathspecs. The sed command $1 edits
# each pattern.
untracked() {
    edit=$1
    shift
    git ls-files -z --others --exclude-standard -- "$@" >"$GIT_DIR/raw"
    tr '\n\0' '?\n' <"$GIT_DIR/raw" | sed -e 's/[[*\\ ]/\\&/g; s|^|/|' -e "$edit"
}

environments() {
    edit=''
    set --
    for marker in $MARKERS; do
        edit="$edit s|/${marker#*:}\$|/|;"
        set -- "$@" "${marker%:*}/${marker#*:}"
    done
    untracked "$edit" "$@"
}

carried() { cat "$GIT_DIR/carried" 2>/dev/null || echo "$COMMIT"; }

# The commit on which the command finds its branch.
start() { cat "$GIT_DIR/start" 2>/dev/null || echo "$COMMIT"; }

# Applies the unpublished change of an earlier turn and the merge. Keeps the other changes of setup.
carry() {
    [ -e "$GIT_DIR/carried" ] || return 0
    before=$(snapshot "$COMMIT")
    before=$(overlay "$before" "$COMMIT" "$(carried)")
    git read-tree --reset -u "$before"
    commands_git read-tree --reset "$(carried)"
    [ -z "$MERGE" ] || commands_git update-ref HEAD "$(start)"
}

# Makes a fresh checkout, and commits the change that $REMOTE has collected, with the message $1.
commit_change() {
    fetch
    patched "$COMMIT" "$REMOTE/proposal.patch" >"$GIT_DIR/carried"
    change=$(git commit-tree -p "$COMMIT" ${MERGE:+-p "$MERGE"} -m "$1" "$(carried)")
    echo "$change" >"$GIT_DIR/change"
    # Every file is written again, because the change may have edited .gitattributes.
    git read-tree --reset -u "$(git mktree </dev/null)"
    git read-tree --reset -u "$change"
    cp "$GIT_DIR/index" .git/index
    commands_git update-ref HEAD "$change"
}

# Undoes a failed setup.
reset() {
    git read-tree --reset -u "$(carried)"
    chmod -R u+w .
    git clean -qffdx
}

# Undoes the changes of scripts to tracked files, and keeps their other files.
restore() {
    snapshot "$(carried)" >/dev/null
    git read-tree --reset -u "$(carried)"
    commands_git read-tree --reset "$(carried)"
}

# Lists the files of the tree $1 that scripts have altered, as index entries that undo it. A file
# that was committed with the wrong line endings differs in every snapshot, and does not count.
altered() {
    carried=$(carried) tab=$(printf '\t')
    git diff-tree -r --no-renames --ignore-submodules "$carried" "$1" >"$GIT_DIR/raw"
    sed -E 's/^:([0-7]+) [0-7]+ ([0-9a-f]+) [0-9a-f]+ [A-Z]/\1 \2/' "$GIT_DIR/raw" |
        while IFS=$tab read -r entry path; do
            { git cat-file --filters "$carried:$path" 2>/dev/null || echo absent; } |
                cmp -s - "./$path" || printf '%s\t%s\n' "$entry" "$path"
        done >"$GIT_DIR/altered"
}

inspect() {
    tree=$(snapshot "$(carried)")
    altered "$tree"
}
