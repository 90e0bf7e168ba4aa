# devart on one machine. See docs/operations/compose.md.
#
#   ./generate-secrets && docker compose up --build --wait
#
# Each service gets only its own secrets from .env. Further settings go into SERVICE.env.
name: devart

# The proxy and certificates of all services. See docs/operations/network.md.
x-network: &network {path: network.env, required: false}
x-certificates: &certificates ["./certificates:/etc/devart/certificates:ro"]

x-image: &image {file: images.yaml, service: "services${DEVART_REGISTRY:+-prebuilt}"}

x-service: &service
  extends: *image
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  volumes: *certificates
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 60s
  depends_on:
    init: {condition: service_completed_successfully}

x-health: &health
  interval: 5s
  timeout: 5s
  # RabbitMQ takes over a minute on a busy machine.
  start_period: 180s

x-bridge: &bridge
  <<: *service
  healthcheck:
    <<: *health
    test: [CMD, curl, -fsS, "http://127.0.0.1:8090/readyz"]

x-owner-url: &owner-url postgresql://postgres:${POSTGRES_PASSWORD:?run ./generate-secrets first}@postgres:5432/devart

x-public-url: &public-url ${API_PUBLIC_URL:-http://127.0.0.1:${API_PORT:-8080}}

services:
  # Compiles devart once for all images. It never runs.
  packages:
    scale: 0
    extends: {file: images.yaml, service: "packages${DEVART_REGISTRY:+-prebuilt}"}

  postgres:
    extends: {file: images.yaml, service: "postgres${DEVART_REGISTRY:+-prebuilt}"}
    restart: unless-stopped
    command: [postgres, -c, max_connections=200]
    environment:
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?run ./generate-secrets first}
      # The base image's default differs between major versions.
      PGDATA: /var/lib/postgresql/cluster
    volumes: ["postgres:/var/lib/postgresql"]
    # The image sets the password only when it creates the cluster.
    post_start:
      - command:
          - sh
          - -ec
          - |
            until pg_isready -q -h 127.0.0.1 -U postgres; do sleep 1; done
            psql -Xq -U postgres -v ON_ERROR_STOP=1 <<'END'
            \getenv password POSTGRES_PASSWORD
            set log_min_error_statement = panic;
            set log_statement = none;
            alter role postgres password :'password';
            END
    shm_size: 1gb
    stop_grace_period: 60s
    healthcheck:
      <<: *health
      # Over TCP, which the temporary server of the first start does not listen on.
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]

  init:
    extends: {file: images.yaml, service: "init${DEVART_REGISTRY:+-prebuilt}"}
    command: [devart, init, --no-env-files]
    depends_on:
      # Without `restart`, `docker compose restart` runs this while Postgres is down.
      postgres: {condition: service_healthy, restart: true}
    environment:
      DATABASE_URL: *owner-url
      ADMIN_EMAIL: ${ADMIN_EMAIL:-admin@devart.local}
      ADMIN_PASSWORD: ${ADMIN_PASSWORD:?run ./generate-secrets first}
      DEVART_PASSWORD_AUTHENTICATOR: ${DEVART_PASSWORD_AUTHENTICATOR:?run ./generate-secrets first}
      DEVART_PASSWORD_GATEWAY: ${DEVART_PASSWORD_GATEWAY:?run ./generate-secrets first}
      DEVART_PASSWORD_REALTIME: ${DEVART_PASSWORD_REALTIME:?run ./generate-secrets first}
      DEVART_PASSWORD_BRIDGE_RABBITMQ: ${DEVART_PASSWORD_BRIDGE_RABBITMQ:?run ./generate-secrets first}
      DEVART_PASSWORD_BRIDGE_TELEGRAM: ${DEVART_PASSWORD_BRIDGE_TELEGRAM:?run ./generate-secrets first}
      DEVART_PASSWORD_BRIDGE_GITHUB: ${DEVART_PASSWORD_BRIDGE_GITHUB:?run ./generate-secrets first}
      DEVART_PASSWORD_BRIDGE_GIT: ${DEVART_PASSWORD_BRIDGE_GIT:?run ./generate-secrets first}
      DEVART_PASSWORD_BRIDGE_NOTIFY: ${DEVART_PASSWORD_BRIDGE_NOTIFY:?run ./generate-secrets first}
      DEVART_PASSWORD_BRIDGE_OPENAI: ${DEVART_PASSWORD_BRIDGE_OPENAI:?run ./generate-secrets first}
      DEVART_PASSWORD_BRIDGE_KUBERNETES: ${DEVART_PASSWORD_BRIDGE_KUBERNETES:?run ./generate-secrets first}
      DEVART_PASSWORD_GRAFANA: ${DEVART_PASSWORD_GRAFANA:?run ./generate-secrets first}

  # docker compose run --rm cli COMMAND
  cli:
    profiles: [cli]
    extends: *image
    entrypoint: [devart]
    volumes: *certificates
    # Invitations use the API's mail settings.
    env_file: [*network, {path: api.env, required: false}]
    environment:
      DATABASE_URL: *owner-url
      SUPABASE_JWT_SECRET: ${SUPABASE_JWT_SECRET:?run ./generate-secrets first}
      API_URL: http://api:8080
      API_PUBLIC_URL: *public-url
      GATEWAY_URL: http://gateway:8100

  api:
    <<: *service
    command: [devart-api]
    networks: [default, runner]
    ports: ["${LISTEN_ADDRESS:-127.0.0.1}:${API_PORT:-8080}:8080"]
    env_file: [*network, {path: api.env, required: false}]
    environment:
      API_DATABASE_URL: postgresql://authenticator:${DEVART_PASSWORD_AUTHENTICATOR}@postgres:5432/devart
      SUPABASE_JWT_SECRET: ${SUPABASE_JWT_SECRET}
      GITHUB_WEBHOOK_SECRET: ${GITHUB_WEBHOOK_SECRET:?run ./generate-secrets first}
      API_BROKER_SECRET: ${API_BROKER_SECRET:?run ./generate-secrets first}
      API_SANDBOX_SECRET: ${API_SANDBOX_SECRET:?run ./generate-secrets first}
      API_PUBLIC_URL: *public-url
      GATEWAY_URL: ${GATEWAY_URL:-http://127.0.0.1:${GATEWAY_PORT:-8100}}
      REALTIME_URL: http://realtime:8095
      API_GITHUB_BRIDGE_URL: http://github:8090
      API_GIT_BRIDGE_URL: http://git:8090
      API_POSTGREST_URL: http://postgrest:3000
    healthcheck:
      <<: *health
      test: [CMD, curl, -fsS, "http://127.0.0.1:8080/readyz"]

  gateway:
    <<: *service
    command: [devart-gateway]
    networks: [default, runner]
    ports: ["${LISTEN_ADDRESS:-127.0.0.1}:${GATEWAY_PORT:-8100}:8100"]
    env_file: [*network, {path: gateway.env, required: false}]
    environment:
      GATEWAY_DATABASE_URL: postgresql://devart_gateway:${DEVART_PASSWORD_GATEWAY}@postgres:5432/devart
      API_PUBLIC_URL: *public-url
      GATEWAY_MCP_CONFIG: /run/secrets/tool-servers
    secrets: [tool-servers]
    healthcheck:
      <<: *health
      test: [CMD, curl, -fsS, "http://127.0.0.1:8100/readyz"]

  realtime:
    <<: *service
    command: [devart-realtime]
    env_file: [*network, realtime.defaults, {path: realtime.env, required: false}]
    environment:
      REALTIME_DATABASE_URL: postgresql://devart_realtime:${DEVART_PASSWORD_REALTIME}@postgres:5432/devart
      SUPABASE_JWT_SECRET: ${SUPABASE_JWT_SECRET}
      REALTIME_TRUST_FORWARDED_FOR: "true"
    healthcheck:
      <<: *health
      test: [CMD, curl, -fsS, "http://127.0.0.1:8095/readyz"]

  rabbitmq-bridge:
    <<: *bridge
    command: [devart-rabbitmq]
    depends_on:
      init: {condition: service_completed_successfully}
      rabbitmq: {condition: service_healthy}
    env_file: [*network, {path: rabbitmq-bridge.env, required: false}]
    environment:
      BRIDGE_DATABASE_URL: postgresql://devart_bridge_rabbitmq:${DEVART_PASSWORD_BRIDGE_RABBITMQ}@postgres:5432/devart
      RABBITMQ_URL: amqp://devart:${RABBITMQ_PASSWORD}@rabbitmq:5672/%2f

  openai:
    <<: *bridge
    command: [devart-openai]
    env_file: [*network, {path: openai.env, required: false}]
    environment:
      BRIDGE_DATABASE_URL: postgresql://devart_bridge_openai:${DEVART_PASSWORD_BRIDGE_OPENAI}@postgres:5432/devart

  # Webhooks, Slack and traces. WEBHOOK_*, SLACK_* and OTEL_* settings go into notify.env.
  notify:
    <<: *bridge
    command: [devart-notify]
    env_file: [*network, {path: notify.env, required: false}]
    environment:
      BRIDGE_DATABASE_URL: postgresql://devart_bridge_notify:${DEVART_PASSWORD_BRIDGE_NOTIFY}@postgres:5432/devart
      API_PUBLIC_URL: *public-url

  # The next four need credentials. COMPOSE_PROFILES in .env turns them on.
  github:
    <<: *bridge
    profiles: [github]
    command: [devart-github]
    env_file: [*network, {path: github.env, required: false}]
    environment:
      BRIDGE_DATABASE_URL: postgresql://devart_bridge_github:${DEVART_PASSWORD_BRIDGE_GITHUB}@postgres:5432/devart

  # GIT_BRIDGE_HOSTS goes into git.env, and git's credentials into the folder git.
  git:
    <<: *bridge
    profiles: [git]
    command: [devart-git]
    env_file: [*network, {path: git.env, required: false}]
    volumes:
      - ./certificates:/etc/devart/certificates:ro
      - ./git:/etc/devart/git:ro
      - git-mirrors:/var/cache/devart-git
    environment:
      BRIDGE_DATABASE_URL: postgresql://devart_bridge_git:${DEVART_PASSWORD_BRIDGE_GIT}@postgres:5432/devart
      GIT_BRIDGE_CACHE: /var/cache/devart-git
      GIT_CONFIG_GLOBAL: /etc/devart/git/config

  telegram:
    <<: *bridge
    profiles: [telegram]
    command: [devart-telegram]
    env_file: [*network, {path: telegram.env, required: false}]
    environment:
      API_PUBLIC_URL: *public-url
      BRIDGE_DATABASE_URL: postgresql://devart_bridge_telegram:${DEVART_PASSWORD_BRIDGE_TELEGRAM}@postgres:5432/devart

  kubernetes:
    <<: *bridge
    profiles: [kubernetes]
    command: [devart-kubernetes]
    env_file: [*network, {path: kubernetes.env, required: false}]
    environment:
      BRIDGE_DATABASE_URL: postgresql://devart_bridge_kubernetes:${DEVART_PASSWORD_BRIDGE_KUBERNETES}@postgres:5432/devart
      SANDBOX_SECRET: ${API_SANDBOX_SECRET}
      KUBERNETES_CONFIG: /run/secrets/kubeconfig
    secrets: [kubeconfig]

  # `devart agent run`, with DEVART_API_KEY in runner.env. See docs/operations/runners.md.
  runner:
    profiles: [runner]
    extends: {file: images.yaml, service: "runner${RUNNER_IMAGE:+-own}${DEVART_REGISTRY:+-prebuilt}"}
    command: ${RUNNER_ARGUMENTS:-}
    restart: unless-stopped
    depends_on:
      api: {condition: service_healthy}
      gateway: {condition: service_healthy}
    networks: [runner]
    env_file: [{path: runner.env, required: false}]
    environment:
      DEVART_API_URL: http://api:8080
      DEVART_GATEWAY_URL: http://gateway:8100
    # Also if the image ends as root, who could change the kernel's settings in the unmasked /proc.
    user: "10001:10001"
    read_only: true
    tmpfs: [/tmp]
    volumes: ["runner-tasks:/var/tmp", "runner-cache:/home/devart/.cache"]
    cap_drop: [ALL]
    security_opt:
      - no-new-privileges:true
      # bubblewrap creates a user namespace, mounts in it, and needs a /proc of its own.
      - seccomp=unconfined
      - apparmor=unconfined
      - systempaths=unconfined
    cpus: ${RUNNER_CPUS:-2}
    mem_limit: ${RUNNER_MEMORY:-8g}
    pids_limit: ${RUNNER_PIDS:-4096}
    stop_grace_period: ${RUNNER_STOP_TIMEOUT:-5m}

  rabbitmq:
    # A series starts only on the volume of certain earlier ones. 4.3 accepts that of 4.2.
    image: docker.io/library/rabbitmq:4.3
    # The node's data directory is named after the host.
    hostname: rabbitmq
    restart: unless-stopped
    ports: ["${LISTEN_ADDRESS:-127.0.0.1}:${RABBITMQ_PORT:-5672}:5672"]
    environment:
      # Unused, but a new value recreates the container, which a changed config does not.
      API_BROKER_SECRET: ${API_BROKER_SECRET}
    configs:
      - {source: rabbitmq, target: /etc/rabbitmq/conf.d/50-devart.conf}
      - {source: rabbitmq-plugins, target: /etc/rabbitmq/enabled_plugins}
    volumes: ["rabbitmq:/var/lib/rabbitmq"]
    healthcheck:
      <<: *health
      test: [CMD, bash, -c, "</dev/tcp/127.0.0.1/5672"]

  postgrest-keys:
    extends: *image
    # A new volume belongs to root.
    user: "0"
    read_only: true
    command: [sh, /postgrest-keys, /keys/jwt]
    depends_on:
      api: {condition: service_healthy, restart: true}
    environment:
      API_URL: http://api:8080
      SUPABASE_JWT_SECRET: ${SUPABASE_JWT_SECRET}
    volumes: ["./postgrest-keys:/postgrest-keys:ro", "postgrest-keys:/keys"]

  postgrest:
    image: docker.io/postgrest/postgrest:v18.0
    restart: unless-stopped
    depends_on:
      # New keys recreate the API, and PostgREST reads its file when it starts.
      api: {condition: service_healthy, restart: true}
      postgrest-keys: {condition: service_completed_successfully, restart: true}
    volumes: ["postgrest-keys:/keys:ro"]
    environment:
      PGRST_DB_URI: postgresql://authenticator:${DEVART_PASSWORD_AUTHENTICATOR}@postgres:5432/devart
      PGRST_DB_SCHEMAS: devart
      PGRST_DB_ANON_ROLE: anon
      PGRST_DB_MAX_ROWS: "1000"
      PGRST_DB_COUNT_ALLOWED: exact,planned,estimated
      PGRST_JWT_SECRET: "@/keys/jwt"
      PGOPTIONS: --statement_timeout=15s

  prometheus:
    image: docker.io/prom/prometheus:v3.5.0
    restart: unless-stopped
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../../../dashboards/grafana/rules.yml:/etc/prometheus/rules.yml:ro
      - prometheus:/prometheus

  grafana:
    image: docker.io/grafana/grafana:12.3.0
    restart: unless-stopped
    ports: ["${LISTEN_ADDRESS:-127.0.0.1}:${GRAFANA_PORT:-3000}:3000"]
    env_file: [{path: grafana.env, required: false}]
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_ADMIN_PASSWORD:?run ./generate-secrets first}
      GRAFANA_POSTGRES_ADDRESS: postgres:5432
      GRAFANA_POSTGRES_DATABASE: devart
      GRAFANA_POSTGRES_USER: devart_grafana
      GRAFANA_POSTGRES_PASSWORD: ${DEVART_PASSWORD_GRAFANA}
      GRAFANA_POSTGRES_SSLMODE: disable
      GRAFANA_PROMETHEUS_URL: http://prometheus:9090
      GRAFANA_DASHBOARDS: /etc/devart/dashboards
    volumes:
      - ../../../dashboards/grafana/provisioning:/etc/grafana/provisioning:ro
      - ../../../dashboards/grafana:/etc/devart/dashboards:ro
      - grafana:/var/lib/grafana

configs:
  # Agents log in with their API keys, which the broker checks with the API.
  rabbitmq:
    content: |
      default_user = devart
      default_pass = ${RABBITMQ_PASSWORD:?run ./generate-secrets first}
      auth_backends.1 = internal
      auth_backends.2 = http
      auth_http.http_method = post
      auth_http.user_path = http://api:8080/rabbitmq/${API_BROKER_SECRET}/user
      auth_http.vhost_path = http://api:8080/rabbitmq/${API_BROKER_SECRET}/vhost
      auth_http.resource_path = http://api:8080/rabbitmq/${API_BROKER_SECRET}/resource
      auth_http.topic_path = http://api:8080/rabbitmq/${API_BROKER_SECRET}/topic
      channel_max = 64
  rabbitmq-plugins:
    content: |
      [rabbitmq_auth_backend_http,rabbitmq_event_exchange].

secrets:
  kubeconfig: {file: ./kubeconfig}
  tool-servers: {file: "${GATEWAY_MCP_CONFIG:-./no-tool-servers.json}"}

networks:
  runner:

volumes:
  postgres:
  postgrest-keys:
  rabbitmq:
  prometheus:
  grafana:
  git-mirrors:
  runner-tasks:
  runner-cache:
