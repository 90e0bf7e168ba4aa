# shellcheck shell=sh disable=SC2030,SC2031
# The runner's git commands. $1 names a stage, and the working directory is the command's.
#
# $GIT_DIR is the runner's own repository, so the command's .git cannot hide or alter a change. The
# stages leave their results there. They use three trees:
#   carried  $COMMIT with the unpublished change of an earlier turn
#   before   the tracked files as the command finds them, also with the changes of setup
#   tree     carried, with each path that the command has changed or staged

export HOME="$GIT_DIR" GIT_WORK_TREE="$PWD" GIT_CONFIG_NOSYSTEM=1 GIT_ATTR_NOSYSTEM=1 LC_ALL=C
export GIT_TERMINAL_PROMPT=0

commands_git() { GIT_DIR=$PWD/.git GIT_ALLOW_PROTOCOL=none git "$@"; }

download() { git fetch -q --no-tags --no-recurse-submodules --update-shallow "$REMOTE" "$@"; }

# Creates the command's repository on the branch $1. It borrows the objects of the runner's.
create_repository() {
    commands_git init -q -b "$1"
    echo "$GIT_DIR/objects" >.git/objects/info/alternates
    [ ! -e "$GIT_DIR/shallow" ] || cp "$GIT_DIR/shallow" .git/
}

# Prints the tree $1 as `git add $2` changes it. The index has no timestamps, so every file is read.
snapshot() {
    git read-tree "$1" && git add "$2" && git write-tree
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

# The commit's id is in the conflict markers, and must be the same in every attempt.
merge_patch() (
    export GIT_AUTHOR_DATE='@0 +0000' GIT_COMMITTER_DATE='@0 +0000'
    git cat-file -e "$PATCH_PARENT" || download "$PATCH_PARENT" || PATCH_PARENT=$COMMIT
    patched=$(
        export GIT_INDEX_FILE="$GIT_DIR/overlay"
        git read-tree "$PATCH_PARENT" &&
            git apply --cached --whitespace=nowarn "$GIT_DIR/earlier.patch" &&
            git write-tree
    ) || exit
    [ "$PATCH_PARENT" != "$COMMIT" ] || exec echo "$patched"
    change=$(git commit-tree -p "$PATCH_PARENT" -m "$CONFLICT_LABEL" "$patched") || exit
    if ! git cherry-pick -n "$change" >/dev/null; then
        git diff-files --name-only --diff-filter=U >"$GIT_DIR/conflicts"
        [ -s "$GIT_DIR/conflicts" ] && git update-index --add --remove --stdin <"$GIT_DIR/conflicts" || exit
    fi
    git write-tree
)

fetch() {
    if [ "$(git config core.hooksPath)" != /dev/null ]; then
        echo "install git 2.31 or later on the runner's machine" >&2
        exit 1
    fi
    git init -q --template=
    download "$COMMIT" ${BASE_COMMIT:+"$BASE_COMMIT"} 'refs/tags/*:refs/tags/*'
    git update-ref --no-deref HEAD "$COMMIT"
    if [ -n "$BASE" ]; then
        git update-ref "refs/remotes/origin/$BASE" "$BASE_COMMIT"
        # So `git diff main` shows the branch's own change, even after main has moved on.
        git update-ref "refs/heads/$BASE" "$(git merge-base HEAD "$BASE_COMMIT" || echo "$BASE_COMMIT")"
    fi
    git read-tree --reset -u "$COMMIT"
    if [ -n "$PATCH_PARENT" ]; then
        merge_patch >"$GIT_DIR/carried" || rm -f "$GIT_DIR/carried" "$GIT_DIR/conflicts"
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
    for name in "$OWN_FOLDER" node_modules .venv __pycache__ .pytest_cache '.aider.tags.cache*'; do
        [ -n "$(git ls-files ":(glob)**/$name/**")" ] || echo "$name/"
    done | tee "$GIT_DIR/info/exclude" >.git/info/exclude
}

# A turn's branch may lack a submodule that the default branch has.
submodule() {
    pinned=$(git --literal-pathspecs ls-tree "$COMMIT" -- "$1" | awk '$1 == 160000 { print $3 }')
    [ -n "$pinned" ] || return 0
    download "$pinned"
    commands_git submodule --quiet init -- "$1" 2>/dev/null || true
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
    untracked 's|[^/]*$||' '*/pyvenv.cfg' '*/CACHEDIR.TAG' '*.egg-info/PKG-INFO'
    untracked 's|conda-meta/history$||' '*/conda-meta/history'
}

carried() { cat "$GIT_DIR/carried" 2>/dev/null || echo "$COMMIT"; }

# Applies the unpublished change of an earlier turn, and keeps the other changes of setup.
carry() {
    [ -e "$GIT_DIR/carried" ] || return 0
    before=$(snapshot "$COMMIT" --update)
    before=$(overlay "$before" "$COMMIT" "$(carried)")
    git read-tree --reset -u "$before"
    commands_git read-tree --reset "$(carried)"
}

# Undoes a failed setup.
reset() {
    git read-tree --reset -u "$(carried)"
    chmod -R u+w .
    git clean -qffdx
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
    tree=$(snapshot "$(carried)" --update)
    altered "$tree"
}

staged() { commands_git ls-files --stage 2>/dev/null | sort; }

# Follows the scripts, whose new files are ignored from now on, except for lock files. The command
# may add source files to their folders, so only environments and caches are ignored as a whole.
begin() {
    ignore() { tee -a "$GIT_DIR/info/exclude" >>.git/info/exclude; }
    snapshot "$(carried)" --update >/dev/null
    environments | ignore
    for name in Cargo.lock Gemfile.lock Package.resolved Pipfile.lock bun.lock bun.lockb \
        composer.lock deno.lock flake.lock go.sum go.work.sum gradle.lockfile mix.lock \
        npm-shrinkwrap.json package-lock.json packages.lock.json pdm.lock pixi.lock pnpm-lock.yaml \
        poetry.lock pubspec.lock uv.lock yarn.lock; do
        set -- "$@" ":(glob)**/$name"
    done
    git ls-files -z --others --exclude-standard -- "$@" ':(exclude,glob)**/vendor/**' |
        git update-index -z --add --stdin
    git ls-files --others --exclude-standard --directory --no-empty-directory >"$GIT_DIR/made"
    untracked '' | ignore
    git write-tree >"$GIT_DIR/before"
    altered "$(cat "$GIT_DIR/before")"
    staged >"$GIT_DIR/staged-before"
    edited_submodules | sort >"$GIT_DIR/submodules-before"
}

# Prints the tree $1 without those changes of the scripts that the command has staged or committed,
# so that they count as its own.
without_staged() (
    export GIT_INDEX_FILE="$GIT_DIR/overlay"
    git read-tree "$1" &&
        awk -F '\t' 'FILENAME == ARGV[1] { staged[$2]; next } $2 in staged' \
            "$GIT_DIR/staged" "$GIT_DIR/altered" | git update-index --index-info &&
        git write-tree
)

collect() {
    carried=$(carried)
    read -r before <"$GIT_DIR/before"
    environments >>"$GIT_DIR/info/exclude"
    snapshot "$before" --all >/dev/null
    # An ignored file counts after `git add --force`.
    commands_git ls-files -z --cached --ignored --exclude-standard 2>/dev/null |
        git update-index -z --add --remove --stdin
    after=$(git write-tree)
    staged | comm -13 "$GIT_DIR/staged-before" - >"$GIT_DIR/staged"
    before=$(without_staged "$before")
    tree=$(overlay "$carried" "$before" "$after")
    echo "$tree" >"$GIT_DIR/tree"
    edited_submodules | sort | comm -23 - "$GIT_DIR/submodules-before" >"$GIT_DIR/submodules"
    changes() { git diff-tree -r --no-renames --ignore-submodules=none "$@" "$COMMIT" "$tree"; }
    changes -z >"$GIT_DIR/files"
    changes -p --binary --full-index >"$GIT_DIR/proposal.patch"
    changes | sed -nE 's/^:[0-7]+ 1[02][0-7]+ [0-9a-f]+ ([0-9a-f]+) .*/\1/p' | sort -u >"$GIT_DIR/raw"
    git cat-file --batch-check='%(objectname) %(objectsize)' <"$GIT_DIR/raw" >"$GIT_DIR/sizes"
    git cat-file --batch <"$GIT_DIR/raw" >"$GIT_DIR/proposal.blobs"
    git ls-files --others --ignored --exclude-standard --directory | grep -v __pycache__ |
        sed -n '1,20s/^/devart: not proposed, because it is ignored or from --setup: /p'
    git diff-tree -r --no-renames --name-only "$tree" "$after" |
        sed -n '1,20s/^/devart: not proposed, because the command neither changed nor staged it: /p'
    if [ "$before" = "$after" ]; then
        git for-each-ref --format='^%(objectname)' |
            commands_git rev-list -1 --all ^HEAD "^$COMMIT" --stdin >"$GIT_DIR/stranded" 2>/dev/null || true
    fi
}

"$@"
