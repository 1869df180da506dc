import assert from 'node:assert/strict';
import { test } from 'node:test';
import { doubtsOf, proposedFor, startOf, stepsOf, storesOf, variableOf } from '../../testing/proposed.ts';

const pom = (...names: readonly string[]): string =>
  `<project><artifactId>demo</artifactId><version>1</version>
  ${names.map((name) => `<dependency><artifactId>${name}</artifactId></dependency>`).join('')}
  <plugin><artifactId>spring-boot-maven-plugin</artifactId></plugin></project>`;
const PROPERTIES = 'src/main/resources/application.properties';
const WEB = 'spring-boot-starter-web';

test('Maven and Gradle seal one jar whose name holds no version, and use no wrapper', () => {
  const maven = proposedFor({ 'pom.xml': pom(WEB), mvnw: '', '.mvn/wrapper/maven-wrapper.properties': '' });
  assert.match(stepsOf(maven), /^mvn .* package\nfind target /);
  assert.equal(variableOf(maven, 'LANG'), 'C.UTF-8');
  assert.deepEqual([startOf(maven), maven.artifacts[0]?.path], ['app.jar', 'target/sealed']);
  const gradle = proposedFor({
    'build.gradle.kts': `plugins { id("org.springframework.boot") version "3.5.0" }
      implementation("org.springframework.boot:spring-boot-starter-actuator")`,
    gradlew: '',
    'gradle/wrapper/gradle-wrapper.jar': '',
  });
  assert.match(stepsOf(gradle), /^gradle .* bootJar\nfind build\/libs /);
  assert.deepEqual(gradle.health, { kind: 'http', path: '/actuator/health' });
});

test('a jar that the Procfile names is taken from the whole tree', () => {
  const proposal = proposedFor({ 'pom.xml': pom(WEB), Procfile: 'web: java -jar target/demo-1.jar' });
  assert.deepEqual([startOf(proposal), proposal.artifacts[0]?.path], ['target/demo-1.jar', '.']);
});

test('Spring Boot is led to its database by the variable that overrides the property', () => {
  const on = (url: string) =>
    proposedFor({ 'pom.xml': pom(WEB, 'h2'), [PROPERTIES]: `spring.datasource.url=${url}\r\n` });
  const sqlite = on('${DB:jdbc:sqlite:data/a.db?journal_mode=WAL}');
  assert.deepEqual(storesOf(sqlite), ['sqlite a.db']);
  assert.equal(variableOf(sqlite, 'SPRING_DATASOURCE_URL'), 'jdbc:sqlite:{state-path:data}?journal_mode=WAL');
  assert.equal(
    variableOf(on('jdbc:h2:./a;MODE=X'), 'SPRING_DATASOURCE_URL'),
    'jdbc:h2:file:{state-path:data}/a;MODE=X',
  );
  assert.match(doubtsOf(on('jdbc:h2:mem:a')), /in memory/);
  assert.match(doubtsOf(proposedFor({ 'pom.xml': pom(WEB, 'postgresql') })), /PostgreSQL server/);
});

test('the profile for production counts, and documents of other profiles do not', () => {
  const proposal = proposedFor({
    'pom.xml': pom(WEB, 'spring-boot-starter-actuator'),
    'src/main/resources/application.yml':
      'server:\n  servlet.context-path: /shop\n---\nspring.config.activate.on-profile: dev\nserver.servlet.context-path: /d',
    'src/main/resources/application-prod.properties': 'management.endpoints.web.base-path: /manage',
  });
  assert.deepEqual(proposal.health, { kind: 'http', path: '/shop/manage/health' });
  assert.equal(variableOf(proposal, 'SPRING_PROFILES_ACTIVE'), 'prod');
});

test('Gradle builds the only subproject that runs, and its version catalog names packages', () => {
  const settings = { 'settings.gradle.kts': 'rootProject.name = "notes"\ninclude("app")' };
  const plain = proposedFor({
    ...settings,
    'app/build.gradle.kts': 'application { mainClass = "org.example.App" }',
    'gradle/libs.versions.toml': '[libraries]\ndriver = { module = "org.postgresql:postgresql", version = "42" }',
  });
  assert.match(stepsOf(plain), / app:installDist$/);
  assert.equal(plain.artifacts[0]?.path, 'app/build/install/app');
  assert.match(doubtsOf(plain), /PostgreSQL server/);

  const spring = proposedFor({
    ...settings,
    'build.gradle': "plugins {\n  id 'org.springframework.boot' version '3.5.0' apply false\n}",
    'app/build.gradle': `apply plugin: 'org.springframework.boot'\nimplementation 'org.springframework.boot:${WEB}'`,
    [`app/${PROPERTIES}`]: 'spring.datasource.url=jdbc:sqlite:a.db',
  });
  assert.match(stepsOf(spring), / app:bootJar\nfind app\/build\/libs /);
  assert.deepEqual(storesOf(spring), ['sqlite a.db']);
});

test('the active profile’s literal passwords are asked for, and its directory for uploads is a store', () => {
  const proposal = proposedFor({
    'pom.xml': pom(WEB, 'mysql-connector-j'),
    [PROPERTIES]: 'spring.profiles.active=pool\nshop.profile=D:/shop/uploadPath\nmail.password=',
    [PROPERTIES.replace('.', '-pool.')]:
      'console.login-password=123456\njwt.secret=${SIGNER:abc}\nspare.enabled=false\nspare.password=a',
  });
  assert.deepEqual(
    proposal.asked?.map(({ name }) => name),
    ['CONSOLE_LOGINPASSWORD', 'SIGNER'],
  );
  assert.equal(variableOf(proposal, 'SHOP_PROFILE'), '{state-path:uploads}');
  assert.deepEqual(storesOf(proposal), ['files uploads']);
});
