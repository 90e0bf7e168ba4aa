# All that stands in a cluster before devart makes sandboxes there. By hand:
# kubectl apply -k services/deploy/kubernetes
# devart-kubernetes makes none of it itself, and no sandbox where some of it is missing.
# The namespace devart must exist. It is not listed, because `kubectl delete -k` would then delete
# the release and the database in it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespaces.yaml
  - limits.yaml
  - network.yaml
  - rights.yaml
