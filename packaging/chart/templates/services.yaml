# Gives each pod a stable DNS name. Nodes must find each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "brusio.labels" . }}
  ports:
    - {name: peer, port: 5100, targetPort: peer}
---
# The address for clients. It leads only to pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  selector: {{ include "brusio.labels" . }}
  ports:
    - {name: http, port: 5000, targetPort: http}
    - {name: redis, port: 6379, targetPort: redis}
    - {name: sentinel, port: 26379, targetPort: sentinel}
