apiVersion: apps/v1
kind: StatefulSet
metadata: {name: raft}
spec:
  serviceName: raft
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: raft}}
  template:
    metadata: {labels: {app: raft}}
    spec:
      terminationGracePeriodSeconds: 60
      containers:
        - name: server
          image: server-with-drd
          volumeMounts: [{name: runs, mountPath: /runs}]
  volumeClaimTemplates:
    - metadata: {name: runs}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
