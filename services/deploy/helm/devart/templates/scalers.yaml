{{- if .Values.agentScalers }}
{{- $url := include "devart.database" . | print "postgresql://" | urlParse }}
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata:
  {{- include "devart.metadata" (list . "scaler") | nindent 2 }}
spec:
  secretTargetRef:
    - {parameter: password, name: {{ include "devart.secret" . }}, key: DEVART_PASSWORD_SCALER}
{{- range $deployment, $scaler := .Values.agentScalers }}
{{- $literals := list }}
{{- range $scaler.capabilities }}
{{- $literals = append $literals (replace "'" "''" . | squote) }}
{{- end }}
{{- $query := printf "select devart.backlog(array[%s]::text[])" (join ", " $literals) }}
{{- with $scaler.project }}
{{- $query = printf "%s from set_config('devart.project', '%s', true)" $query . }}
{{- end }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  {{- include "devart.metadata" (list $ $deployment) | nindent 2 }}
spec:
  scaleTargetRef:
    name: {{ quote $deployment }}
  minReplicaCount: {{ dig "minReplicas" 1 $scaler }}
  maxReplicaCount: {{ dig "maxReplicas" 10 $scaler }}
  triggers:
    - type: postgresql
      authenticationRef:
        name: {{ include "devart.name" $ }}-scaler
      metadata:
        host: {{ quote $url.hostname }}
        port: {{ regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default "5432" | quote }}
        dbName: {{ trimPrefix "/" $url.path | quote }}
        sslmode: {{ regexFind "sslmode=[a-z-]+" $url.query | trimPrefix "sslmode=" | default "prefer" }}
        userName: devart_scaler
        query: {{ quote $query }}
        targetQueryValue: {{ dig "tasksPerReplica" 5 $scaler | quote }}
{{- end }}
{{- end }}
