# pg_devart as an image volume for CloudNativePG, which needs PostgreSQL 18.
#
#   docker build -f extension.Containerfile --build-context packages=../../../dist .
ARG BASE_IMAGE=docker.io/library/debian:bookworm-slim

FROM ${BASE_IMAGE} AS unpacked
ARG PG_MAJOR=18
RUN --mount=type=bind,from=packages,target=/packages \
    dpkg-deb --extract /packages/postgresql-${PG_MAJOR}-devart_*.deb /unpacked

FROM scratch
ARG PG_MAJOR=18
COPY --from=unpacked /unpacked/usr/lib/postgresql/${PG_MAJOR}/lib/ /lib/
COPY --from=unpacked /unpacked/usr/share/postgresql/${PG_MAJOR}/extension/ /share/extension/
COPY --from=unpacked /unpacked/usr/share/doc/ /licenses/
USER 65532:65532
