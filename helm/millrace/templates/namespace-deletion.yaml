{{- $hasPolicies := .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy" }}
{{- if and .Values.watchNamespaces .Values.rbac.create .Values.rbac.readCluster $hasPolicies }}
{{- $name := printf "%s-%s" .Release.Namespace (include "millrace.name" .) }}
# Kubernetes empties a namespace in any order. This policy keeps the operator's permissions until the operator has removed
# its finalizers. Kubernetes tries again after a refusal, and records the refusal and the finalizers in the namespace's status.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-namespace-deletion
  {{- include "millrace.metadata" (list . dict dict) | nindent 2 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - {apiGroups: [rbac.authorization.k8s.io], apiVersions: [v1], resources: [roles, rolebindings], operations: [DELETE]}
  matchConditions:
  - {name: operator, expression: "oldObject.metadata.name == '{{ $name }}'"}
  variables:
  - {name: conditions, expression: "has(namespaceObject.status.conditions) ? namespaceObject.status.conditions : []"}
  validations:
  - message: the Millrace operator needs its permissions until it has removed its finalizers
    expression: >-
      namespaceObject.status.phase != 'Terminating' ||
      (variables.conditions.exists(c, c.type == 'NamespaceDeletionContentFailure' && c.status == 'True') &&
       !variables.conditions.exists(c, c.type == 'NamespaceFinalizersRemaining' && c.message.contains('millrace.dev/')))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-namespace-deletion
  {{- include "millrace.metadata" (list . dict dict) | nindent 2 }}
spec:
  policyName: {{ $name }}-namespace-deletion
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
      - {key: kubernetes.io/metadata.name, operator: In, values: {{ .Values.watchNamespaces | toJson }}}
{{- end }}
