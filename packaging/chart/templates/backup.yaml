{{- if .Values.backup.claimName }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          automountServiceAccountToken: false
          restartPolicy: Never
          {{- include "brusio.pod" . | nindent 10 }}
          containers:
            - name: backup
              {{- include "brusio.container" . | nindent 14 }}
              command: [/usr/libexec/brusio/scheduled-backup, /backups, {{ int .Values.backup.keep | quote }}]
              env:
                {{- include "brusio.clientEnvironment" . | nindent 16 }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                {{- if .Values.tls.secretName }}
                - {name: tls, mountPath: /etc/tls, readOnly: true}
                {{- end }}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: {{ .Values.backup.claimName }}}
            {{- if .Values.tls.secretName }}
            - name: tls
              secret:
                secretName: {{ .Values.tls.secretName }}
                items: [{key: {{ .Values.tls.caKey }}, path: {{ .Values.tls.caKey }}}]
            {{- end }}
{{- end }}
