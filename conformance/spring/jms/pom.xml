<?xml version="1.0" encoding="UTF-8"?>
<!-- A Spring Boot application for ActiveMQ. The suite jms-product applies the changes of docs/jms.md to a copy. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>milena.conformance</groupId>
  <artifactId>spring-jms</artifactId>
  <version>0</version>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
  </parent>
  <properties>
    <java.version>25</java.version>
  </properties>
  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-activemq</artifactId></dependency>
  </dependencies>
  <build>
    <directory>${built}</directory>
  </build>
</project>
