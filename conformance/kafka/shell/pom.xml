<?xml version="1.0" encoding="UTF-8"?>
<!-- Kafka's shell for snapshots of the metadata. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>milena.conformance</groupId>
  <artifactId>shell</artifactId>
  <version>0</version>
  <packaging>pom</packaging>
  <properties>
    <oracle.version>4.4.0</oracle.version>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-shell</artifactId>
      <version>${oracle.version}</version>
    </dependency>
  </dependencies>
</project>
