{{- range $name, $own := .Values.services }}
{{- if $own.enabled }}
{{- $service := mergeOverwrite (deepCopy $.Values.defaults) $own }}
{{- $id := list $ $name }}
{{- $isPostgrest := eq $name "postgrest" }}
{{- $port := include "devart.port" $name }}
{{- $probePort := ternary "3001" $port $isPostgrest }}
{{- $hasTools := and (eq $name "gateway") $.Values.mcpServers }}
{{- $gitSecret := and (eq $name "git") $.Values.gitSecret }}
{{- if $hasTools }}
{{- /* The gateway reads the file when it starts, so a change must replace its pods. */}}
{{- $_ := set $service.podAnnotations "checksum/tool-servers" (toJson $.Values.mcpServers | sha256sum) }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "devart.metadata" $id | nindent 2 }}
spec:
  replicas: {{ $service.replicas }}
  # New pods wait for the migration. With the default of ten minutes, Helm fails before its timeout.
  progressDeadlineSeconds: 3600
  selector:
    matchLabels:
      {{- include "devart.selector" $id | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "devart.selector" $id | nindent 8 }}
      annotations: {{ toJson $service.podAnnotations }}
    spec:
      {{- with $service.serviceAccountName }}
      serviceAccountName: {{ . }}
      {{- end }}
      automountServiceAccountToken: {{ eq $name "kubernetes" }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      imagePullSecrets: {{ toJson $.Values.imagePullSecrets }}
      nodeSelector: {{ toJson $service.nodeSelector }}
      tolerations: {{ toJson $service.tolerations }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "devart.selector" $id | nindent 14 }}
      securityContext:
        {{- include "devart.podSecurity" $ | nindent 8 }}
      containers:
        - name: {{ $name }}
          image: {{ $service.image | default (include "devart.image" $) | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          {{- if not $isPostgrest }}
          command: [devart-{{ $name }}]
          {{- end }}
          env:
            {{- include "devart.environment" (list $ $name $service.env) | trim | nindent 12 }}
          {{- with $service.existingSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: http, containerPort: {{ $port }}}
          startupProbe:
            httpGet: {path: {{ ternary "/live" "/healthz" $isPostgrest }}, port: {{ $probePort }}}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: {{ ternary "/live" "/healthz" $isPostgrest }}, port: {{ $probePort }}}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: {{ ternary "/ready" "/readyz" $isPostgrest }}, port: {{ $probePort }}}
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # Keeps serving until the Service has stopped sending requests.
            preStop:
              sleep: {seconds: 5}
          resources: {{ toJson $service.resources }}
          securityContext:
            {{- include "devart.containerSecurity" $ | nindent 12 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if ($.Values.caBundle).configMap }}
            - {name: ca, mountPath: /etc/devart-ca, readOnly: true}
            {{- end }}
            {{- if $hasTools }}
            - {name: tool-servers, mountPath: /etc/devart, readOnly: true}
            {{- end }}
            {{- if $gitSecret }}
            - {name: git, mountPath: /etc/devart/git, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- with $gitSecret }}
        - name: git
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with ($.Values.caBundle).configMap }}
        - name: ca
          configMap:
            name: {{ quote . }}
            items: [{key: {{ $.Values.caBundle.key | default "ca.crt" | quote }}, path: ca.crt}]
        {{- end }}
        {{- if $hasTools }}
        - name: tool-servers
          secret: {secretName: {{ include "devart.name" $ }}-tool-servers}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "devart.metadata" $id | nindent 2 }}
spec:
  selector:
    {{- include "devart.selector" $id | nindent 4 }}
  ports:
    - {name: http, port: {{ $port }}, targetPort: http}
  {{- if eq $name "github" }}
  # One failed request to GitHub makes the bridge not ready, but its git proxy still works.
  publishNotReadyAddresses: true
  {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "devart.metadata" $id | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "devart.selector" $id | nindent 6 }}
{{- end }}
{{- end }}
