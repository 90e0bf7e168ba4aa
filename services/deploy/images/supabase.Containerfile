# Supabase's Postgres with pg_devart. Set BASE_IMAGE to the image that you run, and PG_MAJOR to match.
#
#   docker build -f supabase.Containerfile --build-context packages=../../../dist .
ARG BASE_IMAGE=docker.io/supabase/postgres:17.6.1.136
ARG UNPACK_IMAGE=docker.io/library/debian:bookworm-slim

# Supabase's image has no dpkg.
FROM ${UNPACK_IMAGE} AS unpacked
ARG PG_MAJOR=17
RUN --mount=type=bind,from=packages,target=/packages \
    dpkg-deb --extract /packages/postgresql-${PG_MAJOR}-devart_*.deb /unpacked

FROM ${BASE_IMAGE}
ARG PG_MAJOR=17
USER root
# Supabase's `postgres` is a Nix wrapper that loads libraries from NIX_PGLIBDIR, not from pkglibdir.
RUN --mount=type=bind,from=unpacked,source=/unpacked/usr,target=/unpacked \
    set -e; \
    libraries=$(grep -s '^export NIX_PGLIBDIR=' /usr/bin/postgres | cut -d"'" -f2); \
    cp /unpacked/lib/postgresql/${PG_MAJOR}/lib/* "${libraries:-$(pg_config --pkglibdir)}/"; \
    cp /unpacked/share/postgresql/${PG_MAJOR}/extension/* "$(pg_config --sharedir)/extension/"
