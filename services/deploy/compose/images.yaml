# Where compose.yaml gets devart's images: built from this clone, or pulled from DEVART_REGISTRY.
services:
  packages:
    build:
      context: ../../..
      dockerfile: services/deploy/images/packages.Containerfile
      args:
        PG_MAJOR: ${PG_MAJOR:-17}
        DIST_PROFILE: ${DIST_PROFILE:-release}
  postgres:
    build:
      context: ../images
      dockerfile: postgres.Containerfile
      additional_contexts: {packages: "service:packages"}
      args:
        PG_MAJOR: ${PG_MAJOR:-17}
  # Builds the image that the other services share.
  init:
    image: localhost/devart-services
    build:
      context: ../images
      dockerfile: services.Containerfile
      additional_contexts: {packages: "service:packages"}
  services:
    image: localhost/devart-services
    pull_policy: never
  runner:
    image: localhost/devart-runner
    build:
      context: ../images
      dockerfile: runner.Containerfile
      additional_contexts: {packages: "service:packages"}

  services-prebuilt: &prebuilt
    image: ${DEVART_REGISTRY:-}/services:${DEVART_VERSION:-0.13.0}
  postgres-prebuilt:
    image: ${DEVART_REGISTRY:-}/postgres:${DEVART_VERSION:-0.13.0}-pg${PG_MAJOR:-17}
  init-prebuilt: *prebuilt
  packages-prebuilt: *prebuilt
  runner-prebuilt:
    image: ${DEVART_REGISTRY:-}/runner:${DEVART_VERSION:-0.13.0}

  runner-own: &own
    image: ${RUNNER_IMAGE:-}
  runner-own-prebuilt: *own
