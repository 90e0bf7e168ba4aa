{{- range $name, $service := .Values.services }}
{{- if and $service.enabled $.Values.networkPolicy.enabled }}
{{- $peers := $.Values.networkPolicy.monitoring }}
{{- $isPublic := has $name (list "api" "gateway") }}
{{- if $isPublic }}
  {{- $peers = concat $peers $.Values.networkPolicy.clients }}
  {{- if ($.Values.runner).enabled }}
    {{- $pods := include "devart.selector" (list $ "runner") | fromYaml }}
    {{- $namespace := dict "kubernetes.io/metadata.name" ($.Values.runner.namespace | default $.Release.Namespace) }}
    {{- $peers = append $peers (dict "podSelector" (dict "matchLabels" $pods) "namespaceSelector" (dict "matchLabels" $namespace)) }}
  {{- end }}
{{- else if has $name (list "realtime" "postgrest" "kubernetes" "github" "git") }}
  {{- $api := include "devart.selector" (list $ "api") | fromYaml }}
  {{- $peers = append $peers (dict "podSelector" (dict "matchLabels" $api)) }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "devart.metadata" (list $ $name) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "devart.selector" (list $ $name) | nindent 6 }}
  policyTypes: [Ingress]
  {{- if and $isPublic (not $.Values.networkPolicy.clients) }}
  ingress:
    - ports: [{port: http}]
  {{- else if $peers }}
  ingress:
    - ports: [{port: http}]
      from: {{ toJson $peers }}
  {{- end }}
{{- end }}
{{- end }}
