# The last step: one pod puts the parts together. Its exit status is that of the campaign.
apiVersion: batch/v1
kind: Job
metadata:
  name: quern-campaign-merge
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: quern-sim
          image: quern-sim:0.3.0
          command: ["/bin/sh", "-c", "exec quern-sim merge /results/part-*.jsonl"]
          resources:   # 200,000 seeds take 1 GiB
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: results, mountPath: /results, readOnly: true}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: quern-campaign-results}
