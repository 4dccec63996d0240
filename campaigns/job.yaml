# Not run on a cluster; checked against the schema of Kubernetes 1.33. See docs/random-testing.md#campaigns.
# Put your image's name below, create the volume claim kraftsim-shards, apply the job, and merge the volume's files.
apiVersion: batch/v1
kind: Job
metadata:
  name: kraftsim
spec:
  completionMode: Indexed
  completions: 8 # equal to SHARDS below
  parallelism: 8
  backoffLimitPerIndex: 5
  podFailurePolicy:
    rules:
      - action: Ignore # an evicted shard continues
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
      - action: FailIndex # the shard is finished, and a seed has failed
        onExitCodes: {containerName: explore, operator: In, values: [1]}
      - action: FailJob # bad options
        onExitCodes: {containerName: explore, operator: In, values: [2]}
  template:
    spec:
      restartPolicy: Never
      securityContext: {runAsNonRoot: true, fsGroup: 65534}
      containers:
        - name: explore
          image: kraftsim # built from campaigns/Containerfile
          imagePullPolicy: IfNotPresent
          env:
            - {name: SHARDS, value: "8"}
          command:
            - sh
            - -c
            # Kubernetes counts from 0, and turns $$ into $.
            - >-
              shard=$$((JOB_COMPLETION_INDEX + 1));
              exec kraftsim explore --kafka 4.4.0 --new-only --seeds 1..100001
              --jobs 2 --shard "$shard/$SHARDS" --out "/shards/shard-$shard.json"
          resources:
            requests: {cpu: "2", memory: 1Gi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: shards, mountPath: /shards}
      volumes:
        - name: shards
          persistentVolumeClaim:
            claimName: kraftsim-shards # must allow ReadWriteMany
