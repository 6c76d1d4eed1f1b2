{{- if (.Values.metrics.external).enabled }}
{{- $name := include "millrace.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-metrics-api
  namespace: {{ .Release.Namespace }}
  {{- include "millrace.metadata" (list . dict dict) | nindent 2 }}
spec:
  # An operator that lacks rights is not ready. It must still answer, or no namespace could be deleted.
  publishNotReadyAddresses: true
  selector: {{- include "millrace.selector" . | nindent 4 }}
  ports:
  - {name: https, port: 443, targetPort: metrics-api, protocol: TCP}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1beta1.external.metrics.k8s.io
  {{- include "millrace.metadata" (list . dict dict) | nindent 2 }}
spec:
  group: external.metrics.k8s.io
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  service: {name: {{ $name }}-metrics-api, namespace: {{ .Release.Namespace }}, port: 443}
  # Each operator process signs its own certificate.
  insecureSkipTLSVerify: true
{{- if .Values.rbac.create }}
---
# The operator reads which client certificate the API server has, and admits no other caller.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Namespace }}-{{ $name }}-metrics-api
  namespace: kube-system
  {{- include "millrace.metadata" (list . dict dict) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader}
subjects:
- {kind: ServiceAccount, name: {{ include "millrace.serviceAccount" . }}, namespace: {{ .Release.Namespace }}}
{{- end }}
{{- end }}
