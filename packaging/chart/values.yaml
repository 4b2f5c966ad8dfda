# The image that you have built from packaging/Containerfile.
image: brusio
imagePullSecrets: []
replicas: 3
# An existing Secret with the entries `token` and `key`. The default is the name of the release.
secretName: ""
# Use "[::]" in an IPv6-only cluster.
listenHost: 0.0.0.0
# Further options of brusiod, such as --io-threads=2.
extraArgs: []
resources:
  requests: {cpu: 500m, memory: 1Gi}
  # A node derives the sizes of its caches and buffers from this limit.
  limits: {memory: 1Gi}
# The resources of the rollout hook and of the backup job. A ResourceQuota refuses a pod without them.
jobResources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 1Gi}
nodeSelector: {}
tolerations: []
onePodPerMachine: true

# Kubernetes does not permit changing these after the installation.
storage:
  size: 10Gi
  className: ""

zones:
  # By default, pods are spread across zones only where that is possible.
  required: false
  # A pod label whose value becomes the node's --zone, such as topology.kubernetes.io/zone if your cluster sets it.
  podLabel: ""

tls:
  # An existing Secret of the type kubernetes.io/tls, which enables TLS for HTTP and Redis. The certificate must be valid
  # for RELEASE.NAMESPACE.svc and *.RELEASE-peers.NAMESPACE.svc.
  secretName: ""
  # The entry of that Secret that has the certificate authority.
  caKey: ca.crt

# A hook that replaces the outdated pods one by one after each change.
rollout:
  enabled: true
  # How long one pod may need to start and catch up.
  timeoutSeconds: 900

backup:
  # An existing PersistentVolumeClaim for the backups, which enables the CronJob.
  claimName: ""
  # Or an initialized restic repository, such as s3:https://s3.example.com/bucket/brusio.
  repository: ""
  # An existing Secret with restic's environment: RESTIC_PASSWORD, and credentials such as AWS_ACCESS_KEY_ID.
  secretName: ""
  schedule: "0 3 * * *"
  # A backup or rehearsal that takes longer is stopped, because no other starts while it runs.
  deadlineSeconds: 82800
  # The number of newest backups to keep.
  keep: 7
  # A repository also keeps the last backup of this many hours, days, weeks and months.
  keepHourly: 0
  keepDaily: 0
  keepWeekly: 0
  keepMonthly: 0
  # A schedule such as "0 5 * * 0" enables a CronJob that restores the newest backup into a temporary node.
  rehearsalSchedule: ""

# A PodMonitor and a PrometheusRule, which need the Prometheus Operator.
monitoring:
  # An existing Secret, which enables both. Its entry `token` should read no key, like one from
  # `brusio tokens create prometheus --prefix no-keys:`.
  secretName: ""
  # The labels by which your Prometheus selects them.
  labels: {}
