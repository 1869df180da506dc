// The snapshots of a project's deployments store only the changed blocks of a large file.

import assert from 'node:assert/strict';
import { readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Backups } from '@idunn/client';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { GUESTBOOK, guestbookPage } from './lib/guestbook.ts';

const skip = await enterComposeHost();

test('a large file that changes in place costs its changed blocks, and comes back whole', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', GUESTBOOK);
  await project.must('up', 'shop', '--yes', '--allow-root', '--website', 'web:80');
  async function inSidecar(line: string): Promise<string> {
    const { sidecar } = await project.containers();
    return docker('exec', sidecar?.id ?? '', 'sh', '-c', line);
  }
  const describe = (): Promise<string> => inSidecar('md5sum /entries/table; stat -c "%s %Y" /entries/table');
  const write = (blocks: string): Promise<string> =>
    inSidecar(`dd if=/dev/urandom of=/entries/table bs=8192 conv=notrunc ${blocks}`);
  async function deploy(page: string): Promise<string> {
    await project.commit(guestbookPage(page));
    await project.must('up', 'shop');
    const { backups }: Backups = JSON.parse(await project.must('backup', 'shop', '--list', '--json'));
    const file = backups.find((one) => one.file.endsWith('_deployment.parts'))?.file ?? assert.fail();
    // This waits until the backup is packed.
    await project.must('backup', 'shop', '--verify', file);
    return file;
  }

  await write('count=2500');
  const first = await deploy('two');
  await write('count=3 seek=100');
  const second = await deploy('three');
  await write('count=4 seek=2498');
  const expected = await describe();
  const third = await deploy('four');

  const { files } = JSON.parse(await readFile(join(third, 'deltas.json'), 'utf8'));
  assert.deepEqual(
    files[0].layers.map(({ blocks }: { blocks: number }) => blocks),
    [3, 4],
  );
  // The three snapshots and the shared directory all have the one packed copy.
  const statuses = await Promise.all((await readdir(third)).map((name) => stat(join(third, name))));
  assert.deepEqual(
    statuses.filter(({ size }) => size > 100_000).map(({ nlink }) => nlink >= 4),
    [true],
  );

  for (const file of [first, second]) await rm(file, { recursive: true });
  for (const only of [[], ['--path', 'entries/table']]) {
    await write('count=9');
    await project.must('restore', 'shop', '--from', third, ...only);
    assert.equal(await describe(), expected);
  }
});
