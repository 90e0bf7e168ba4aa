# A token that does not expire, for a devart-kubernetes that runs outside the cluster. Managed
# clusters shorten the tokens of `kubectl create token` to a day or two. Delete the Secret to revoke it.
#
#   kubectl apply -f services/deploy/kubernetes/token.yaml
#   kubectl -n devart get secret devart-kubernetes-token -o jsonpath='{.data.token}' | base64 -d
#
# It is not part of kustomization.yaml: a bridge inside the cluster gets rotating tokens.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: devart-kubernetes-token
  namespace: devart
  annotations:
    kubernetes.io/service-account.name: devart-kubernetes
