import { type RealApp, recordsAt } from '../app.ts';

const dependency = (group: string, name: string): string =>
  `    <dependency><groupId>${group}</groupId><artifactId>${name}</artifactId></dependency>`;
const starter = (name: string): string => dependency('org.springframework.boot', `spring-boot-starter-${name}`);

const POM = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>3.5.16</version>
  </parent>
  <groupId>com.example</groupId>
  <artifactId>demo</artifactId>
  <version>0.0.1-SNAPSHOT</version>
  <dependencies>
${['web', 'jdbc', 'actuator'].map(starter).join('\n')}
${dependency('org.flywaydb', 'flyway-core')}
${dependency('org.xerial', 'sqlite-jdbc')}
  </dependencies>
  <build>
    <plugins>
      <plugin><groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId></plugin>
    </plugins>
  </build>
</project>
`;
const MAIN = 'src/main/java/com/example/demo/DemoApplication.java';
const APPLICATION = `package com.example.demo;

import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.*;

@SpringBootApplication
@RestController
public class DemoApplication {
  private final JdbcTemplate database;

  DemoApplication(JdbcTemplate database) { this.database = database; }

  @PostMapping("/notes")
  int add(@RequestParam String id) { return database.update("insert into note (name) values (?)", id); }

  @GetMapping("/notes")
  List<String> names() { return database.queryForList("select name from note", String.class); }

  @GetMapping("/first")
  Object first() { return database.queryForList("select max(name) as name from note"); }

  public static void main(String[] args) { SpringApplication.run(DemoApplication.class, args); }
}
`;
const RESOURCES = 'src/main/resources';

export const app: RealApp = {
  origin: 'Spring Boot 3.5.16 with Maven, Flyway and SQLite; written here, because its generator is a web service',
  needs: ['mvn', 'java'],
  records: recordsAt('/notes'),
  async generate(workspace) {
    await workspace.write('.gitignore', 'target/\n');
    await workspace.write('pom.xml', POM);
    await workspace.write(MAIN, APPLICATION);
    await workspace.write(`${RESOURCES}/application.properties`, 'spring.datasource.url=jdbc:sqlite:notes.db\n');
    await workspace.write(`${RESOURCES}/db/migration/V1__note.sql`, 'create table note (name text);\n');
  },
  async upgrade(workspace) {
    await workspace.edit('pom.xml', (text) => text.replace('0.0.1-SNAPSHOT', '0.0.2-SNAPSHOT'));
    await workspace.write(`${RESOURCES}/db/migration/V2__title.sql`, 'alter table note add column title text;\n');
    await workspace.edit(MAIN, (text) => text.replace('max(name) as name', 'max(title) as title'));
  },
  isUpgraded: async (url) => (await (await fetch(`${url}/first`)).text()).includes('"title"'),
};
