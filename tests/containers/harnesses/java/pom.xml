<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>garam.frameworks</groupId>
    <artifactId>frameworks</artifactId>
    <version>1</version>
    <relativePath>../../../frameworks</relativePath>
  </parent>
  <artifactId>testcontainers</artifactId>
  <dependencies>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers-kafka</artifactId>
      <version>2.0.5</version>
    </dependency>
  </dependencies>
  <build>
    <directory>../../../../build/frameworks/testcontainers</directory>
  </build>
</project>
