{{- /* Secrets of the first installation. They are immutable, so that tools which
render without looking at the cluster cannot replace the keys of stored data. */ -}}
{{- $name := include "belfry.name" . }}
{{- if and (not .Values.existingSecret) (not (lookup "v1" "Secret" .Release.Namespace (include "belfry.secret" .))) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "belfry.secret" . }}
  labels: {{- include "belfry.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
immutable: true
stringData:
  admin.key: {{ randAlphaNum 32 }}
  master.keys: |
    belfry-master-keys 1
    1 {{ randBytes 32 }}
{{- end }}
{{- if and (not .Values.peerTls.existingSecret) (not (lookup "v1" "Secret" .Release.Namespace (include "belfry.peerSecret" .))) }}
{{- $ca := genCA (printf "%s peers" $name) 3650 }}
{{- $cert := genSignedCert (printf "%s-peers" $name) nil (list (printf "*.%s-peers" $name)) 3650 $ca }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "belfry.peerSecret" . }}
  labels: {{- include "belfry.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
immutable: true
type: kubernetes.io/tls
data:
  ca.crt: {{ $ca.Cert | b64enc }}
  tls.crt: {{ $cert.Cert | b64enc }}
  tls.key: {{ $cert.Key | b64enc }}
{{- end }}
