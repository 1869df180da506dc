import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { enterComposeHost, hostFile } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';

const skip = await enterComposeHost();

/** The site serves only data of its own format, and the tunnel exits without a default route. */
const composeFile = (format: number, directory: string): string => `services:
  site:
    image: busybox
    ports: ["127.0.0.1:8080:80"]
    volumes: ["data:/data", "${directory}:/machine"]
    command:
      - sh
      - -ec
      - |
        test "$$(cat /data/index.html || echo 0)" -le ${format}
        echo ${format} > /data/index.html
        grep -q begun /machine/starts
        echo ${format} >> /machine/starts
        exec httpd -f -h /data
  tunnel:
    image: busybox
    restart: "no"
    command: [sh, -ec, 'grep -q "^eth0.00000000" /proc/net/route; exec sleep 1d']
volumes: { data: {} }
`;

test('C2: a copy has no route and writes no host path, and it shows that the old version breaks', {
  skip,
}, async (t) => {
  const directory = hostFile('machine');
  await mkdir(directory);
  await writeFile(join(directory, 'starts'), 'begun\n');
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'site', { 'compose.yaml': composeFile(1, directory) });
  await project.must('up', 'site', '--yes', '--allow-root', '--grant', `host-path:${directory}`);
  await project.commit({ 'compose.yaml': composeFile(2, directory) });
  const output = await project.must('up', 'site');
  assert.match(output, /without tunnel \(it cannot run on a copy\)/);
  assert.match(output, /old version +fails on the data that the new one leaves: site exited with code 1/);
  assert.equal(await readFile(join(directory, 'starts'), 'utf8'), 'begun\n1\n2\n', 'only the live starts wrote');

  const { code, out, err } = await project.idunn('rollback', 'site');
  assert.notEqual(code, 0, err + out);
  assert.match(err + out, /The rehearsal of site failed: site exited with code 1/);
  assert.equal(await (await fetch(await project.url())).text(), '2\n');
});

const withStart = (script: string): { 'compose.yaml': string } => ({
  'compose.yaml': `services:
  site:
    image: busybox
    init: true
    ports: ["127.0.0.1:8080:80"]
    volumes: ["data:/data"]
    command: [sh, -ec, '${script}']
volumes: { data: {} }
`,
});
const SERVE = 'exec httpd -f -h /data';

test('a version that starts on no copy needs consent once, and its failure is undone', { skip }, async (t) => {
  const online = (script: string) => withStart(`grep -q "^eth0.00000000" /proc/net/route; ${script}`);
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'site', online(SERVE));
  await project.firstUp();
  await project.must('exec', 'site', 'site', '--', 'sh', '-c', 'echo kept > /data/index.html');
  async function refused(...flags: string[]): Promise<string> {
    const { code, out, err } = await project.idunn('up', 'site', ...flags);
    assert.notEqual(code, 0, err + out);
    return (err + out).replaceAll(/\s+/g, ' ');
  }

  await project.commit(online('rm /data/index.html; exit 1'));
  assert.match(await refused('--yes', '--deploy-anyway'), /--accept unrehearsed/);
  assert.match(await refused('--accept', 'unrehearsed'), /restored the backup/);
  assert.equal(await (await fetch(await project.url())).text(), 'kept\n');

  await project.commit(online(`true; ${SERVE}`));
  await project.must('up', 'site', '--accept', 'unrehearsed');
  await project.commit(online(`true; true; ${SERVE}`));
  await project.must('up', 'site');
});

test('a rollback past the previous release asks before it deletes what is newer', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(
    fleet,
    'site',
    withStart(`rm -rf /data/orders; echo 1 > /data/index.html; ${SERVE}`),
  );
  await project.firstUp();
  const first = await project.commit({ README: 'The first version.' });
  await project.must('up', 'site');
  for (const version of [2, 3]) {
    await project.commit(withStart(`echo ${version} > /data/index.html; ${SERVE}`));
    await project.must('up', 'site');
  }
  await project.must('exec', 'site', 'site', '--', 'sh', '-c', 'mkdir /data/orders; cd /data/orders; touch a b c');

  const { code, out, err } = await project.idunn('rollback', 'site', '--to', first);
  assert.notEqual(code, 0, err + out);
  assert.match(err + out, /--accept\s+loss:data\/orders/);
  assert.equal((await fetch(`${await project.url()}/orders/a`)).status, 200);
  await project.must('rollback', 'site', '--to', first, '--accept', 'loss:data/orders');
  assert.equal(await (await fetch(await project.url())).text(), '1\n');
});
