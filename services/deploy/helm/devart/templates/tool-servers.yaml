{{- if and .Values.mcpServers .Values.services.gateway.enabled }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "devart.metadata" (list . "tool-servers") | nindent 2 }}
data:
  mcp.json: {{ dict "mcpServers" .Values.mcpServers | toJson | b64enc | quote }}
{{- end }}
