{{- if .Values.monitoring.secretName }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector:
    matchLabels: {{ include "brusio.labels" . }}
  podMetricsEndpoints:
    - port: http
      scheme: {{ include "brusio.scheme" . }}
      authorization:
        credentials: {name: {{ .Values.monitoring.secretName }}, key: token}
      {{- if .Values.tls.secretName }}
      tlsConfig:
        serverName: {{ include "brusio.host" . }}
        ca:
          secret: {name: {{ .Values.tls.secretName }}, key: {{ .Values.tls.caKey }}}
      {{- end }}
      relabelings:
        # The alerts expect a job name that starts with "brusio".
        - {targetLabel: job, replacement: brusio/{{ .Release.Namespace }}/{{ .Release.Name }}}
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  {{- .Files.Get "files/prometheus-rules.yaml" | nindent 2 }}
{{- end }}
