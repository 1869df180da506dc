import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { docker, enterComposeHost, hostFile } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';

const skip = await enterComposeHost();

/** Every version after the first starts only on the data of all three places. */
const composeFile = (version: number, { folder, file, volume }: Record<string, string>, more = ''): string => `services:
  site:
    image: busybox
    init: true
    ports: ["127.0.0.1:8080:80"]
    volumes: ["${folder}:/config", "${file}:/settings", "old:/old"${more}]
    command:
      - sh
      - -ec
      - |
        test ${version} = 1 || { test -s /config/index.html; test -s /settings; test -s /old/entry; }
        test -e /old/entry || echo first > /old/entry
        echo ${version} >> /old/starts-${version}
        exec httpd -f -h /config
volumes: { old: { name: ${volume}, external: true } }
`;

test('D2: a folder, a file and an external volume are rehearsed, backed up and restored', { skip }, async (t) => {
  const places = { folder: hostFile('config'), file: hostFile('settings'), volume: `kept-${process.pid}` };
  const { folder, file, volume } = places;
  const read = (path: string): Promise<string> => readFile(path, 'utf8');
  await mkdir(join(folder, 'photos'), { recursive: true });
  for (const path of [file, join(folder, 'index.html'), join(folder, 'photos/a')]) await writeFile(path, 'good');
  await docker('volume', 'create', volume);
  const inVolume = (await docker('volume', 'inspect', '--format', '{{.Mountpoint}}', volume)).trim();
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'site', { 'compose.yaml': composeFile(1, places) });
  const refusal = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await project.idunn(...args);
    assert.notEqual(code, 0, err + out);
    return err + out;
  };
  const newest = async (): Promise<string> =>
    JSON.parse((await project.idunn('backup', 'site', '--list', '--json')).out).backups[0].file;
  const grants = [`host-path:${folder}`, `host-path:${file}`, `external-volume:${volume}`];
  await project.must('up', 'site', '--yes', '--allow-root', ...grants.map((grant) => `--grant=${grant}`));

  await project.commit({ 'compose.yaml': composeFile(2, places) });
  assert.doesNotMatch(await project.must('up', 'site'), /not rehearsed|stand-ins/i);
  assert.equal(await read(join(inVolume, 'starts-2')), '2\n', 'the copy has not written to the live volume');
  await project.must('backup', 'site');
  const restore = ['restore', 'site', '--from', await newest()];
  assert.doesNotMatch(await project.must('status', 'site'), /No backup holds/);

  await rm(join(folder, 'photos/a'));
  await project.must(...restore, '--path', join(folder, 'photos/a'));
  assert.equal(await read(join(folder, 'photos/a')), 'good');
  await rm(join(folder, 'photos'), { recursive: true });
  await project.must(...restore);
  assert.equal(await read(join(folder, 'photos/a')), 'good', 'adding what is missing needs no consent');

  for (const path of [file, join(folder, 'photos/new'), join(folder, 'index.html')]) await writeFile(path, 'later');
  const asked = await refusal(...restore);
  for (const name of [folder, file, volume]) assert.ok(asked.includes(`overwrite:${name}`), asked);
  assert.equal(await read(file), 'later');
  await project.must(...restore, '--path', join(folder, 'index.html'), `--accept=overwrite:${folder}`);
  assert.deepEqual([await read(join(folder, 'index.html')), await read(join(folder, 'photos/new'))], ['good', 'later']);
  const consents = [`overwrite:${folder}`, `overwrite:${file}`, `no-restore:${volume}`].map((one) => `--accept=${one}`);
  assert.match(await project.must(...restore, ...consents), new RegExp(`${volume} was not restored`));
  assert.deepEqual([await read(file), existsSync(join(folder, 'photos/new'))], ['good', false]);

  await project.must('restore', 'site', '--from', await newest(), ...consents);
  assert.equal(await read(join(folder, 'photos/new')), 'later', 'the restore has kept what it deleted');

  await project.commit({ 'compose.yaml': composeFile(3, places, ', "/var/spool:/spool"') });
  const question = await refusal('up', 'site', '--grant=host-path:/var/spool');
  assert.match(question, /\/var\/spool \(.*B\).* belongs to the system[^]*no-backup:\/var\/spool/);
  await project.must('up', 'site', '--grant=host-path:/var/spool', '--accept=no-backup:/var/spool');
  assert.match(await project.must('status', 'site'), /No backup holds \/var\/spool\./);
});
