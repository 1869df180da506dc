import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProjectSurvey } from '@idunn/schemas';
import { nameOfFolder, pathsOf, projectChoices } from './files.ts';
import { hasOnlyHelpers, onLoopback, openedDatabase, websiteChoices } from './ports.ts';
import { isPlainValue, placeEnvFiles, readEnvFile, secretOfFile } from './values.ts';

const choicesOf = (paths: string, prefix = '') => {
  const { choices, hasDefault } = projectChoices(paths.split(' '), prefix);
  return [hasDefault, ...choices.map((one) => pathsOf(one).join('+'))];
};

test('the files are those that Compose would take, and others are offered only if they may be meant', () => {
  assert.deepEqual(choicesOf('docker-compose.yml compose.yaml compose.override.yml Dockerfile compose.dev.yml'), [
    true,
    'compose.yaml+compose.override.yml',
  ]);
  assert.deepEqual(choicesOf('compose.yml compose.prod.yml deploy/compose.yml'), [
    true,
    'compose.yml',
    'compose.yml+compose.prod.yml',
    'compose.prod.yml',
    'deploy/compose.yml',
  ]);
  assert.deepEqual(choicesOf('compose.yml web/Dockerfile', 'web'), [true, 'compose.yml']);
  assert.deepEqual(choicesOf('Dockerfile Dockerfile.dockerignore .devcontainer/compose.yml'), [true, 'Dockerfile']);
  assert.deepEqual(choicesOf('Dockerfile Dockerfile.prod'), [true, 'Dockerfile', 'Dockerfile.prod']);
  assert.deepEqual(choicesOf('api/Dockerfile docker/compose.yml'), [false, 'docker/compose.yml', 'api/Dockerfile']);
  assert.deepEqual(choicesOf('app.py tests/compose.yml'), [false]);
});

test('only the usual files at the top need no line in the binding', () => {
  assert.equal(projectChoices(['compose.yml'], '').choices[0]?.isImplied, true);
  assert.equal(projectChoices(['shop/compose.yml'], 'shop').choices[0]?.isImplied, undefined);
});

test('a folder gives a valid name, or none', () => {
  assert.deepEqual(['My_Café.v2', '_app_', '日本'].map(nameOfFolder), ['my-cafe-v2', 'app', '']);
});

type Service = ProjectSurvey['services'][number];

/** `80:3000` is published, and `3000` only exposed. */
const service = (name: string, image: string | null, ports: string[], dependsOn: string[] = []): Service => ({
  name,
  image,
  isOneOff: false,
  dependsOn,
  ports: ports.map((text) => {
    const [port = 0, published = null] = text.split(':').map(Number).toReversed();
    return { port, published, protocol: 'tcp', host: '0.0.0.0' };
  }),
});
const websites = (...services: Service[]) => websiteChoices(services, false).map((one) => `${one.service}:${one.port}`);
const DATABASE = service('db', 'docker.io/library/postgres:17', ['8080:5432']);
const ADMINER = service('admin', 'adminer', ['8081:8080']);

test('the website is a published port before an exposed one, a frontend first, and never a database', () => {
  assert.deepEqual(websites(DATABASE), []);
  assert.deepEqual(websites(service('store', null, ['6379:6379'])), []);
  assert.deepEqual(websites(DATABASE, ADMINER, service('app', null, ['3000'])), ['app:3000']);
  assert.deepEqual(websites(service('app', null, ['3000']), service('web', 'nginx', ['81:80'])), ['web:80']);
  assert.deepEqual(websites(service('api', null, ['80:80']), service('ui', null, ['4000:4000'], ['api'])), [
    'ui:4000',
    'api:80',
  ]);
  const [proxy, ...others] = websiteChoices([service('in', 'caddy', ['443:443', '80:80', '2019:2019'])], false);
  assert.deepEqual([proxy?.port, proxy?.isProxy, others], [80, true, []]);
});

test('a file of databases and their tools has no app', () => {
  assert.equal(hasOnlyHelpers([DATABASE, ADMINER]), true);
  assert.equal(hasOnlyHelpers([DATABASE, service('app', 'ghcr.io/acme/postgres-app:1', [])]), false);
});

test('only a port has a form on loopback, and a database is known by the port that it publishes', () => {
  const open = { grant: 'port:0.0.0.0:8080', narrower: 'port:127.0.0.1:8080', because: '' };
  assert.equal(onLoopback(open), 'port:127.0.0.1:8080');
  assert.equal(onLoopback({ grant: 'port:10.0.0.1:80', because: '' }), undefined);
  assert.equal(onLoopback({ grant: 'host-path:/x', narrower: 'host-path:/x:ro', because: '' }), undefined);
  assert.equal(openedDatabase(open, [ADMINER, DATABASE]), 'db');
  assert.equal(openedDatabase({ ...open, grant: 'port:0.0.0.0:8081' }, [ADMINER, DATABASE]), undefined);
});

test('a file of variables is read as Compose reads it', () => {
  const text = `\uFEFFexport A=one # why\r\nb.c='$A'\r\nKEY="x\r\ny\\n$A"\r\n# no\r\nURL=\${A}/\${NONE:-two}$NONE\r\n`;
  assert.deepEqual(Object.fromEntries(readEnvFile('.env', text)), {
    A: 'one',
    'b.c': '$A',
    KEY: 'x\ny\none',
    URL: 'one/two',
  });
  assert.throws(() => readEnvFile('.env', 'A=1\nB="hunter2'), /^Error: line 2 of \.env (?!.*hunter2)/);
});

test('only settings that would garble a log stay text', () => {
  assert.ok(isPlainValue('POSTGRES_USER', 'postgres') && isPlainValue('DEBUG', '1') && isPlainValue('API_KEY', ''));
  for (const name of ['DB_PASSWORD', 'PIN', 'SENTRY_DSN', 'KEY_NAME']) assert.ok(!isPlainValue(name, '123456'), name);
  assert.ok(!isPlainValue('DB', 'postgres://a:b@db/c'));
});

const placed = (files: Record<string, string>, known = '', composeText = '') => {
  const all = Object.entries(files).map(([path, text]) => ({ path, variables: readEnvFile(path, text) }));
  const { variables, listed, whole } = placeEnvFiles(all, readEnvFile('.env', known), composeText);
  return { variables: [...variables.keys()], listed, whole };
};

test('each env file keeps its own variables, and none changes what the compose file resolves to', () => {
  assert.deepEqual(placed({ '.env': 'A=1' }, 'A=1'), { variables: [], listed: {}, whole: [] });
  assert.deepEqual(placed({ '.env': 'A=1', db: 'B=2' }, 'A=1'), { variables: ['B'], listed: { db: ['B'] }, whole: [] });
  assert.deepEqual(placed({ app: 'B=2' }, 'A=1').listed, { app: ['B'] });
  assert.deepEqual(placed({ one: 'A=1\nB=2', two: 'A=1' }).listed, { one: ['A', 'B'], two: ['A'] });
  assert.deepEqual(placed({ one: 'A=1', two: 'A=2', three: 'a.b=1' }).whole, ['two', 'three']);
  for (const text of ['ports: ["${PORT:-80}:80"]', 'environment:\n  - PORT\n', 'environment:\n  PORT:\n'])
    assert.deepEqual(placed({ app: 'PORT=1' }, '', text).whole, ['app'], text);
  assert.deepEqual(placed({ app: 'PORT=1' }, '', 'environment:\n  PORT: 2\n').whole, []);
});

test('two files never share a secret', () => {
  const first = secretOfFile('a/b', []);
  assert.notEqual(secretOfFile('a_b', [first]), first);
});
