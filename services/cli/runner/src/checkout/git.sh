# shellcheck shell=sh disable=SC2030,SC2031
# The runner's git commands. $1 names a stage, and the working directory is the command's.
#
# $GIT_DIR is the runner's own repository, so the command's .git cannot hide or alter a change. The
# stages leave their results there. They use three trees:
#   carried  $COMMIT with the unpublished change of an earlier turn
#   before   the tracked files as the command finds them, also with the changes of --setup
#   tree     carried, with each path that the command has changed

export HOME="$GIT_DIR" GIT_WORK_TREE="$PWD" GIT_CONFIG_NOSYSTEM=1 GIT_ATTR_NOSYSTEM=1 LC_ALL=C
export GIT_TERMINAL_PROMPT=0

commands_git() { GIT_DIR=$PWD/.git GIT_ALLOW_PROTOCOL=none git "$@"; }

download() { git fetch -q --no-tags --no-recurse-submodules "$REMOTE" "$1"; }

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

# Lists the submodules with changed files, which no tree shows.
edited_submodules() {
    git diff-files --ignore-submodules=untracked | grep ^:160000 | cut -f2
    git ls-files --stage | grep ^160000 | cut -f2 | while IFS= read -r path; do
        [ -e "$path/.git" ] || [ -z "$(ls -A "./$path")" ] || printf '%s\n' "$path"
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
    download "$COMMIT"
    git update-ref HEAD "$COMMIT"
    git read-tree --reset -u "$COMMIT"
    if [ -n "$PATCH_PARENT" ]; then
        merge_patch >"$GIT_DIR/carried" || rm -f "$GIT_DIR/carried" "$GIT_DIR/conflicts"
        # A conflict or a mistake in that change must not make --setup fail in every later turn.
        git read-tree --reset -u "$COMMIT"
    fi
    commands_git init -q -b "$BRANCH"
    mkdir -p .git/info "$GIT_DIR/info"
    echo "$GIT_DIR/objects" >.git/objects/info/alternates
    cp "$GIT_DIR/index" .git/index
    commands_git update-ref HEAD "$COMMIT"
    commands_git config user.name "$(git config user.name)"
    commands_git config user.email "$(git config user.email)"
    for name in "$OWN_FOLDER" node_modules .venv __pycache__ .pytest_cache '.aider.tags.cache*'; do
        [ -n "$(git ls-files ":(glob)**/$name/**")" ] || echo "$name/"
    done | tee "$GIT_DIR/info/exclude" >.git/info/exclude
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

# Ignores the untracked files that match the pathspecs. The sed command $1 edits each pattern.
ignore_untracked() {
    edit=$1
    shift
    git ls-files -z --others --exclude-standard -- "$@" >"$GIT_DIR/raw"
    tr '\n\0' '?\n' <"$GIT_DIR/raw" | sed -e 's/[[*\\ ]/\\&/g; s|^|/|' -e "$edit" |
        tee -a "$GIT_DIR/info/exclude" >>.git/info/exclude
}

# Follows --setup, whose new files are ignored from now on. The command may add source files to its
# folders, so only environments and caches are ignored as a whole.
begin() {
    ignore_untracked 's|[^/]*$||' '*/pyvenv.cfg' '*/CACHEDIR.TAG' '*.egg-info/PKG-INFO'
    ignore_untracked 's|conda-meta/history$||' '*/conda-meta/history'
    ignore_untracked ''
    before=$(snapshot "$COMMIT" --update)
    if [ -e "$GIT_DIR/carried" ]; then
        read -r carried <"$GIT_DIR/carried"
        before=$(overlay "$before" "$COMMIT" "$carried")
        git read-tree --reset -u "$before"
        commands_git read-tree --reset "$carried"
    else
        git rev-parse "$COMMIT^{tree}" >"$GIT_DIR/carried"
    fi
    echo "$before" >"$GIT_DIR/before"
    edited_submodules | sort >"$GIT_DIR/submodules-before"
}

collect() {
    read -r carried <"$GIT_DIR/carried"
    read -r before <"$GIT_DIR/before"
    snapshot "$before" --all >/dev/null
    # An ignored file counts after `git add --force`.
    commands_git ls-files -z --cached --ignored --exclude-standard 2>/dev/null |
        git update-index -z --add --remove --stdin
    after=$(git write-tree)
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
    if [ "$before" = "$after" ]; then
        commands_git rev-list -1 --all --not HEAD "$COMMIT" -- >"$GIT_DIR/stranded" 2>/dev/null || true
    fi
}

"$1"
