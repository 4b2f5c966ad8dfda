{{- if lt (int .Values.replicas) 3 }}
{{- fail "replicas must be at least 3" }}
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "brusio.labels" . }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  # One pod cannot become ready without the others, so all must start together.
  podManagementPolicy: Parallel
  # With parallel pods, a rolling update would delete a pod while another one is down, and the
  # cluster would lose its quorum. packaging/kubernetes-rollout replaces the pods instead.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {{ include "brusio.labels" . }}
  template:
    metadata:
      labels: {{ include "brusio.labels" . }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      {{- include "brusio.pod" . | nindent 6 }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zones.required | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{ include "brusio.labels" . }}
      {{- if .Values.onePodPerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ include "brusio.labels" . }}
      {{- end }}
      containers:
        - name: brusiod
          {{- include "brusio.container" . | nindent 10 }}
          command: [brusiod]
          args:
            - --data=/var/lib/brusio/node
            - --token-file=/etc/brusio/token
            - --key-file=/etc/brusio/key
            - --http={{ .Values.listenHost | trimPrefix "[::]" }}:5000
            - --redis={{ .Values.listenHost | trimPrefix "[::]" }}:6379
            - --sentinel={{ .Values.listenHost | trimPrefix "[::]" }}:26379
            - --listen={{ .Values.listenHost }}:5100
            - --advertise-peer=$(POD_NAME).$(PEERS):5100
            - --advertise-http=$(POD_NAME).$(PEERS):5000
            - --init
            # The service name lists only pods that already have an address. Naming the first three
            # pods keeps one of them from bootstrapping a cluster on its own.
            - --join={{ .Release.Name }}-0.$(PEERS):5100,{{ .Release.Name }}-1.$(PEERS):5100,{{ .Release.Name }}-2.$(PEERS):5100
            - --join=$(PEERS):5100
            {{- if .Values.tls.secretName }}
            - --https-certificate=/etc/tls/tls.crt
            - --https-key=/etc/tls/tls.key
            - --redis-tls
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: PEERS
              value: {{ .Release.Name }}-peers.$(POD_NAMESPACE).svc
            {{- with .Values.zones.podLabel }}
            - name: BRUSIOD_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ . }}']"}}
            {{- end }}
            {{- if .Values.tls.secretName }}
            {{- include "brusio.clientEnvironment" . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: 5000}
            - {name: peer, containerPort: 5100}
            - {name: redis, containerPort: 6379}
            - {name: sentinel, containerPort: 26379}
          # A pod serves on until the Service has stopped sending new connections to it.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          # A node replays its WAL before it answers HTTP requests, and a start that is killed has to begin again.
          startupProbe:
            httpGet: {path: /livez, port: http, scheme: {{ include "brusio.scheme" . | upper }}}
            periodSeconds: 2
            failureThreshold: 43200
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: {{ include "brusio.scheme" . | upper }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: {{ include "brusio.scheme" . | upper }}}
            periodSeconds: 2
            # A node answers late while it runs a long command.
            timeoutSeconds: 15
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/brusio}
            - {name: secrets, mountPath: /etc/brusio, readOnly: true}
            - {name: temporary, mountPath: /tmp}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /etc/tls, readOnly: true}
            {{- end }}
      volumes:
        # `brusio restore -` and `brusio import -` copy their input here.
        - name: temporary
          emptyDir: {}
        - name: secrets
          secret: {secretName: {{ .Values.secretName | default .Release.Name }}, defaultMode: 0440}
        {{- if .Values.tls.secretName }}
        - name: tls
          secret: {secretName: {{ .Values.tls.secretName }}, defaultMode: 0440}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: {{ .Values.storage.size }}}
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
