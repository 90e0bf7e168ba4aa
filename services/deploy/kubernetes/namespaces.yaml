# Where sandboxes are, and nothing else.
apiVersion: v1
kind: Namespace
metadata:
  name: devart-sandboxes
  labels:
    # The cluster refuses each pod that asks for a right.
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/enforce-version: latest
    pod-security.kubernetes.io/warn: restricted
    pod-security.kubernetes.io/warn-version: latest
