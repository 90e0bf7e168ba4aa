{{/* The prefix of every name. It leaves room for the suffixes that CloudNativePG adds. */}}
{{- define "devart.name" -}}
{{- ternary .Release.Name (printf "%s-devart" .Release.Name) (contains "devart" .Release.Name) | trunc 40 | trimSuffix "-" -}}
{{- end }}

{{/* Takes (list ROOT COMPONENT). */}}
{{- define "devart.selector" -}}
app.kubernetes.io/name: devart
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Takes (list ROOT COMPONENT). */}}
{{- define "devart.metadata" -}}
name: {{ include "devart.name" (first .) }}-{{ last . }}
labels:
  {{- include "devart.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ (first .).Chart.AppVersion | quote }}
{{- end }}

{{- define "devart.image" -}}
{{ required "set image.repository to the image built from services.Containerfile" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "devart.secret" -}}
{{ .Values.existingSecret | default (printf "%s-secrets" (include "devart.name" .)) }}
{{- end }}

{{/* Takes a service's name. */}}
{{- define "devart.port" -}}
{{ get (dict "api" 8080 "gateway" 8100 "realtime" 8095 "postgrest" 3000) . | default 8090 }}
{{- end }}

{{/* Takes (list ROOT SERVICE). */}}
{{- define "devart.serviceUrl" -}}
http://{{ include "devart.name" (first .) }}-{{ last . }}.{{ (first .).Release.Namespace }}.svc:{{ include "devart.port" (last .) }}
{{- end }}

{{/* The URL that clients use. Takes (list ROOT CHOSEN_URL INGRESS_HOST SERVICE). */}}
{{- define "devart.publicUrl" -}}
{{- $ingress := (first .).Values.ingress -}}
{{- if index . 1 -}}
{{ index . 1 }}
{{- else if and $ingress.enabled (index . 2) -}}
http{{ if ne (toString $ingress.tls) "false" }}s{{ end }}://{{ index . 2 }}
{{- else -}}
{{ include "devart.serviceUrl" (list (first .) (last .)) }}
{{- end -}}
{{- end }}

{{/* The database's URL without its scheme and credentials. */}}
{{- define "devart.database" -}}
{{- $database := .Values.database -}}
{{- if eq (empty $database.url) (not $database.cloudnativepg.enabled) -}}
{{- fail "set either database.url or database.cloudnativepg.enabled" -}}
{{- else if $database.url -}}
{{ regexReplaceAll "^[a-z]+://" $database.url "" }}
{{- else -}}
{{ include "devart.name" . }}-db-rw.{{ .Release.Namespace }}.svc:5432/devart?sslmode=require
{{- end -}}
{{- end }}

{{/* The restricted Pod Security standard, as the user of the services image. */}}
{{- define "devart.podSecurity" -}}
runAsNonRoot: true
runAsUser: 10001
runAsGroup: 10001
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "devart.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}
