# PostgreSQL with pgvector, pg_devart and the CLI. The entrypoint and its variables are the base image's.
#
#   docker build -f postgres.Containerfile --build-context packages=../../../dist .
ARG PG_MAJOR=17
ARG BASE_IMAGE=docker.io/library/postgres:${PG_MAJOR}-bookworm

FROM ${BASE_IMAGE}
ARG PG_MAJOR
# The pattern includes pgvector. The CLI is here for `devart backup`, which needs this pg_dump.
RUN --mount=type=bind,from=packages,target=/packages \
    apt-get update \
    && apt-get install -y --no-install-recommends /packages/postgresql-${PG_MAJOR}-*.deb \
    && dpkg-deb --fsys-tarfile /packages/devart_*.deb | tar -x -C / ./usr/bin/devart \
    && rm -rf /var/lib/apt/lists/*
# Defaults for a new cluster.
RUN printf '%s\n' \
    "shared_preload_libraries = 'pg_devart'" \
    "devart.database = 'devart'" \
    "wal_level = logical" \
    >> /usr/share/postgresql/${PG_MAJOR}/postgresql.conf.sample
ENV POSTGRES_DB=devart
