# A campaign of 200,000 seeds on 32 pods. Their number stands in completions and in --shard; parallelism may be
# less. The image is yours (Dockerfile), and the same one in kubernetes-merge.yaml.
apiVersion: batch/v1
kind: Job
metadata:
  name: quern-campaign
spec:
  completionMode: Indexed
  completions: 32
  parallelism: 32
  backoffLimitPerIndex: 0
  podFailurePolicy:
    rules:
      - action: Ignore   # evicted or preempted: the same shard once more
        onPodConditions:
          - {type: DisruptionTarget, status: "True"}
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: quern-sim
          image: quern-sim:0.3.0
          command: ["/bin/sh", "-c"]
          args:
            - >-
              exec quern-sim run --seeds 1..200000 --shard "$JOB_COMPLETION_INDEX/32" --jobs 2
              --out "/results/part-$JOB_COMPLETION_INDEX.jsonl"
          resources:
            requests: {cpu: "2", memory: 1Gi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: quern-campaign-results}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: quern-campaign-results
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 2Gi}
