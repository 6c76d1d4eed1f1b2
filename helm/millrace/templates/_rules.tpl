{{/* The operator's rights in each watched namespace. A test checks that operator/app/rights.cc has the same list. */}}
{{- define "millrace.rules" -}}
- {apiGroups: [millrace.dev], resources: [kafkaclusters], verbs: [get, list, watch]}
- {apiGroups: [millrace.dev], resources: [kafkaclusters/status], verbs: [update]}
- {apiGroups: [millrace.dev], resources: [kafkaclusters/scale], verbs: [patch]}
- {apiGroups: [millrace.dev], resources: [kafkaclusters/finalizers], verbs: [update]}
- {apiGroups: [millrace.dev], resources: [kafkatopics], verbs: [get, list, watch, update]}
- {apiGroups: [millrace.dev], resources: [kafkatopics/status], verbs: [update]}
- {apiGroups: [millrace.dev], resources: [kafkausers], verbs: [get, list, watch, update]}
- {apiGroups: [millrace.dev], resources: [kafkausers/status], verbs: [update]}
- {apiGroups: [""], resources: [secrets], verbs: [get, create, patch, delete]}
- {apiGroups: [""], resources: [namespaces], verbs: [get]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch, delete]}
- {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
- {apiGroups: [""], resources: [services], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [""], resources: [configmaps], verbs: [get, list, watch, create, patch]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch, delete]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [get, list, create, update]}
- {apiGroups: [""], resources: [serviceaccounts], verbs: [get, list, create, patch, delete]}
- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, create, patch, delete]}
- {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [list, create, patch, delete]}
- {apiGroups: [gateway.networking.k8s.io], resources: [tlsroutes], verbs: [list, create, patch, delete]}
- {apiGroups: [monitoring.coreos.com], resources: [podmonitors], verbs: [list, create, patch, delete]}
- {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [list]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [apps], resources: [deployments], verbs: [get, create, patch, delete]}
- {apiGroups: [rbac.authorization.k8s.io], resources: [roles], verbs: [get, create, patch, delete]}
- {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [get, create, patch, delete]}
{{- end }}
