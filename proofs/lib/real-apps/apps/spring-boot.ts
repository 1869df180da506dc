import { type RealApp, recordsAt } from '../app.ts';

const dependency = (group: string, name: string): string =>
  `<dependency><groupId>${group}</groupId><artifactId>${name}</artifactId></dependency>`;
const DEPENDENCIES = [
  dependency('org.springframework.boot', 'spring-boot-starter-jdbc'),
  dependency('org.flywaydb', 'flyway-core'),
  dependency('org.xerial', 'sqlite-jdbc'),
];
const NOTES = 'src/main/java/com/example/Notes.java';
const CONTROLLER = `package com.example;

import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.*;

@RestController
public class Notes {
  private final JdbcTemplate database;

  Notes(JdbcTemplate database) { this.database = database; }

  @PostMapping("/notes")
  int add(@RequestParam("id") String id) { return database.update("insert into note (name) values (?)", id); }

  @GetMapping("/notes")
  List<String> names() { return database.queryForList("select name from note", String.class); }

  @GetMapping("/first")
  Object first() { return database.queryForList("select max(name) as name from note"); }
}
`;
const RESOURCES = 'src/main/resources';
const ARCHETYPE = {
  archetypeGroupId: 'org.apache.camel.archetypes',
  archetypeArtifactId: 'camel-archetype-spring-boot',
  archetypeVersion: '4.14.0',
  groupId: 'com.example',
  artifactId: 'demo',
};

// Spring's own generator is a web service, so the project comes from an archetype on Maven Central.
export const app: RealApp = {
  origin: 'Spring Boot 3.5 by the Maven archetype of Apache Camel 4.14.0, with Flyway and SQLite',
  needs: ['mvn', 'java'],
  records: recordsAt('/notes'),
  async generate(workspace) {
    const answers = Object.entries(ARCHETYPE).map(([name, value]) => `-D${name}=${value}`);
    await workspace.run('mvn', '--batch-mode', 'archetype:generate', ...answers);
    await workspace.run('mv', 'demo/pom.xml', 'demo/src', '.');
    await workspace.edit('pom.xml', (text) => text.replace('<!-- Camel -->', `${DEPENDENCIES.join('\n')}\n$&`));
    await workspace.write(NOTES, CONTROLLER);
    await workspace.edit(
      `${RESOURCES}/application.properties`,
      (text) => `${text}\nspring.datasource.url=jdbc:sqlite:notes.db\n`,
    );
    await workspace.write(`${RESOURCES}/db/migration/V1__note.sql`, 'create table note (name text);\n');
  },
  async upgrade(workspace) {
    await workspace.write(`${RESOURCES}/db/migration/V2__title.sql`, 'alter table note add column title text;\n');
    await workspace.edit(NOTES, (text) => text.replace('max(name) as name', 'max(title) as title'));
  },
  isUpgraded: async (url) => (await (await fetch(`${url}/first`)).text()).includes('"title"'),
};
