# A cluster that nobody reaches.
apiVersion: v1
kind: Config
clusters:
  - name: away
    cluster: { server: "http://127.0.0.1:1" }
users:
  - name: nobody
    user: {}
contexts:
  - name: away
    context: { cluster: away, user: nobody }
current-context: away
