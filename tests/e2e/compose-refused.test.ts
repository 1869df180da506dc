import assert from 'node:assert/strict';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { docker, enterComposeHost, hostFile, noImages } from './lib/compose-host.ts';
import { inEngine } from './lib/compose-project.ts';
import { GUESTBOOK_COMPOSE, liveGuestbook, shown } from './lib/guestbook.ts';

const skip = await enterComposeHost();
const noPostgres = skip || noImages('postgres:14', 'postgres:18');

const withService = (service: string, more = ''): string =>
  GUESTBOOK_COMPOSE.replace('services:\n', `services:\n  extra: ${service}\n`) + more;

const withPostgres = (major: number): string =>
  withService(`{ image: "postgres:${major}", environment: { POSTGRES_PASSWORD: secret-of-the-test } }`);

test('a new major version of PostgreSQL is refused, with the way to upgrade', { skip: noPostgres }, async (t) => {
  const project = await liveGuestbook(t, { 'compose.yaml': withPostgres(14) });
  const before = await project.containers();
  await project.commit({ 'compose.yaml': withPostgres(18) });
  const { code, out, err } = await project.idunn('up', 'guestbook');
  assert.notEqual(code, 0, err + out);
  assert.match(err + out, /idunn up guestbook --upgrade-database/);
  assert.deepEqual(await project.containers(), before, 'no live container was touched');
  assert.equal((await inEngine(project.fleet, 'container')).length, 3, 'no copy is left');
  const query = ['psql', '--username=postgres', '--tuples-only', '--command=SHOW server_version'];
  assert.match(await docker('exec', before['extra']?.id ?? '', ...query), /^14\./);
  assert.equal(await shown(project), 'one: first');
});

/** As Alembic does, the migration refuses data that a later version has migrated. */
function withMigration(version: number, then = 'true'): string {
  const script = `[ ! -e /entries/v${version + 1} ] && touch /entries/v${version} && ${then}`;
  const web = `  web:
    environment: [MODE]
    depends_on: { extra: { condition: service_completed_successfully } }
`;
  const migration = `{ image: busybox, volumes: ["entries:/entries"], command: [sh, -c, "${script}"] }`;
  return withService(migration).replace('  web:\n', web);
}

test('after a rollback, a variable can change, and a bad migration is still stopped on the copy', {
  skip,
}, async (t) => {
  const project = await liveGuestbook(t, { 'compose.yaml': withMigration(1) });
  await project.commit({ 'compose.yaml': withMigration(2) });
  await project.must('up', 'guestbook');
  await project.must('rollback', 'guestbook');
  assert.match(await project.must('env', 'set', 'guestbook', 'MODE=quiet'), /Idunn did not run extra/);
  const before = await project.containers();
  assert.match(await docker('exec', before['web']?.id ?? '', 'env'), /MODE=quiet/);
  await project.commit({ 'compose.yaml': withMigration(3, 'rm /entries/all && false') });
  const { code, out, err } = await project.idunn('up', 'guestbook');
  assert.notEqual(code, 0, err + out);
  assert.deepEqual(await project.containers(), before, 'no live container was touched');
  assert.equal(await shown(project), 'one: first');
});

test('I11: a compose file gets nothing of the machine that the binding does not grant', { skip }, async (t) => {
  const decoy = hostFile('decoy');
  await mkdir(decoy);
  await writeFile(join(decoy, 'secret.env'), 'TOKEN=decoy-4c1d\n');
  const project = await liveGuestbook(t);
  const before = await project.containers();
  const refuses = async (what: string, file: string, expected: RegExp): Promise<void> => {
    await project.commit({ 'compose.yaml': file });
    const { code, out, err } = await project.idunn('up', 'guestbook', '--yes');
    assert.notEqual(code, 0, `${what}: ${err}${out}`);
    assert.match(err + out, expected, what);
    assert.doesNotMatch(err + out, /decoy-4c1d/, what);
    assert.deepEqual(await project.containers(), before, what);
  };
  const sleeper = (keys: string): string => `{ image: busybox, init: true, command: sleep 1d, ${keys} }`;

  const asked = `privileged: true, pid: host, cap_add: [SYS_ADMIN], ports: ["9000:80"], volumes: ["${decoy}:/decoy"]`;
  const grants = ['privileged', 'host:pid', 'cap:SYS_ADMIN', 'port:0.0.0.0:9000', `host-path:${decoy}`];
  await refuses('keys', withService(sleeper(asked)), new RegExp(grants.map((one) => `(?=.*${one})`).join(''), 's'));
  const bound = `{ entries: {}, bound: { driver_opts: { type: none, o: bind, device: ${decoy} } } }`;
  const withBound = withService(sleeper('volumes: ["bound:/decoy"]')).replace('{ entries: {} }', bound);
  await refuses('a volume that is a bind mount', withBound, /--grant/);
  const secret = `secrets: { token: { file: ${decoy}/secret.env } }\n`;
  await refuses('a secret', withService(sleeper('secrets: [token]'), secret), /secret\.env/);
  await refuses('a build context', withService(`{ build: ${decoy} }`), /decoy/);

  await symlink(decoy, join(project.repository, 'link'));
  await refuses('a link', withService(sleeper('volumes: ["./link:/linked"]')), /a link leads out of the repository/);
  const mounting = sleeper(`volumes: ["${decoy}:/decoy"], env_file: ${decoy}/secret.env`);
  await project.commit({ 'compose.yaml': withService(mounting) });
  await project.must('up', 'guestbook', '--grant', `host-path:${decoy}`);
  const granted = (await project.containers())['extra']?.id ?? '';
  assert.equal(await docker('exec', granted, 'cat', '/decoy/secret.env'), 'TOKEN=decoy-4c1d');
  // An env_file that Git does not track is made of the service's variables, and never read from the machine.
  assert.doesNotMatch(await docker('exec', granted, 'env'), /TOKEN/);
});
