# The CLI, every service and the embedding model. The command selects the program.
#
#   docker build -f services.Containerfile --build-context packages=../../../dist .
ARG BASE_IMAGE=docker.io/library/debian:bookworm-slim

FROM ${BASE_IMAGE}
# curl is for health checks.
RUN --mount=type=bind,from=packages,target=/packages \
    apt-get update \
    && apt-get install -y --no-install-recommends curl git openssh-client /packages/devart*.deb \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --user-group --no-create-home devart \
    && install -d -o devart -m 700 /var/cache/devart-git
ENV API_BIND=0.0.0.0:8080 \
    GATEWAY_BIND=0.0.0.0:8100 \
    REALTIME_BIND=0.0.0.0:8095 \
    BRIDGE_BIND=0.0.0.0:8090 \
    OPENAI_MODEL_DIR=/usr/share/devart/models/all-MiniLM-L6-v2 \
    LOG_FORMAT=json
USER 10001:10001
EXPOSE 8080 8090 8095 8100
CMD ["devart-api"]
