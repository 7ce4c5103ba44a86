<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>shop</groupId>
  <artifactId>parent</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <modules>
    <module>lease</module>
    <module>log</module>
    <module>vote</module>
  </modules>
  <properties>
    <maven.compiler.source>8</maven.compiler.source>
    <maven.compiler.target>8</maven.compiler.target>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.2.5</version>
        <configuration>
          <argLine>-XX:TieredStopAtLevel=1 -Dshelf=apples</argLine>
          <systemPropertyVariables><label>row: 1</label></systemPropertyVariables>
          <environmentVariables><AISLE>7</AISLE></environmentVariables>
          <excludedGroups>slow</excludedGroups>
          <properties><configurationParameters>junit.jupiter.testinstance.lifecycle.default = per_class</configurationParameters></properties>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
