import assert from 'node:assert/strict';
import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';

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
});
