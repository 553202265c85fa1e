{{- define "belfry.name" -}}
{{- if contains "belfry" .Release.Name }}{{ .Release.Name | trunc 50 | trimSuffix "-" }}{{ else }}{{ printf "%s-belfry" .Release.Name | trunc 50 | trimSuffix "-" }}{{ end -}}
{{- end }}

{{- define "belfry.selector" -}}
app.kubernetes.io/name: belfry
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "belfry.labels" -}}
{{ include "belfry.selector" . }}
app.kubernetes.io/version: {{ .Values.image.tag | default .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "belfry.secret" -}}
{{ .Values.existingSecret | default (printf "%s-keys" (include "belfry.name" .)) }}
{{- end }}

{{- define "belfry.peerSecret" -}}
{{ .Values.peerTls.existingSecret | default (printf "%s-peer-tls" (include "belfry.name" .)) }}
{{- end }}
