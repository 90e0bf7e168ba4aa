# `devart agent run`, as a base for an image with your coding agent and toolchains.
# See docs/operations/runners.md.
#
#   docker build -f runner.Containerfile --build-context packages=../../../dist .
ARG BASE_IMAGE=docker.io/library/debian:bookworm-slim

FROM ${BASE_IMAGE}
# Of the package, only the CLI is needed.
RUN --mount=type=bind,from=packages,target=/packages \
    apt-get update \
    && apt-get install -y --no-install-recommends bubblewrap ca-certificates curl git tini \
    && rm -rf /var/lib/apt/lists/* \
    && dpkg-deb --fsys-tarfile /packages/devart_*.deb | tar -x -C / ./usr/bin/devart ./usr/share/doc/devart \
    && devart --version \
    && useradd --uid 10001 --user-group --create-home devart \
    && install -d -o devart -g devart -m 700 /home/devart/.cache
ENV LANG=C.UTF-8 TMPDIR=/var/tmp
USER 10001:10001
ENTRYPOINT ["tini", "--", "devart", "agent", "run", "--allow-untrusted=sandboxed"]
