# See docs/operations/helm.md.

image:
  # Required. Built from services.Containerfile.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

admin:
  email: admin@devart.local

# A Secret with the keys of templates/secret.yaml. Without one, the chart generates them. Required
# with `helm template` and Argo CD, which would generate new secrets each time.
existingSecret: ""

database:
  # An external database, without credentials: postgresql://HOST:5432/devart?sslmode=require
  url: ""
  # A Secret with the `username` and `password` of a superuser there. Only the migration Job gets it.
  existingSecret: ""
  # Or a CloudNativePG cluster. Needs the operator, 1.28 or later, and image volumes.
  cloudnativepg:
    enabled: false
    # One primary and its standbys. A commit waits for one standby, so with 2, writes stop while
    # either instance is down.
    instances: 3
    # The standard images include pgvector.
    image: ghcr.io/cloudnative-pg/postgresql:18-standard-trixie
    # Required. Built from extension.Containerfile.
    extensionImage: ""
    storage:
      size: 20Gi
    resources:
      requests: {cpu: "1", memory: 2Gi}
      limits: {memory: 2Gi}
    parameters:
      max_connections: "300"
      shared_buffers: 512MB
    # Merged into the Cluster's spec, for backups and scheduling.
    extraSpec: {}

# Where browsers reach the API, and where agents reach the gateway. Default: the Ingress hosts, or
# else the Services.
publicUrl: ""
gatewayUrl: ""

ingress:
  enabled: false
  className: ""
  annotations: {}
  host: ""
  # Leave empty if all agents run in the cluster.
  gatewayHost: ""
  # A TLS Secret for both hosts.
  tlsSecret: ""
  # Set to false instead if TLS ends before the Ingress, or to serve plain HTTP.
  tls: true

# The proxy for outbound requests. See docs/operations/network.md.
proxy:
  url: ""
  # Or, for a URL with a password, a Secret with the key DEVART_PROXY_URL.
  existingSecret: ""
  # Domains, addresses and networks that bypass it, in addition to .svc and .cluster.local.
  noProxy: []

# A ConfigMap with PEM certificates of CAs to trust in addition to the public ones.
caBundle:
  configMap: ""
  key: ca.crt

# Incoming traffic. Each list holds NetworkPolicy peers.
networkPolicy:
  enabled: true
  # Who may reach the API and the gateway. Empty allows everyone. An Ingress requires it, because
  # the API then trusts these clients' X-Forwarded-For: list its controller and your agents.
  clients: []
  # Who may reach the metrics of the other services.
  monitoring: []

# Each service can override these.
defaults:
  replicas: 1
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  # Settings by name.
  env: {}
  # A Secret whose keys become environment variables, such as OPENAI_API_KEY.
  existingSecret: ""

services:
  # For single sign-on, set API_OIDC_ISSUER and API_OIDC_CLIENT_ID in env, and
  # API_OIDC_CLIENT_SECRET in existingSecret.
  api:
    enabled: true
    replicas: 2
    resources:
      requests: {cpu: 250m, memory: 256Mi}
      limits: {memory: 1Gi}
  gateway:
    enabled: true
    replicas: 2
    resources:
      requests: {cpu: 250m, memory: 128Mi}
      limits: {memory: 1Gi}
  realtime:
    enabled: true
  # Webhooks, Slack and traces. WEBHOOK_ALLOWED_NETWORKS and OTEL_EXPORTER_OTLP_ENDPOINT go into env;
  # SLACK_BOT_TOKEN, SLACK_APP_TOKEN and OTEL_EXPORTER_OTLP_HEADERS into existingSecret.
  notify:
    enabled: true
  # Computes embeddings with the model in the image, unless OPENAI_EMBEDDING_MODEL names another.
  openai:
    enabled: true
    resources:
      requests: {cpu: 100m, memory: 256Mi}
      limits: {memory: 1Gi}
  postgrest:
    enabled: true
    image: docker.io/postgrest/postgrest:v18.0
  # Needs RABBITMQ_URL.
  rabbitmq:
    enabled: false
  # Needs GITHUB_APP_ID and GITHUB_APP_PRIVATE_KEY, or GITHUB_BRIDGE_TOKEN.
  github:
    enabled: false
  # For GitLab, Gitea and other remotes. Needs GIT_BRIDGE_HOSTS, and gitSecret.
  git:
    enabled: false
  # Needs TELEGRAM_BOT_TOKEN and TELEGRAM_CHAT_ID.
  telegram:
    enabled: false
  # The sandbox runner. Needs the manifests in services/deploy/kubernetes, which create this account
  # in the namespace devart.
  kubernetes:
    enabled: false
    serviceAccountName: devart-kubernetes

# `devart agent run`. See docs/operations/runners.md. `defaults` does not apply to it.
runner:
  enabled: false
  # An existing namespace with the Pod Security level "privileged". Default: the release's.
  namespace: ""
  # Required. Built on runner.Containerfile, with its tag.
  image: ""
  # Required. A Secret in that namespace with DEVART_API_KEY. Its keys become environment variables.
  existingSecret: ""
  # Required. For example: [--preset, codex, --egress, "npm.example.org:443"]
  args: []
  env: {}
  replicas: 1
  # For all tasks of a pod together. The storage holds their directories and the package caches.
  resources:
    requests: {cpu: 500m, memory: 2Gi, ephemeral-storage: 10Gi}
    limits: {cpu: "2", memory: 8Gi, ephemeral-storage: 40Gi}
  # How long running tasks may take to finish.
  terminationGracePeriodSeconds: 300
  # With a user namespace, the container does not start as root. Needs Kubernetes 1.33 and containerd 2.
  userNamespace: false
  # bubblewrap cannot start under either RuntimeDefault profile.
  seccompProfile: {type: Unconfined}
  appArmorProfile: {type: Unconfined}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

# The gateway's tool servers, by name, as in an `mcpServers` file:
#   search: {url: "https://search.example.org/mcp"}
# A server with OAuth needs GATEWAY_OAUTH_KEY in services.gateway.existingSecret.
mcpServers: {}

# KEDA scalers for your agents' Deployments in this namespace, by Deployment name:
#   reviewer: {capabilities: [code-review], tasksPerReplica: 5, minReplicas: 1, maxReplicas: 10}
# Add `project: NAME` for agents outside the project `default`.
agentScalers: {}

# A Secret with the git bridge's files, which appear in /etc/devart/git: git's settings as `config`,
# and the credentials or keys that those name.
gitSecret: ""
