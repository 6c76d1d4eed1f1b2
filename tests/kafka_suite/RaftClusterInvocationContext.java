// Takes the place of the class with this name in kafka-test-common-runtime, and gives each test an ExternalCluster.
package org.apache.kafka.common.test.junit;

import java.util.List;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.test.api.Type;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;

public class RaftClusterInvocationContext implements TestTemplateInvocationContext {
    static final String SECOND_TYPE = "the same test with another type of cluster";
    private final ClusterConfig config;
    private final boolean isCombined;

    public RaftClusterInvocationContext(String name, ClusterConfig config, boolean isCombined) {
        this.config = config;
        this.isCombined = isCombined;
    }

    @Override
    public List<Extension> getAdditionalExtensions() {
        ExternalCluster cluster = new ExternalCluster(config, isCombined ? Type.CO_KRAFT : Type.KRAFT);
        boolean isRepetition = isCombined && config.clusterTypes().contains(Type.KRAFT);
        return List.of(
            (ExecutionCondition) context -> isRepetition ? ConditionEvaluationResult.disabled(SECOND_TYPE) : ConditionEvaluationResult.enabled(""),
            (BeforeEachCallback) context -> {
                if (config.isAutoStart()) cluster.start();
            },
            (AfterEachCallback) context -> cluster.stop(),
            new ClusterInstanceParameterResolver(cluster));
    }
}
