{{- $ingress := .Values.ingress }}
{{- if $ingress.enabled }}
{{- $hosts := dict "api" (required "set ingress.host" $ingress.host) }}
{{- if and $ingress.gatewayHost .Values.services.gateway.enabled }}
{{- $_ := set $hosts "gateway" $ingress.gatewayHost }}
{{- end }}
# An Ingress cannot deny a path, so /metrics leads to this Service, which selects no pods.
apiVersion: v1
kind: Service
metadata:
  {{- include "devart.metadata" (list . "blocked") | nindent 2 }}
spec:
  selector:
    {{- include "devart.selector" (list . "blocked") | nindent 4 }}
  ports:
    - {name: http, port: 80}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "devart.metadata" (list . "ingress") | nindent 2 }}
  annotations: {{ toJson $ingress.annotations }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if ne (toString $ingress.tls) "false" }}
  tls:
    - secretName: {{ required "set ingress.tlsSecret, or ingress.tls=false for an Ingress without TLS" $ingress.tlsSecret | quote }}
      hosts: {{ values $hosts | sortAlpha | toJson }}
  {{- end }}
  rules:
    {{- range $name, $host := $hosts }}
    - host: {{ quote $host }}
      http:
        paths:
          - path: /metrics
            pathType: Prefix
            backend:
              service:
                name: {{ include "devart.name" $ }}-blocked
                port: {name: http}
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "devart.name" $ }}-{{ $name }}
                port: {name: http}
    {{- end }}
{{- end }}
