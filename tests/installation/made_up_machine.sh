#!/bin/bash
# Makes the clone in which it runs a machine of its own (doctor_of_machine.rs).
# $1: the real pg_config.
set -eu
repository=$(dirname "$(readlink Cargo.toml)")

program() {
    cat > "$1"
    chmod 755 "$1"
}

# PostgreSQL's programs and headers, with other directories to install into.
mkdir -p postgres/lib postgres/share/extension
touch postgres/lib/vector.so postgres/share/extension/vector.control
program postgres/pg_config <<END
#!/bin/sh
"$1" --version --bindir
printf '%s\n' "$PWD/postgres/lib" "$PWD/postgres/share"
"$1" --includedir-server
END

# All is built already, and cargo has nothing to do.
mkdir -p cache/devart/target
ln -s "$PWD/programs" cache/devart/target/release
cp "$("$1" --pkglibdir)/pg_devart.so" programs/libpg_devart.so
program tools/cargo <<< '#!/bin/sh'

# A console that is built in no time.
rm dashboards
mkdir -p dashboards/console
echo '{"scripts": {"build": "mkdir -p dist node_modules"}}' > dashboards/console/package.json
echo '{"lockfileVersion": 3, "packages": {"": {}}}' > dashboards/console/package-lock.json
touch dashboards/console/compress.mjs
mkdir dashboards/console/node_modules
sha256sum < dashboards/console/package-lock.json | head -c 64 \
    > dashboards/console/node_modules/devart.stamp

# Node.js as the repository has it, and an environment of Python that counts as current.
ln -s "$repository/agents" agents
mkdir -p .devart/venv
ln -s "$(readlink -f "$repository/.devart/node")" .devart/node
printf '%s\n%s\n%s\ntests false\n' "$(/usr/bin/python3 --version)" "$PWD" \
    "$(sha256sum < agents/sdk/pyproject.toml | head -c 64)" > .devart/venv/devart.stamp

# The package that the file `missing` names is not there until apt is asked for it.
touch missing
program tools/dpkg-query <<END
#!/bin/sh
/usr/bin/dpkg-query "\$@" | /usr/bin/grep -v -w -F -f "$PWD/missing"
END
program tools/apt-get <<END
#!/bin/sh
for name in "\$@"; do sed -i "/^\$name\\\$/d" "$PWD/missing"; done
END

program tools/devart <<END
#!/bin/sh
[ -n "\${NO_CACHE-}" ] && unset XDG_CACHE_HOME || export XDG_CACHE_HOME="$PWD/cache"
unset CARGO_TARGET_DIR
export DEVART_PG="$PWD/postgres/pg_config" HF_ENDPOINT=http://127.0.0.1:1
case "\$1" in up) set -- "\$@" --no-demo ;; esac
exec "\$PROGRAMS/devart" "\$@"
END
