# Health checks of Millrace's custom resources for Argo CD. Merge `data` into the ConfigMap argocd-cm:
#
#   kubectl -n argocd patch configmap argocd-cm --patch-file argocd-health.yaml
#
# Flux and `helm --wait` of Helm 4 need nothing: they read the conditions Reconciling, Stalled and Ready by themselves.
data:
  resource.customizations.health.millrace.dev_KafkaCluster: &health |
    local health = {status = "Progressing", message = "waiting for the operator"}
    local status = obj.status
    if status == nil or status.observedGeneration ~= obj.metadata.generation then
      return health
    end
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local function is_true(name)
      return conditions[name] ~= nil and conditions[name].status == "True"
    end
    if is_true("Stalled") then
      return {status = "Degraded", message = conditions.Stalled.message}
    end
    if is_true("Reconciling") then
      return {status = "Progressing", message = conditions.Reconciling.message}
    end
    if is_true("Ready") then
      return {status = "Healthy", message = conditions.Ready.message}
    end
    return health
  resource.customizations.health.millrace.dev_KafkaTopic: *health
  resource.customizations.health.millrace.dev_KafkaUser: *health
  resource.customizations.health.millrace.dev_KafkaGroup: *health
  resource.customizations.health.millrace.dev_KafkaMirror: *health
  resource.customizations.health.millrace.dev_KafkaSchema: *health
  resource.customizations.health.millrace.dev_KafkaConnect: *health
  resource.customizations.health.millrace.dev_KafkaConnector: *health
