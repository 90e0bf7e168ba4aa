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
ln -s "$PWD/programs" cache/devart/target/debug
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
mkdir -p .devart/venv/bin
ln -s "$repository/.devart/venv/bin/python" .devart/venv/bin/python
ln -s "$(readlink -f "$repository/.devart/node")" .devart/node
printf '%s\n%s\n%s\nopenai\n' "$(head -n 1 "$repository/.devart/venv/devart.stamp")" "$PWD" \
    "$(sha256sum < agents/sdk/pyproject.toml | head -c 64)" > .devart/venv/devart.stamp

# The real apt and dpkg, with a root, a record and an archive of their own. The record has what the
# machine has; the archive has curl, without files.
mkdir -p apt/{root,record/{info,updates},lists/partial,archive,curl/DEBIAN,none}
members='Version: 0\nArchitecture: all\nMaintainer: none\nDescription: none\n'
dpkg-query -W -f "Package: \${Package}\nStatus: \${Status}\n$members\n" > apt/record/status
printf 'Package: curl\n%b' "$members" > apt/curl/DEBIAN/control
chmod -R 755 apt/curl
dpkg-deb --build apt/curl apt/archive/curl.deb
printf 'Package: curl\n%bFilename: curl.deb\nSize: %s\nSHA256: %s\n' "$members" \
    "$(stat -c %s apt/archive/curl.deb)" "$(sha256sum < apt/archive/curl.deb | head -c 64)" \
    > apt/archive/Packages
echo "deb [trusted=yes] copy:${PWD// /%20}/apt/archive ./" > apt/sources.list
cat > apt/apt.conf <<END
Dir::Etc { Parts "$PWD/apt/none"; SourceParts "$PWD/apt/none"; SourceList "$PWD/apt/sources.list"; };
Dir::State "$PWD/apt" { Status "$PWD/apt/record/status"; };
Dir { Cache "$PWD/apt"; Log "$PWD/apt"; Bin::dpkg "$PWD/tools/dpkg"; };
APT::Sandbox::User "root";
END
program tools/dpkg <<END
#!/bin/sh
PATH=\$PATH:/usr/sbin exec /usr/bin/dpkg --root="$PWD/apt/root" --admindir="$PWD/apt/record" \\
    --log=/dev/null --force-not-root "\$@"
END
program tools/dpkg-query <<END
#!/bin/sh
exec /usr/bin/dpkg-query --admindir="$PWD/apt/record" "\$@"
END
program tools/apt-get <<END
#!/bin/sh
APT_CONFIG="$PWD/apt/apt.conf" exec /usr/bin/apt-get "\$@"
END
tools/apt-get update

program tools/devart <<END
#!/bin/sh
[ -n "\${NO_CACHE-}" ] && unset XDG_CACHE_HOME || export XDG_CACHE_HOME="$PWD/cache"
unset CARGO_TARGET_DIR
export DEVART_PG="$PWD/postgres/pg_config" HF_ENDPOINT=http://127.0.0.1:1
case "\$1" in up) set -- "\$@" --no-demo ;; esac
exec "\$PROGRAMS/devart" "\$@"
END
