{{- $name := include "belfry.name" . -}}
{{- $peers := list }}
{{- range $i := until (int .Values.replicas) }}
{{- $peers = append $peers (printf "%s-%d.%s-peers:8700" $name $i $name) }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "belfry.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-peers
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # a node alone is not ready, so the next one must not wait for it
  selector:
    matchLabels: {{- include "belfry.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "belfry.selector" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "belfry.config" . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints }}
        - {{- toYaml . | nindent 10 }}
          labelSelector:
            matchLabels: {{- include "belfry.selector" $ | nindent 14 }}
        {{- end }}
      {{- with .Values.restoreFrom }}
      {{- if ne (int $.Values.replicas) 1 }}{{ fail "restoreFrom needs replicas=1: restore one node, then raise replicas and empty restoreFrom in one upgrade" }}{{ end }}
      initContainers:
        - name: restore
          {{- include "belfry.container" $ | nindent 10 }}
          args:
            - backup
            - restore
            {{- if $.Values.restoreDrill }}
            - --drill
            {{- end }}
            - {{ printf "--file=%s" . | quote }}
            - --node-id=$(BELFRY_NODE_ID)
            - --data-dir=/var/lib/belfry/node
            - --peer-addr=$(BELFRY_NODE_ID).{{ $name }}-peers:8700
            - --master-key-file=/etc/belfry/keys/master.keys
      {{- end }}
      containers:
        - name: belfry
          {{- include "belfry.container" . | nindent 10 }}
          args:
            - serve
            - --config=/etc/belfry/config/belfry.yaml
            - --data-dir=/var/lib/belfry/node
            - --api-addr=0.0.0.0:8600
            - --api-advertise=$(BELFRY_NODE_ID).{{ $name }}-peers:8600
            # The probes and the service speak plain HTTP; an ingress or a service mesh adds TLS.
            - --api-tls=off
            - --peer-addr=0.0.0.0:8700
            - --peer-advertise=$(BELFRY_NODE_ID).{{ $name }}-peers:8700
            - --bootstrap
            - --join={{ join "," $peers }}
            # /tmp lasts as long as the pod: a removed node stays out until the set is scaled up again.
            - --rejoin-unless=/tmp/member
            - --master-key-file=/etc/belfry/keys/master.keys
            - --admin-key-file=/etc/belfry/keys/admin.key
            - --peer-tls-cert=/etc/belfry/peers/tls.crt
            - --peer-tls-key=/etc/belfry/peers/tls.key
            - --peer-tls-ca=/etc/belfry/peers/ca.crt
            - --drain-timeout={{ max 5 (sub (int .Values.terminationGracePeriodSeconds) 10) }}s
          ports:
            - {name: api, containerPort: 8600}
            - {name: peers, containerPort: 8700}
          # /livez needs no quorum. With /readyz, Kubernetes would restart all nodes
          # whenever a majority is away, and keep them from coming back.
          startupProbe: {httpGet: {path: /livez, port: api}, periodSeconds: 2, failureThreshold: 300}
          livenessProbe: {httpGet: {path: /livez, port: api}, periodSeconds: 10, timeoutSeconds: 3, failureThreshold: 6}
          readinessProbe: {httpGet: {path: "/readyz?balancer", port: api}, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 2}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: keys, secret: {secretName: {{ include "belfry.secret" . }}, defaultMode: 0440}}
        - {name: peers, secret: {secretName: {{ include "belfry.peerSecret" . }}, defaultMode: 0440}}
        - {name: tmp, emptyDir: {}}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ include "belfry.claimSize" . }}}}
