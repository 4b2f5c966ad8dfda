# A three-node cluster. Set the image and create the Secret first: see docs/containers.md.

# Gives each pod a stable DNS name. Nodes must find each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: brusio-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: brusio}
  ports:
    - {name: peer, port: 5100, targetPort: peer}
---
# The address for clients. It leads only to pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: brusio
spec:
  selector: {app.kubernetes.io/name: brusio}
  ports:
    - {name: http, port: 5000, targetPort: http}
    - {name: redis, port: 6379, targetPort: redis}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: brusio
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: brusio}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: brusio
spec:
  serviceName: brusio-peers
  replicas: 3
  # One pod cannot become ready without the others, so all must start together.
  podManagementPolicy: Parallel
  # With parallel pods, a rolling update would delete a pod while another one is down, and the
  # cluster would lose its quorum. Run packaging/kubernetes-rollout after each change instead.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {app.kubernetes.io/name: brusio}
  template:
    metadata:
      labels: {app.kubernetes.io/name: brusio}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10000
        runAsGroup: 10000
        fsGroup: 10000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: brusio}
      containers:
        - name: brusiod
          image: brusio
          imagePullPolicy: IfNotPresent
          command: [brusiod]
          args:
            - --data=/var/lib/brusio/node
            - --token-file=/etc/brusio/token
            - --key-file=/etc/brusio/key
            - --http=:5000
            - --redis=:6379
            - --listen=0.0.0.0:5100
            - --advertise-peer=$(POD_NAME).$(PEERS):5100
            - --advertise-http=$(POD_NAME).$(PEERS):5000
            - --min-in-sync=2
            - --init
            # The service name lists only pods that already have an address. Naming the first three
            # pods keeps one of them from bootstrapping a cluster on its own.
            - --join=brusio-0.$(PEERS):5100,brusio-1.$(PEERS):5100,brusio-2.$(PEERS):5100
            - --join=$(PEERS):5100
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: PEERS
              value: brusio-peers.$(POD_NAMESPACE).svc
          ports:
            - {name: http, containerPort: 5000}
            - {name: peer, containerPort: 5100}
            - {name: redis, containerPort: 6379}
          # A pod serves on until the Service has stopped sending new connections to it.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          # A node replays its WAL before it answers HTTP requests.
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            # A node answers late while it runs a long command.
            timeoutSeconds: 15
          resources:
            requests: {cpu: 500m, memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/brusio}
            - {name: secrets, mountPath: /etc/brusio, readOnly: true}
            - {name: temporary, mountPath: /tmp}
      volumes:
        # `brusio restore -` and `brusio import -` copy their input here.
        - name: temporary
          emptyDir: {}
        - name: secrets
          secret: {secretName: brusio, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
