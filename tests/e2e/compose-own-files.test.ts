import assert from 'node:assert/strict';
import { readFile, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const compose = (version: number, volumes = ''): string => `services:
  web:
    image: busybox
    init: true
    command: [httpd, -f, -h, /etc]
    ports: ["127.0.0.1:8080:80"]
    environment: { VERSION: ${version} }
    volumes: [${volumes}]
`;

const WRITES = `mkdir -p /srv/uploads /srv/media /srv/cache
echo photo > /srv/uploads/one; chown -R 1000 /srv/uploads; echo thumb > /srv/media/one; echo page > /srv/cache/one
echo rows > /app.db; echo newest > /app.db-wal`;

test('a deployment asks before it drops a container’s data, and a new volume keeps it', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', { 'compose.yaml': compose(1) });
  await project.firstUp();
  const inside = async (script: string): Promise<string> =>
    (await project.idunn('exec', 'shop', 'web', '--', 'sh', '-c', script)).out;
  const refused = async (): Promise<string> => {
    const { code, out, err } = await project.idunn('up', 'shop', '--yes');
    assert.notEqual(code, 0, err + out);
    return (err + out).replaceAll(/\s+/g, ' ');
  };
  const consentsIn = (output: string): string[] => [...new Set(output.match(/drop:\S+\w/g))];
  await inside(WRITES);

  await project.commit({ 'compose.yaml': compose(2) });
  const question = await refused();
  assert.deepEqual(consentsIn(question), ['drop:web:/app.db', 'drop:web:/srv/media', 'drop:web:/srv/uploads']);
  assert.match(question, /"- \/app\.db\.d".*"- \/srv\/uploads"/);
  assert.equal(await inside('echo $VERSION; cat /srv/uploads/one'), '1\nphoto\n');

  await project.commit({ 'compose.yaml': compose(2, '/srv/uploads, /app.db.d') });
  assert.deepEqual(consentsIn(await refused()), ['drop:web:/srv/media']);
  await project.must('up', 'shop', '--accept', 'drop:web:/srv/media');
  const kept = 'echo $VERSION; cat /srv/uploads/one /app.db.d/*; stat -c %u /srv/uploads; ls /srv/media';
  assert.equal(await inside(kept), '2\nphoto\nrows\nnewest\n1000\n');

  // The consent lasts, and a rollback never asks.
  await inside('mkdir /srv/media; echo thumb > /srv/media/two');
  await project.commit({ 'compose.yaml': compose(3, '/srv/uploads, /app.db.d') });
  await project.must('up', 'shop');
  await inside('echo rows > /other.db');
  await project.must('rollback', 'shop');
  assert.equal(await inside(kept), '2\nphoto\nrows\nnewest\n1000\n');

  // The incident names only what went into no volume and has no consent, and ends with the saved files.
  const incident = async (): Promise<string> => {
    const answer = await fleet.client.incidents();
    assert.ok(answer.ok);
    return answer.value.incidents.find(({ code }) => code === 'data-set-aside')?.detail ?? '';
  };
  const patience = { againMs: 1_000, limitMs: 90_000 };
  const detail = await until(incident, (text) => text !== '', patience);
  const [, savedIn = ''] = /^[^/]* at \/other\.db\. They are in (\S+)\.$/.exec(detail) ?? assert.fail(detail);
  assert.equal(await readFile(join(savedIn, 'other.db'), 'utf8'), 'rows\n');
  await rm(savedIn, { recursive: true });
  await until(incident, (text) => text === '', patience);
});

const UPLOADS = `mkdir -p /srv/uploads/2030; echo photo > /srv/uploads/2030/one
ln /srv/uploads/2030/one /srv/uploads/two
chown -R 1000 /srv/uploads; echo rows > /app.db; echo newest > /app.db-wal`;

async function withUploads(t: TestContext, text: string) {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', { 'compose.yaml': text });
  await project.firstUp();
  const inside = async (script: string): Promise<string> =>
    (await project.idunn('exec', 'shop', 'web', '--', 'sh', '-c', script)).out;
  await inside(UPLOADS);
  return { fleet, project, inside };
}

for (const [what, migration] of [
  ['fails', 'true'],
  // The rehearsal finds that the old version fails on such data, so a failure is undone.
  ['is undone', 'touch /state/newer'],
] as const)
  test(`a container’s data comes back if the version with its new volume ${what}`, { skip }, async (t) => {
    const version = (number: number, volumes: string, first = 'true'): string =>
      compose(number, volumes).replace(/command: .*/, `command: [sh, -c, "${first} && exec httpd -f -h /etc"]`);
    const { project, inside } = await withUploads(t, version(1, '/state', 'test ! -e /state/newer'));
    await inside('echo rows > /state/state.db');
    const volumes = '/state, /srv/uploads, /app.db.d';
    // The rehearsal's copy has no uploads, so this version fails only on the live data.
    const failing = `${migration}; if test -e /srv/uploads/two; then rm -r /srv/uploads/2030; exit 1; fi`;
    await project.commit({ 'compose.yaml': version(2, volumes, failing) });
    const { code, out, err } = await project.idunn('up', 'shop', '--yes');
    assert.notEqual(code, 0, err + out);
    assert.match((err + out).replaceAll(/\s+/g, ' '), /exited with code 1/);
    const uploads = 'echo $VERSION; cat /srv/uploads/2030/* /srv/uploads/two; stat -c %u /srv/uploads/two';
    assert.equal(await inside(`${uploads}; cat /app.db*`), '1\nphoto\nphoto\n1000\nrows\nnewest\n', err + out);

    await inside('echo later > /srv/uploads/2030/three');
    await project.commit({ 'compose.yaml': version(3, volumes) });
    await project.must('up', 'shop');
    assert.equal(await inside(`${uploads}; cat /app.db.d/*`), '3\nphoto\nlater\nphoto\n1000\nrows\nnewest\n');
  });

test('after down, other code asks about a container’s data, and the same code starts', { skip }, async (t) => {
  const { project, inside } = await withUploads(t, compose(1));
  await project.must('down', 'shop');
  await project.commit({ 'compose.yaml': compose(2) });
  const { code, out, err } = await project.idunn('up', 'shop', '--yes');
  assert.notEqual(code, 0, err + out);
  assert.match(err + out, /drop:web:\/srv\/uploads/);

  await project.commit({ 'compose.yaml': compose(2, '/srv/uploads, /app.db.d') });
  await project.must('up', 'shop');
  assert.equal(await inside('cat /srv/uploads/two /app.db.d/app.db; echo rows > /other.db'), 'photo\nrows\n');
  await project.must('down', 'shop');
  await project.must('up', 'shop');
  assert.equal(await inside('cat /other.db'), 'rows\n');
});

test('a removal asks before it deletes a container’s data', { skip }, async (t) => {
  const { project, inside } = await withUploads(t, compose(1));
  const remove = ['remove', 'shop', '--confirm', 'shop'];
  const { code, out, err } = await project.idunn(...remove);
  assert.notEqual(code, 0, err + out);
  assert.match(err + out, /drop:web:\/srv\/uploads/);
  assert.equal(await inside('cat /srv/uploads/two'), 'photo\n');
  await project.must(...remove, '--accept', 'drop:web:/srv/uploads', '--accept', 'drop:web:/app.db');
});

test('a rollback keeps data in an image if the disk does not take it', { skip }, async (t) => {
  const { fleet, project, inside } = await withUploads(t, compose(1));
  await inside('rm -r /srv/uploads /app.db*');
  await project.commit({ 'compose.yaml': compose(2) });
  await project.must('up', 'shop');
  await inside(UPLOADS);
  await symlink('nowhere', join(fleet.work, 'state/projects/shop/kept'));
  await project.must('rollback', 'shop');
  assert.equal(await inside('echo $VERSION'), '1\n');

  const imageInIncident = async (): Promise<string> =>
    /idunn-kept:\w+/.exec(JSON.stringify(await fleet.client.incidents()))?.[0] ?? '';
  const image = await until(imageInIncident, (name) => name !== '', { againMs: 1_000, limitMs: 90_000 });
  assert.match(await docker('run', '--rm', '--network', 'none', image, 'cat', '/srv/uploads/two'), /^photo/);
});
