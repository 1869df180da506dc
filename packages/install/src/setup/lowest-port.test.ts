import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { lowestPort } from './lowest-port.ts';
import { PORTS } from './model.ts';

test('the port at boot is that of the last file by name, and of two with one name the first directory’s', async () => {
  await using work = await mkdtempDisposable(join(tmpdir(), 'idunn-ports-'));
  const directories = ['etc', 'lib'].map((name) => join(work.path, name));
  for (const directory of directories) await mkdir(directory);
  const rows = [
    ['etc/10.conf', `# ${PORTS.key}=1`, 1_024],
    ['etc/20.conf', `${PORTS.key} = 80\r\n`, 80],
    ['lib/20.conf', `${PORTS.key}=2`, 80],
    ['etc/30.conf.old', `${PORTS.key}=3`, 80],
    ['lib/30.conf', `-${PORTS.key.replaceAll('.', '/')}=443`, 443],
  ] as const;
  for (const [file, text, port] of rows) {
    await writeFile(join(work.path, file), text);
    assert.equal((await lowestPort(directories)).atBoot, port, file);
  }
});
