name: release

# A tag publishes. A manual run only builds and tests.
on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-latest
    container:
      image: rust:1.100-bookworm
      # bubblewrap makes namespaces.
      options: --privileged
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: make test

  packages:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - name: The tag matches the version
        if: github.ref_type == 'tag'
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: >-
          docker build -f services/deploy/images/packages.Containerfile
          --build-arg PG_MAJOR="15 16 17 18" --output dist .
      - name: The embedding model and the embedded installation were packed
        run: ls dist/devart-embedding-model_*.deb dist/devart-embedded-*.tar.gz
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist

  # From the sources, as a user runs it.
  compose:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    defaults:
      run:
        working-directory: services/deploy/compose
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: ./generate-secrets
      - run: docker compose up --build --wait
      - name: Complete a task, and read it through PostgREST
        run: |
          ADMIN_PASSWORD=$(sed -n 's/^ADMIN_PASSWORD=//p' .env) \
            python3 "$GITHUB_WORKSPACE/tests/real/deploy/complete_task.py" http://127.0.0.1:8080 --rest
      - name: The same after a change to ES256
        run: |
          key=$(openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 | grep -v -- - | tr -d '\n')
          printf '%s\n' API_JWT_ALGORITHM=ES256 "API_JWT_SIGNING_KEY=$key" >> api.env
          docker compose up --wait
          ADMIN_PASSWORD=$(sed -n 's/^ADMIN_PASSWORD=//p' .env) \
            python3 "$GITHUB_WORKSPACE/tests/real/deploy/complete_task.py" http://127.0.0.1:8080 --rest
      - name: Grafana has its dashboards and reaches both data sources
        run: |
          password=$(sed -n 's/^GRAFANA_ADMIN_PASSWORD=//p' .env)
          for path in dashboards/uid/devart-{tasks,operations} datasources/uid/devart-{postgres,prometheus}/health; do
            curl -fsS -o /dev/null --retry 10 --retry-all-errors -u "admin:$password" "http://127.0.0.1:3000/api/$path"
          done
      - if: failure()
        run: docker compose logs
      - name: Let bubblewrap create user namespaces
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - name: Follow the guide, with `up --build`
        env:
          DEVART_TEST_DOCKER_HOST: unix:///var/run/docker.sock
        run: |
          docker compose down --volumes
          python3 -m venv "$RUNNER_TEMP/venv"
          "$RUNNER_TEMP/venv/bin/pip" install "$GITHUB_WORKSPACE/agents/sdk"
          "$RUNNER_TEMP/venv/bin/python" "$GITHUB_WORKSPACE/tests/real/deploy/compose_guide.py"

  kind:
    needs: packages
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v5
        with:
          name: dist
          path: dist
      - uses: azure/setup-helm@v4
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: helm/kind-action@v1
        with:
          cluster_name: kind
          version: v0.31.0
          # Image volumes are on by default from 1.35.
          node_image: kindest/node:v1.35.0
      - name: Build and load the images
        run: |
          version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml)
          for image in "services:$version" "runner:$version" "postgres:$version-pg17" extension:test; do
            docker build -f "services/deploy/images/${image%:*}.Containerfile" --build-context packages=dist \
              -t "localhost/devart/$image" services/deploy/images
            kind load docker-image "localhost/devart/$image"
          done
      - name: Let bubblewrap create user namespaces
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - name: Follow the guide, with sandboxes
        env:
          DEVART_TEST_REGISTRY: localhost/devart
        run: |
          python3 -m venv "$RUNNER_TEMP/venv"
          "$RUNNER_TEMP/venv/bin/pip" install ./agents/sdk pytest
          DEVART_TEST_KUBECONFIG=$HOME/.kube/config "$RUNNER_TEMP/venv/bin/python" tests/real/deploy/chart_guide.py
      - name: Install CloudNativePG
        run: |
          helm install cnpg cloudnative-pg --repo https://cloudnative-pg.github.io/charts \
            --namespace cnpg-system --create-namespace --wait
      - name: Install the chart
        run: |
          kubectl create namespace devart
          kubectl label namespace devart pod-security.kubernetes.io/enforce=restricted
          helm install devart services/deploy/helm/devart --namespace devart --wait --wait-for-jobs --timeout 20m \
            --set image.repository=localhost/devart/services \
            --set database.cloudnativepg.enabled=true,database.cloudnativepg.resources.requests.cpu=100m \
            --set database.cloudnativepg.extensionImage=localhost/devart/extension:test
      - name: Complete a task, and read it through PostgREST
        run: |
          kubectl -n devart port-forward service/devart-api 8080 &
          curl -fsS --retry 10 --retry-all-errors http://127.0.0.1:8080/readyz
          ADMIN_PASSWORD=$(kubectl -n devart get secret devart-secrets -o jsonpath='{.data.ADMIN_PASSWORD}' | base64 -d) \
            python3 tests/real/deploy/complete_task.py http://127.0.0.1:8080 --rest
      - if: failure()
        run: |
          kubectl -n devart describe pods
          kubectl -n devart logs -l app.kubernetes.io/name=devart --prefix --tail 100

  publish:
    if: github.ref_type == 'tag'
    needs: [test, packages, compose, kind]
    runs-on: ubuntu-latest
    timeout-minutes: 45
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v5
        with:
          name: dist
          path: dist
      - uses: azure/setup-helm@v4
      - name: Push the images
        run: |
          echo "$GH_TOKEN" | docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin
          push() {
            local image=ghcr.io/${GITHUB_REPOSITORY,,}/$1:${GITHUB_REF_NAME#v}${2:+-pg$2}
            docker build -f "services/deploy/images/$1.Containerfile" --build-context packages=dist \
              --build-arg "PG_MAJOR=${2:-}" -t "$image" services/deploy/images
            docker push "$image"
          }
          push services
          push runner
          for major in 15 16 17 18; do push postgres "$major"; done
          push extension 18
      - name: Create the release
        run: |
          helm package services/deploy/helm/devart --destination dist
          (cd dist && sha256sum -- *.tgz >> SHA256SUMS)
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --notes "See CHANGELOG.md."
