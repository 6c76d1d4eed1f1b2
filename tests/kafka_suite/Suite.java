// Runs the tests that need a cluster, in the classes or the methods (CLASS#METHOD) that its arguments name. Writes a line for
// each to results.tsv: its name, its outcome, its seconds, and the reason.
package org.apache.kafka.common.test.junit;

import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.TestTemplate;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

public class Suite implements TestExecutionListener {
    private final PrintStream results = new PrintStream("results.tsv");
    private long began;

    Suite() throws Exception {}

    public static void main(String[] arguments) throws Exception {
        List<String> names = List.of(arguments);
        PostDiscoveryFilter filter = test -> FilterResult.includedIf(!(test.getSource().orElse(null) instanceof MethodSource method)
            || (needsCluster(method) && (names.contains(method.getClassName()) || names.contains(method.getClassName() + "#" + method.getMethodName()))));
        var request = LauncherDiscoveryRequestBuilder.request().filters(filter).configurationParameter("junit.jupiter.execution.timeout.default", "90s")
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            .selectors(names.stream().map(name -> name.split("#")[0]).distinct().map(DiscoverySelectors::selectClass).toList());
        LauncherFactory.create().execute(request.build(), new Suite());
        System.exit(0);
    }

    static boolean needsCluster(MethodSource method) {
        return AnnotationSupport.isAnnotated(method.getJavaMethod(), TestTemplate.class)
            && Arrays.stream(method.getJavaMethod().getAnnotations()).anyMatch(one -> one.annotationType().getSimpleName().startsWith("Cluster"));
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        began = System.nanoTime();
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        if (!reason.equals(RaftClusterInvocationContext.SECOND_TYPE)) write(test, "ABORTED", "disabled by Kafka");
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (!test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) return;
        if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            System.out.println("FAILED " + test.getUniqueId());
            result.getThrowable().ifPresent(error -> error.printStackTrace(System.out));
        }
        write(test, result.getStatus().name(), result.getThrowable().map(error -> "" + error.getMessage()).orElse(""));
    }

    private void write(TestIdentifier test, String outcome, String reason) {
        String name = test.getSource().orElse(null) instanceof MethodSource method ? method.getClassName() + "#" + method.getMethodName() : test.getUniqueId();
        results.println(String.join("\t", name, outcome, "" + (System.nanoTime() - began) / 1_000_000_000, reason.replaceAll("\\s+", " ")));
    }
}
