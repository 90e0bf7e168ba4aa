# Supabase's Postgres with pg_devart. Set BASE_IMAGE to the image that you run, and PG_MAJOR to match.
#
#   docker build -f supabase.Containerfile --build-context packages=../../../dist .
ARG BASE_IMAGE=docker.io/supabase/postgres:17.11.0.006
ARG UNPACK_IMAGE=docker.io/library/debian:bookworm-slim

# Supabase's image has no dpkg.
FROM ${UNPACK_IMAGE} AS unpacked
ARG PG_MAJOR=17
RUN --mount=type=bind,from=packages,target=/packages \
    dpkg-deb --extract /packages/postgresql-${PG_MAJOR}-devart_*.deb /unpacked \
    && dpkg-deb --field /packages/postgresql-${PG_MAJOR}-devart_*.deb Depends \
    | grep -oP "postgresql-${PG_MAJOR} \(>= \K[0-9.]+" >/unpacked/built-with

FROM ${BASE_IMAGE}
ARG PG_MAJOR=17
USER root
# An older minor version can lack a function that the extension calls.
RUN --mount=type=bind,from=unpacked,source=/unpacked,target=/unpacked \
    set -e; \
    needed=$(cat /unpacked/built-with); \
    found=$(pg_config --version | cut -d' ' -f2); \
    if [ "${found%%.*}" != "${PG_MAJOR}" ] || [ "${found#*.}" -lt "${needed#*.}" ]; then \
        echo "pg_devart was built with PostgreSQL $needed, and the image has $found." \
            "Choose another BASE_IMAGE, or build the package with $found." >&2; \
        exit 1; \
    fi
# Supabase's `postgres` is a Nix wrapper that loads libraries from NIX_PGLIBDIR, not from pkglibdir.
RUN --mount=type=bind,from=unpacked,source=/unpacked/usr,target=/unpacked \
    set -e; \
    libraries=$(grep -s '^export NIX_PGLIBDIR=' /usr/bin/postgres | cut -d"'" -f2); \
    cp /unpacked/lib/postgresql/${PG_MAJOR}/lib/* "${libraries:-$(pg_config --pkglibdir)}/"; \
    cp /unpacked/share/postgresql/${PG_MAJOR}/extension/* "$(pg_config --sharedir)/extension/"
