{{- if not .Values.existingSecret }}
{{- $stored := (lookup "v1" "Secret" .Release.Namespace (include "devart.secret" .)).data | default dict }}
{{- $keys := list "ADMIN_PASSWORD" "SUPABASE_JWT_SECRET" "GITHUB_WEBHOOK_SECRET" "API_BROKER_SECRET" "API_SANDBOX_SECRET" }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "devart.metadata" (list . "secrets") | nindent 2 }}
  annotations:
    # The database outlives the release, and so must its passwords.
    helm.sh/resource-policy: keep
data:
  {{- range concat $keys (include "devart.passwordKeys" . | fromYamlArray) }}
  {{ . }}: {{ get $stored . | default (randAlphaNum 48 | b64enc) | quote }}
  {{- end }}
{{- end }}
