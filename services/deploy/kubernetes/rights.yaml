# What devart-kubernetes may do. A test compares it with what it does (tests/kubernetes/rights.rs).
apiVersion: v1
kind: ServiceAccount
metadata:
  name: devart-kubernetes
  namespace: devart
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: devart-kubernetes
  namespace: devart-sandboxes
rules:
  # Sandboxes. Who applies an object patches it, and makes it if it is not there.
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [create, delete, list, patch, watch]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [create, delete, list, patch, watch]
  # Where the cluster has agent-sandbox, that makes the pods. Without these rights devart makes them.
  - apiGroups: [agents.x-k8s.io]
    resources: [sandboxes]
    verbs: [create, delete, list, patch, watch]
  # Commands and logs in them. Clusters from 1.35 on ask for create, those before for get.
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [create, get]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # Why a node cannot create a pod.
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # Whether what guards them is there.
  - apiGroups: [""]
    resources: [namespaces]
    resourceNames: [devart-sandboxes]
    verbs: [get]
  - apiGroups: [""]
    resources: [limitranges, resourcequotas]
    verbs: [list]
  # Its notes: whose sandboxes these are, and whether the cluster enforces network policies.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [devart]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: devart-kubernetes
  namespace: devart-sandboxes
subjects:
  - kind: ServiceAccount
    name: devart-kubernetes
    namespace: devart
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: devart-kubernetes
---
# What the cluster can do: whether nodes can give pods users of their own, and the default class of
# volumes. And what belongs to the cluster itself, where no name that a sandbox may reach can lead:
# its nodes, services and API. Without it sandboxes reach neither names nor the whole internet.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: devart-kubernetes
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
  - apiGroups: [networking.k8s.io]
    resources: [servicecidrs]
    verbs: [list]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [kubernetes]
    verbs: [get]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: devart-kubernetes
subjects:
  - kind: ServiceAccount
    name: devart-kubernetes
    namespace: devart
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: devart-kubernetes
---
# Sandboxes may reach a service of the cluster (api.devart.svc:8080) if devart may look up its pods.
# Bind this in each namespace whose services they may reach; here it is devart's own.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: devart-sandbox-targets
rules:
  - apiGroups: [""]
    resources: [services]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: devart-sandbox-targets
  namespace: devart
subjects:
  - kind: ServiceAccount
    name: devart-kubernetes
    namespace: devart
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: devart-sandbox-targets
