{{- $database := include "devart.database" . }}
{{- $superuser := printf "%s-db-superuser" (include "devart.name" .) }}
{{- if .Values.database.url }}
{{- $superuser = required "set database.existingSecret to a Secret with a superuser's username and password" .Values.database.existingSecret }}
{{- end }}
{{- /*
Not a hook: before the installation the database may not exist, and after it `--wait` would never
end, because the services need the schema. A Job is immutable, so each change gets a new name.
*/}}
{{- $change := list .Release.Revision .Chart.Version .Values | toJson | sha256sum | trunc 8 }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "devart.name" . }}-migration-{{ $change }}
  labels:
    {{- include "devart.selector" (list . "migration") | nindent 4 }}
spec:
  # About half an hour of retries while the database starts.
  backoffLimit: 12
  template:
    metadata:
      labels:
        {{- include "devart.selector" (list . "migration") | nindent 8 }}
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.defaults.nodeSelector }}
      tolerations: {{ toJson .Values.defaults.tolerations }}
      securityContext:
        {{- include "devart.podSecurity" . | nindent 8 }}
      containers:
        - name: init
          image: {{ include "devart.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [devart, init, --no-env-files]
          env:
            - name: PGUSER
              valueFrom:
                secretKeyRef: {name: {{ quote $superuser }}, key: username}
            # Outside the URL, so that any character can be in it.
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef: {name: {{ quote $superuser }}, key: password}
            - name: DATABASE_URL
              value: {{ printf "postgresql://$(PGUSER)@%s" $database | quote }}
            - name: ADMIN_EMAIL
              value: {{ .Values.admin.email | quote }}
            {{- range append (include "devart.passwordKeys" . | fromYamlArray) "ADMIN_PASSWORD" }}
            - name: {{ . }}
              valueFrom:
                secretKeyRef: {name: {{ include "devart.secret" $ }}, key: {{ . }}}
            {{- end }}
          resources: {{ toJson .Values.defaults.resources }}
          securityContext:
            {{- include "devart.containerSecurity" . | nindent 12 }}
