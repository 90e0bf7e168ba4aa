{{- $ingress := .Values.ingress }}
{{- if $ingress.enabled }}
{{- $hosts := dict "api" (required "set ingress.host" $ingress.host) }}
{{- if and $ingress.gatewayHost .Values.services.gateway.enabled }}
{{- $_ := set $hosts "gateway" $ingress.gatewayHost }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "devart.metadata" (list . "ingress") | nindent 2 }}
  annotations: {{ toJson $ingress.annotations }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tlsSecret }}
  tls:
    - secretName: {{ quote . }}
      hosts: {{ values $hosts | sortAlpha | toJson }}
  {{- end }}
  rules:
    {{- range $name, $host := $hosts }}
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "devart.name" $ }}-{{ $name }}
                port: {name: http}
    {{- end }}
{{- end }}
