# shellcheck shell=sh disable=SC2030,SC2031
# The stages that find the command's change. This file is the last, and $1 names any stage.

staged() { commands_git ls-files --stage 2>/dev/null | sort; }

ignored() { git ls-files --others --ignored --exclude-standard --directory | sort; }

# Takes one path with each extension in turn, so that hundreds of object files cannot hide a source.
varied() { awk -F . '{ print ++seen[$NF] "\t" $0 }' | sort -n | cut -f2-; }

# Lists the command's ignored files, except for caches. A folder with many files is one entry.
left_out() {
    caches="(^|/)($OWN_FOLDER|__pycache__|[.][^/]*cache[^/]*)/"
    ignored | comm -13 "$GIT_DIR/ignored-before" - | grep -Ev "$caches" | varied | head -n 100 |
        while IFS= read -r path; do
            [ -d "./$path" ] || { printf '%s\n' "$path" && continue; }
            find "./$path" ! -type d 2>/dev/null | cut -c3- | grep -Ev "$caches" | head -n 6 >"$GIT_DIR/raw"
            if [ "$(wc -l <"$GIT_DIR/raw")" -lt 6 ]; then cat "$GIT_DIR/raw"; else printf '%s\n' "$path"; fi
        done | sort -u | varied | head -n 100 | sort
}

# Follows the scripts, whose new files are ignored from now on, except for lock files. The command
# may add source files to their folders, so only environments and caches are ignored as a whole.
begin() {
    ignore() { tee -a "$GIT_DIR/info/exclude" >>.git/info/exclude; }
    snapshot "$(carried)" >/dev/null
    environments | ignore
    # shellcheck disable=SC2086
    git ls-files -z --others --exclude-standard -- $LOCK_FILES |
        git update-index -z --add --stdin
    git ls-files --others --exclude-standard --directory --no-empty-directory >"$GIT_DIR/made"
    untracked '' | ignore
    git write-tree >"$GIT_DIR/before"
    altered "$(cat "$GIT_DIR/before")"
    sort_altered
    staged >"$GIT_DIR/staged-before"
    ignored >"$GIT_DIR/ignored-before"
    edited_submodules | sort >"$GIT_DIR/submodules-before"
}

# Divides the files that the scripts have altered. A lock file is only valid as a whole:
#   edited  all others, of which only the command's own edits are proposed
#   locks   the lock files that count as the command's once it stages them: new ones, and those that
#           may follow from an earlier turn's change
sort_altered() {
    is_clean=1
    [ ! -e "$GIT_DIR/carried" ] && [ "$COMMIT" = "${BASE_COMMIT:-$COMMIT}" ] || is_clean=0
    # shellcheck disable=SC2086
    git ls-files -- $LOCK_FILES >"$GIT_DIR/raw"
    awk -F '\t' 'FILENAME == ARGV[1] { lock[$0]; next } !($2 in lock)' \
        "$GIT_DIR/raw" "$GIT_DIR/altered" >"$GIT_DIR/edited"
    awk -F '\t' -v is_clean=$is_clean \
        'FILENAME == ARGV[1] { lock[$0]; next } $2 in lock && (/^000000/ || !is_clean)' \
        "$GIT_DIR/raw" "$GIT_DIR/altered" >"$GIT_DIR/locks"
    # A file with a new mode and the same content does not count as altered.
    git diff-tree -r --no-renames "$(carried)" "$(cat "$GIT_DIR/before")" |
        sed -nE 's/^:([0-7]+) [0-7]+ ([0-9a-f]+) \2 M/\1 \2/p' >>"$GIT_DIR/edited"
}

# Whether the file $1 has a line that is in the file prepared, but not in the file original.
has_line_of_scripts() {
    awk 'FILENAME == ARGV[1] { old[$0]; next }
        FILENAME == ARGV[2] { if (!($0 in old) && /[[:alnum:]]/) added[$0]; next }
        $0 in added { found = 1 } END { exit !found }' "$GIT_DIR/original" "$GIT_DIR/prepared" "$1"
}

# Prints the blob $1 with the command's edit, which led from the scripts' blob $2 to $3. Fails if
# the edits cannot be separated. $4 is not empty if the command has renamed or copied the file.
own_edit() {
    if [ "$2" = "$1" ] || [ "$3" = "$1" ]; then echo "$3" && return; fi
    if [ "$2" = "$3" ]; then echo "$1" && return; fi
    git cat-file blob "$1" >"$GIT_DIR/original" && git cat-file blob "$2" >"$GIT_DIR/prepared" &&
        git cat-file blob "$3" >"$GIT_DIR/own" || return
    if [ -z "$4" ] || has_line_of_scripts "$GIT_DIR/own"; then
        git merge-file -q "$GIT_DIR/own" "$GIT_DIR/prepared" "$GIT_DIR/original" 2>/dev/null || return
    fi
    ! has_line_of_scripts "$GIT_DIR/own" && git hash-object -w --no-filters "$GIT_DIR/own"
}

# Prints the tree $1 without the scripts' edits of the files that the command has changed, renamed
# or copied from $2 to $3. Where that fails, the file is left out, and listed in the file entangled.
without_edits_of_scripts() (
    export GIT_INDEX_FILE="$GIT_DIR/overlay"
    : >"$GIT_DIR/entangled"
    [ -s "$GIT_DIR/edited" ] || exec echo "$1"
    git read-tree "$1" && git diff-tree -r -C "$2" "$3" >"$GIT_DIR/raw" || exit
    awk -F '\t' 'FILENAME == ARGV[1] { original[$2] = $1; next }
        $2 in original && $1 !~ / [AD]$/ { print original[$2], substr($1, 2), $NF }' \
        "$GIT_DIR/edited" "$GIT_DIR/raw" |
        while read -r mode blob prepared_mode own_mode prepared own status path; do
            [ "$own_mode" != "$prepared_mode" ] || own_mode=$mode
            if own=$(own_edit "$blob" "$prepared" "$own" "${status#[MT]}"); then
                printf '%s %s\t%s\n' "$own_mode" "$own" "$path"
            else
                printf '%s\n' "$path" >>"$GIT_DIR/entangled"
                [ -z "${status#[MT]}" ] || mode=0
                printf '%s %s\t%s\n' "$mode" "$blob" "$path"
            fi
        done | git update-index --index-info && git write-tree
)

# Prints the tree $1 without the scripts' changes to those lock files that the command has staged or
# committed, so that they count as its own.
without_staged() (
    export GIT_INDEX_FILE="$GIT_DIR/overlay"
    git read-tree "$1" &&
        awk -F '\t' 'FILENAME == ARGV[1] { staged[$2]; next } $2 in staged' \
            "$GIT_DIR/staged" "$GIT_DIR/locks" | git update-index --index-info &&
        git write-tree
)

# Whether the blob $2 is the blob $1 with the line ends that the attributes of the file $3 ask for.
is_normalized() {
    [ "$(GIT_INDEX_FILE="$GIT_DIR/none" git hash-object -w -- "$3" 2>/dev/null)" = "$2" ] &&
        git diff --quiet --ignore-cr-at-eol "$1" "$2"
}

# Prints the tree $1 with the edits that only the command's index has: those of
# `git update-index --chmod` and `git add --renormalize`. $2 is the tree of its files. An agent's
# `git add --all` can stage line ends that were always wrong, and does not mean to change them.
with_edits_of_index() (
    export GIT_INDEX_FILE="$GIT_DIR/overlay"
    [ -s "$GIT_DIR/staged" ] || exec echo "$1"
    git read-tree "$2" && git ls-files --stage >"$GIT_DIR/found" &&
        git read-tree "$1" && git ls-files --stage >"$GIT_DIR/raw" || exit
    awk -F '\t' '{ sub(/ [0-9]$/, "", $1) }
        FILENAME == ARGV[1] { old[$2] = substr($1, 1, 6); next }
        FILENAME == ARGV[2] { found[$2] = $1; next }
        FILENAME == ARGV[3] { own[$2] = $1; next }
        $2 in own && $2 in found && $1 != own[$2] && $1 ~ /^100/ && own[$2] ~ /^100/ {
            print ($2 in old ? old[$2] : 0), found[$2], own[$2], $1, $2 }' \
        "$GIT_DIR/staged-before" "$GIT_DIR/found" "$GIT_DIR/raw" "$GIT_DIR/staged" |
        while read -r old_mode found_mode found mode blob staged_mode staged path; do
            case $staged_mode in "$old_mode" | "$found_mode") ;; *) mode=$staged_mode ;; esac
            if [ "$staged" != "$blob" ] && { [ "$staged" != "$found" ] || [ -n "$HAS_SCRIPT" ]; } &&
                is_normalized "$blob" "$staged" "$path"; then
                blob=$staged
            fi
            printf '%s %s\t%s\n' "$mode" "$blob" "$path"
        done | git update-index --index-info && git write-tree
)

# Writes the files from which the tree $1 is proposed. The patch is relative to the branch's head even
# after a merge, so that a later turn can combine it with a user's push.
describe() {
    echo "$1" >"$GIT_DIR/tree"
    changes() { git diff-tree -r --no-renames --ignore-submodules=none "$@"; }
    {
        [ -z "$MERGE" ] || echo "Merges: $MERGE"
        changes -p --binary --full-index "$COMMIT" "$1"
    } >"$GIT_DIR/proposal.patch"
    changes -z "${MERGE:-$COMMIT}" "$1" >"$GIT_DIR/files"
    changes "${MERGE:-$COMMIT}" "$1" |
        sed -nE 's/^:[0-7]+ 1[02][0-7]+ [0-9a-f]+ ([0-9a-f]+) .*/\1/p' | sort -u >"$GIT_DIR/raw"
    git cat-file --batch-check='%(objectname) %(objectsize)' <"$GIT_DIR/raw" >"$GIT_DIR/sizes"
    git cat-file --batch <"$GIT_DIR/raw" >"$GIT_DIR/proposal.blobs"
    # The earlier contents, with those of deleted files last, since only 25 MiB are read.
    for statuses in MT D; do changes --diff-filter=$statuses "${MERGE:-$COMMIT}" "$1"; done |
        sed -nE 's/^:1[02][0-7]+ [0-7]+ ([0-9a-f]+) .*/\1/p' | git cat-file --batch 2>/dev/null |
        head -c $((25 << 20)) >"$GIT_DIR/replaced"
}

# Describes the change that an earlier attempt has stored.
recollect() {
    keep_objects_private
    tree=$(patched "$COMMIT" "$GIT_DIR/stored.patch")
    describe "$tree"
}

# Lists the merged files that the tree $1 has lost, if the command has reset its branch past the merge.
reverted() {
    if [ -z "$MERGE" ] || commands_git merge-base --is-ancestor "$MERGE" HEAD; then return; fi
    paths() { git diff-tree -r --no-renames --name-only "$@" | sort; }
    { paths "$COMMIT" "$1" && cat "$GIT_DIR/merge-conflicts" 2>/dev/null; } | sort >"$GIT_DIR/raw"
    paths "$COMMIT" "$(carried)" | comm -23 - "$GIT_DIR/raw"
}

nested() { git ls-files -z --others --exclude-standard | grep -z '/$' || true; }

# Stages all files. git would refuse a new repository or take it for a submodule, unless the index
# has a path in it. So one without a remote gets a placeholder, which `git add` removes again. The
# others are clones, which are listed in the file nested.
add_all() {
    nested | tr '\n\0' '?\n' | while IFS= read -r path; do
        if [ -f "./$path.git/config" ] && ! grep -q '^\[remote ' "./$path.git/config"; then
            printf '100644 %040d\t%s.devart-placeholder\0' 1 "$path"
        fi
    done | git update-index -z --index-info
    nested >"$GIT_DIR/nested"
    { printf '.\0' && sed -z 's/^/:(exclude,literal)/' "$GIT_DIR/nested"; } |
        git add --all --pathspec-from-file=- --pathspec-file-nul
}

collect() {
    keep_objects_private
    carried=$(carried)
    read -r before <"$GIT_DIR/before"
    environments >>"$GIT_DIR/info/exclude"
    git read-tree "$before"
    add_all
    # An ignored file counts after `git add --force`.
    commands_git ls-files -z --stage --cached --ignored --exclude-standard 2>/dev/null |
        grep -zv ^160000 | cut -zf2- | git update-index -z --add --remove --stdin
    # And it is deleted after `git rm --cached`.
    commands_git diff-index -z --cached --name-only --diff-filter=D "$(start)" -- 2>/dev/null |
        git check-ignore -z --no-index --stdin 2>/dev/null | git update-index -z --force-remove --stdin
    after=$(git write-tree)
    staged | comm -13 "$GIT_DIR/staged-before" - >"$GIT_DIR/staged"
    before=$(without_staged "$before")
    tree=$(overlay "$carried" "$before" "$after")
    tree=$(without_edits_of_scripts "$tree" "$before" "$after")
    without_index=$tree
    tree=$(with_edits_of_index "$tree" "$after")
    describe "$tree"
    rm -f "$GIT_DIR/untouched" "$GIT_DIR/stranded"
    [ "$before $tree" != "$after $without_index" ] || touch "$GIT_DIR/untouched"
    { tr '\n\0' '?\n' <"$GIT_DIR/nested" && left_out; } >"$GIT_DIR/left-out"
    reverted "$tree" >"$GIT_DIR/reverted"
    # The command may have amended devart's merge.
    commands_git log --reverse --no-merges ${MERGE:+--no-max-parents} --no-show-signature --no-notes \
        --format=%B HEAD "^$(start)" ${BASE_COMMIT:+"^$BASE_COMMIT"} \
        ${PULL_BASE_COMMIT:+"^$PULL_BASE_COMMIT"} -- >"$GIT_DIR/message" 2>/dev/null || true
    edited_submodules | sort | comm -23 - "$GIT_DIR/submodules-before" >"$GIT_DIR/submodules"
    {
        ignored | grep -v -e __pycache__ -e "^$OWN_FOLDER/" |
            sed -n '1,20s/^/not proposed, because it is ignored or from --setup: /p'
        git diff-tree -r --no-renames --name-only "$without_index" "$after" |
            sed -n '1,20s/^/not proposed, because they are from the setup: its changes to /p'
    } >"$GIT_DIR/notes"
    if [ -e "$GIT_DIR/untouched" ]; then
        git for-each-ref --format='^%(objectname)' |
            commands_git rev-list -1 --all ^HEAD "^$COMMIT" --stdin >"$GIT_DIR/stranded" 2>/dev/null || true
    fi
}

# Follows a collect that has found no change. Lists the ignored files that the script has written,
# except for environments, caches and the output of Maven and Gradle, which run many codemods. Also
# lists the paths that it has changed only in its index.
list_lost() {
    set -- ':(exclude,glob)**/.*cache*' ':(exclude,glob)**/.*cache*/**'
    built=target
    [ ! -d .gradle ] || built='.gradle build'
    for name in "$OWN_FOLDER" $GENERATED_FOLDERS $built; do
        set -- "$@" ":(exclude,glob)**/$name/**"
    done
    git ls-files --others -- "$@" >"$GIT_DIR/raw"
    for marker in $MARKERS; do sed -n "s|/${marker#*:}\$|/|p" "$GIT_DIR/raw"; done >"$GIT_DIR/found"
    {
        # shellcheck disable=SC2016
        awk 'FILENAME == ARGV[1] { folders[$0]; next }
            { for (folder in folders) if (index($0, folder) == 1) next; print "./" $0 }' \
            "$GIT_DIR/found" "$GIT_DIR/raw" | tr '\n' '\0' |
            xargs -0r sh -c 'find "$@" -prune -newer "$GIT_DIR/before" 2>/dev/null; :' find | cut -c3-
        commands_git diff-index --cached --name-only "$(start)" -- 2>/dev/null | sort >"$GIT_DIR/raw"
        git diff-tree -r --name-only "$(start)" "$(cat "$GIT_DIR/before")" | sort |
            comm -23 "$GIT_DIR/raw" -
    } | sort -u | head -n 20 >"$GIT_DIR/lost"
}

"$@"
