# Three nodes, each with a store and a PD member: kubectl apply -f deploy/kubernetes.yaml
# Set `image` to your build of deploy/Dockerfile. See docs/guides/deploy.md.
apiVersion: v1
kind: Service
metadata:
  name: stratakv
  labels:
    app.kubernetes.io/name: stratakv
spec:
  clusterIP: None
  # A pod becomes ready only after it has reached the others by name, so the names must resolve before that.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: stratakv
  ports:
    - { name: pd, port: 2379 }
    - { name: store, port: 20160 }
    - { name: status, port: 20180 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: stratakv
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: stratakv
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: stratakv
  labels:
    app.kubernetes.io/name: stratakv
spec:
  serviceName: stratakv
  # These are the three members of --join. Do not scale this set: add stores with a second one.
  replicas: 3
  # With OrderedReady, the first pod would wait for a quorum while the others wait for the first pod.
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: stratakv
  template:
    metadata:
      labels:
        app.kubernetes.io/name: stratakv
    spec:
      # This covers the drain (2 minutes) and the shutdown after it.
      terminationGracePeriodSeconds: 240
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: stratakv
      containers:
        - name: stratakv
          image: stratakv:local
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: DOMAIN
              value: stratakv.$(POD_NAMESPACE).svc
          args:
            - server
            # The root of a volume is not empty: it has lost+found.
            - --data-dir=/data/stratakv
            - --join=stratakv-0.$(DOMAIN):2379,stratakv-1.$(DOMAIN):2379,stratakv-2.$(DOMAIN):2379
            # The node listens on all interfaces and advertises this name for all three ports. It need not resolve yet.
            - --advertise-pd-addr=$(POD_NAME).$(DOMAIN):2379
          ports:
            - { name: pd, containerPort: 2379 }
            - { name: store, containerPort: 20160 }
            - { name: status, containerPort: 20180 }
          # The status port opens once PD has a quorum and the store has recovered its data. Allow an hour for that.
          startupProbe:
            httpGet: { path: /status, port: status }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          # /status depends only on this process, so an outage of the others does not restart it.
          livenessProbe:
            httpGet: { path: /status, port: status }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # /ready waits until the cluster can do without another pod. Only this keeps a rolling update from going on.
          readinessProbe:
            httpGet: { path: /ready, port: status }
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            # Waits until the store has no leaders and every region has a quorum without it. If that fails or times
            # out, the drain is canceled and the pod stops anyway. Kubernetes does not expand $(NAME) here.
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - stratakv drain "$POD_NAME.$DOMAIN:20160" --pd=127.0.0.1:2379 --wait --timeout=2m
          # The node sizes its caches by the memory limit. There is no CPU limit, because throttling delays Raft.
          resources:
            requests: { cpu: "1", memory: 4Gi }
            limits: { memory: 4Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /data }
            # For `stratakv doctor --data-dir` and `stratakv recover`.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 100Gi
