<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.millrace.tests</groupId>
  <artifactId>connect-images</artifactId>
  <version>1</version>
  <dependencies>
    <!-- The archive that users download. Debezium has the licence Apache-2.0, and its JDBC driver BSD-2-Clause. -->
    <dependency>
      <groupId>io.debezium</groupId>
      <artifactId>debezium-connector-postgres</artifactId>
      <version>3.8.0.Final</version>
      <type>tar.gz</type>
      <classifier>plugin</classifier>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>
