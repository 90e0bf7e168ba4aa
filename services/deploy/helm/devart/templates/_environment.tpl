{{/* The keys of the Secret that are database passwords. */}}
{{- define "devart.passwordKeys" -}}
{{- range list "AUTHENTICATOR" "GATEWAY" "REALTIME" "BRIDGE_RABBITMQ" "BRIDGE_TELEGRAM" "BRIDGE_GITHUB" "BRIDGE_GIT" "BRIDGE_NOTIFY" "BRIDGE_OPENAI" "BRIDGE_KUBERNETES" "GRAFANA" "SCALER" }}
- DEVART_PASSWORD_{{ . }}
{{- end }}
{{- end }}

{{/* A service's environment: only its own login and secrets. Takes (list ROOT SERVICE SETTINGS). */}}
{{- define "devart.environment" -}}
{{- $root := first . }}
{{- $name := index . 1 }}
{{- $values := $root.Values }}
{{- $login := get (dict "api" "authenticator" "postgrest" "authenticator" "gateway" "devart_gateway" "realtime" "devart_realtime") $name | default (print "devart_bridge_" $name) }}
{{- $urlVariable := get (dict "api" "API_DATABASE_URL" "postgrest" "PGRST_DB_URI" "gateway" "GATEWAY_DATABASE_URL" "realtime" "REALTIME_DATABASE_URL") $name | default "BRIDGE_DATABASE_URL" }}
{{- $secrets := dict "LOGIN_PASSWORD" (print "DEVART_PASSWORD_" (trimPrefix "devart_" $login | upper)) }}
{{- $plain := dict $urlVariable (printf "postgresql://%s:$(LOGIN_PASSWORD)@%s" $login (include "devart.database" $root)) }}

{{- if eq $name "api" }}
  {{- range list "SUPABASE_JWT_SECRET" "GITHUB_WEBHOOK_SECRET" "API_BROKER_SECRET" "API_SANDBOX_SECRET" }}
    {{- $_ := set $secrets . . }}
  {{- end }}
  {{- $_ := set $plain "API_PUBLIC_URL" (include "devart.publicUrl" (list $root $values.publicUrl $values.ingress.host "api")) }}
  {{- /* Trusting every pod lets it forge an address, and trusting none gives all users one limit. */}}
  {{- $isRestricted := and $values.networkPolicy.enabled $values.networkPolicy.clients }}
  {{- if and $values.ingress.enabled (not $isRestricted) (not (hasKey (last .) "API_TRUST_FORWARDED_FOR")) }}
    {{- fail "with an Ingress, set networkPolicy.clients to its controller and your agents, such as [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}}], and keep networkPolicy.enabled, or any pod could forge X-Forwarded-For. If you restrict access to the API in another way, set services.api.env.API_TRUST_FORWARDED_FOR=true" }}
  {{- end }}
  {{- $_ := set $plain "API_TRUST_FORWARDED_FOR" $values.ingress.enabled }}
  {{- if $values.services.gateway.enabled }}
    {{- $_ := set $plain "GATEWAY_URL" (include "devart.publicUrl" (list $root $values.gatewayUrl $values.ingress.gatewayHost "gateway")) }}
  {{- end }}
  {{- range $service, $variable := dict "realtime" "REALTIME_URL" "postgrest" "API_POSTGREST_URL" "kubernetes" "API_SANDBOX_URL" "github" "API_GITHUB_BRIDGE_URL" "git" "API_GIT_BRIDGE_URL" }}
    {{- if (get $values.services $service).enabled }}
      {{- $_ := set $plain $variable (include "devart.serviceUrl" (list $root $service)) }}
    {{- end }}
  {{- end }}
{{- else if and (eq $name "gateway") $values.mcpServers }}
  {{- $_ := set $plain "GATEWAY_MCP_CONFIG" "/etc/devart/mcp.json" }}
  {{- $_ := set $plain "API_PUBLIC_URL" (include "devart.publicUrl" (list $root $values.publicUrl $values.ingress.host "api")) }}
{{- else if eq $name "realtime" }}
  {{- $_ := set $secrets "SUPABASE_JWT_SECRET" "SUPABASE_JWT_SECRET" }}
  {{- /* Its network policy admits the API, which sets that header. */}}
  {{- $_ := set $plain "REALTIME_TRUST_FORWARDED_FOR" $values.networkPolicy.enabled }}
{{- else if eq $name "postgrest" }}
  {{- $_ := set $secrets "PGRST_JWT_SECRET" "SUPABASE_JWT_SECRET" }}
  {{- $_ := merge $plain (dict "PGRST_DB_SCHEMAS" "devart" "PGRST_DB_ANON_ROLE" "anon" "PGRST_DB_MAX_ROWS" "1000" "PGRST_ADMIN_SERVER_PORT" "3001") }}
  {{- $_ := set $plain "PGRST_DB_COUNT_ALLOWED" "exact,planned,estimated" }}
  {{- $_ := set $plain "PGOPTIONS" "--statement_timeout=15s" }}
{{- else if has $name (list "notify" "telegram") }}
  {{- $_ := set $plain "API_PUBLIC_URL" (include "devart.publicUrl" (list $root $values.publicUrl $values.ingress.host "api")) }}
{{- else if eq $name "git" }}
  {{- $_ := set $plain "GIT_CONFIG_GLOBAL" "/etc/devart/git/config" }}
{{- else if eq $name "kubernetes" }}
  {{- $_ := set $secrets "SANDBOX_SECRET" "API_SANDBOX_SECRET" }}
{{- end }}
{{- $proxy := ternary dict ($values.proxy | default dict) (eq $name "postgrest") }}
{{- if and $proxy.url $proxy.existingSecret }}
  {{- fail "set either proxy.url or proxy.existingSecret" }}
{{- else if $proxy.url }}
  {{- $_ := set $plain "DEVART_PROXY_URL" $proxy.url }}
{{- end }}
{{- if or $proxy.url $proxy.existingSecret }}
  {{- $_ := set $plain "DEVART_NO_PROXY" (concat (list ".svc" ".cluster.local") ($proxy.noProxy | default list) | join ",") }}
{{- end }}
{{- if ($values.caBundle).configMap }}
  {{- $_ := merge $plain (dict "SSL_CERT_FILE" "/etc/devart-ca/ca.crt" "SSL_CERT_DIR" "/etc/ssl/certs") }}
{{- end }}
{{- range $variable, $value := last . }}
  {{- /* YAML numbers are floats, which would print as 1e+06. */}}
  {{- $_ := set $plain $variable (ternary (int64 $value) $value (kindIs "float64" $value)) }}
  {{- $_ := unset $secrets $variable }}
{{- end }}

{{- /* Secrets come first, because $(LOGIN_PASSWORD) expands only after its definition. */}}
{{- range $variable, $key := $secrets }}
- name: {{ $variable }}
  valueFrom:
    secretKeyRef: {name: {{ include "devart.secret" $root }}, key: {{ $key }}}
{{- end }}
{{- if and $proxy.existingSecret (not (hasKey $plain "DEVART_PROXY_URL")) }}
- name: DEVART_PROXY_URL
  valueFrom:
    secretKeyRef: {name: {{ quote $proxy.existingSecret }}, key: DEVART_PROXY_URL}
{{- end }}
{{- range $variable, $value := $plain }}
- name: {{ $variable }}
  value: {{ $value | quote }}
{{- end }}
{{- end }}
