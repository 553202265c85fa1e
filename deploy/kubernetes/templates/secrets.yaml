{{- /* The chart makes its secrets once and never writes them again, for they change
when keys are rotated, and no upgrade or rollback may put earlier ones back. */ -}}
{{- $name := include "belfry.name" . }}
{{- /* A list is not empty even without items, unless there is no cluster to ask. */ -}}
{{- $connected := lookup "v1" "Service" .Release.Namespace "" }}
{{- range $part, $existing := dict "keys" .Values.existingSecret "peer-tls" .Values.peerTls.existingSecret }}
{{- $own := include "belfry.ownSecret" (list $ $part) }}
{{- $first := lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s" $name $part) }}
{{- if not (or $existing (lookup "v1" "Secret" $.Release.Namespace $own)) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $own }}
  labels: {{- include "belfry.labels" $ | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    {{- /* A hook is no part of any revision. Tools that do not ask the cluster would run it at every sync. */}}
    {{- if $connected }}
    helm.sh/hook: pre-install,pre-upgrade
    {{- end }}
{{- /* Kubernetes lets data change, but not the type: it refuses the new keys of a second rendering. */}}
type: belfry/{{ $part }}-{{ randAlphaNum 12 | lower }}
{{- if $first }}
data: {{- toYaml $first.data | nindent 2 }}
{{- else if eq $part "keys" }}
{{- if lookup "apps/v1" "StatefulSet" $.Release.Namespace $name }}
{{- fail (printf "the secret %s is missing, and a new master key would not open what the nodes have stored: create it from your copy, or name yours in existingSecret" $own) }}
{{- end }}
stringData:
  admin.key: {{ randAlphaNum 32 | quote }}
  master.keys: |
    belfry-master-keys 1
    1 {{ randBytes 32 }}
{{- else }}
{{- /* With RSA, the handshakes of a start take many times as much of a pod's processor. */}}
{{- $ca := genCAWithKey (printf "%s peers" $name) 3650 (genPrivateKey "ecdsa") }}
{{- $cert := genSignedCertWithKey (printf "%s-peers" $name) nil (list (printf "*.%s-peers" $name)) 3650 $ca (genPrivateKey "ecdsa") }}
data:
  ca.crt: {{ $ca.Cert | b64enc }}
  tls.crt: {{ $cert.Cert | b64enc }}
  tls.key: {{ $cert.Key | b64enc }}
{{- end }}
{{- end }}
{{- /* The immutable secrets of chart 0.1.0 are in its first revision, and Helm 3 rolls
back to that only from a revision that has them too. */}}
{{- if and $.Release.IsUpgrade $first.immutable (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $first) $.Release.Name) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $first.metadata.name }}
  labels: {{- include "belfry.labels" $ | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
immutable: true
type: {{ $first.type }}
data: {{- toYaml $first.data | nindent 2 }}
{{- end }}
{{- end }}
