{{- if and .Values.crds.install .Values.rbac.create .Values.rbac.aggregateClusterRoles }}
{{- $name := printf "%s-%s" .Release.Namespace (include "millrace.name" .) }}
# Kubernetes adds these rights to its roles admin, edit and view.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-edit
  {{- $to := dict "rbac.authorization.k8s.io/aggregate-to-admin" "true" "rbac.authorization.k8s.io/aggregate-to-edit" "true" }}
  {{- include "millrace.metadata" (list . $to dict) | nindent 2 }}
rules:
- apiGroups: [millrace.dev]
  resources: [kafkaclusters, kafkaclusters/scale, kafkatopics, kafkausers, kafkagroups, kafkamirrors, kafkaschemas, kafkaconnects, kafkaconnects/scale, kafkaconnectors, kafkaconnectors/scale]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-view
  {{- include "millrace.metadata" (list . (dict "rbac.authorization.k8s.io/aggregate-to-view" "true") dict) | nindent 2 }}
rules:
- {apiGroups: [millrace.dev], resources: [kafkaclusters, kafkaclusters/scale, kafkatopics, kafkausers, kafkagroups, kafkamirrors, kafkaschemas, kafkaconnects, kafkaconnects/scale, kafkaconnectors, kafkaconnectors/scale], verbs: [get, list, watch]}
{{- end }}
