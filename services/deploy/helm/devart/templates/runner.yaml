{{- if (.Values.runner).enabled }}
{{- $runner := .Values.runner }}
{{- $id := list . "runner" }}
{{- if not $runner.args }}
  {{- fail "set runner.args to the arguments of `devart agent run`" }}
{{- end }}
{{- $env := dict "HOME" "/home/devart" "DEVART_API_URL" (include "devart.serviceUrl" (list . "api")) }}
{{- if .Values.services.gateway.enabled }}
  {{- $_ := set $env "DEVART_GATEWAY_URL" (include "devart.serviceUrl" (list . "gateway")) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "devart.metadata" $id | nindent 2 }}
  namespace: {{ $runner.namespace | default .Release.Namespace | quote }}
spec:
  replicas: {{ $runner.replicas }}
  # The runner has no port to probe. It exits if its sandbox or its key does not work.
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "devart.selector" $id | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "devart.selector" $id | nindent 8 }}
      annotations: {{ toJson $runner.podAnnotations }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ $runner.terminationGracePeriodSeconds }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson $runner.nodeSelector }}
      tolerations: {{ toJson $runner.tolerations }}
      {{- if $runner.userNamespace }}
      hostUsers: false
      {{- end }}
      securityContext:
        seccompProfile: {{ toJson $runner.seccompProfile }}
        appArmorProfile: {{ toJson $runner.appArmorProfile }}
      containers:
        - name: runner
          image: {{ required "set runner.image to an image built on runner.Containerfile" $runner.image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if $runner.userNamespace }}
          securityContext:
            {{- include "devart.containerSecurity" . | nindent 12 }}
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            procMount: Unmasked
          {{- else }}
          # bubblewrap needs an unmasked /proc, which Kubernetes offers only in a user namespace.
          # So root mounts one, and becomes user 10001 without capabilities before the runner starts.
          securityContext:
            runAsUser: 0
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [SYS_ADMIN, SETUID, SETGID]}
          command: [
            /usr/bin/unshare, --mount-proc,
            /usr/bin/setpriv, --reuid=10001, --regid=10001, --clear-groups, --inh-caps=-all, --no-new-privs,
            tini, --, devart, agent, run, --allow-untrusted=sandboxed]
          {{- end }}
          args: {{ toJson $runner.args }}
          env:
            {{- range $variable, $value := mergeOverwrite $env $runner.env }}
            - {name: {{ quote $variable }}, value: {{ quote $value }}}
            {{- end }}
          envFrom:
            - secretRef: {name: {{ required "set runner.existingSecret to a Secret with DEVART_API_KEY" $runner.existingSecret | quote }}}
          resources: {{ toJson $runner.resources }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: tasks, mountPath: /var/tmp}
            - {name: cache, mountPath: /home/devart/.cache}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: tasks, emptyDir: {}}
        - {name: cache, emptyDir: {}}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "devart.metadata" $id | nindent 2 }}
  namespace: {{ $runner.namespace | default .Release.Namespace | quote }}
spec:
  podSelector:
    matchLabels:
      {{- include "devart.selector" $id | nindent 6 }}
  policyTypes: [Ingress]
{{- end }}
{{- end }}
