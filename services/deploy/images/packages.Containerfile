# Runs `make dist`, for machines that have only Docker. The result holds the packages and nothing else.
#
#   docker build -f services/deploy/images/packages.Containerfile --output dist .
ARG BASE_IMAGE=docker.io/library/rust:1.100-bookworm

FROM ${BASE_IMAGE} AS build
# One or more major versions, separated by spaces.
ARG PG_MAJOR=17
RUN apt-get update \
    && apt-get install -y --no-install-recommends postgresql-common \
    && /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y
# Cargo's profile: `dev` compiles quickly, and `release` is fully optimized.
ARG DIST_PROFILE=release
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/root/.cache/devart,sharing=locked \
    --mount=type=cache,target=/usr/local/cargo/registry \
    DEVART_PG="${PG_MAJOR}" make dist DIST_PROFILE="${DIST_PROFILE}"

FROM scratch
COPY --from=build /src/dist/ /
