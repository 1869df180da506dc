import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { test } from 'node:test';
import { installationsOf } from '@idunn/system';
import { grantOf } from '../../build/bubblewrap/testing/sandbox.ts';

test('a preview sees the installations of its programs, and nothing else beside them', async () => {
  await using top = await mkdtempDisposable('/tmp/idunn-programs-');
  const at = (path: string): string => join(top.path, path);
  const files = 'home/bin/tool home/.ssh/key node/bin/node node/lib/node_modules/npm/bin/npm.js node/etc/npmrc';
  for (const file of `${files} pyenv/shims/python state/bin/tool ca.pem`.split(' ')) {
    await mkdir(dirname(at(file)), { recursive: true });
    await writeFile(at(file), '');
  }
  await symlink(at('node/lib/node_modules/npm/bin/npm.js'), at('home/bin/npm'));
  const environment = { PATH: `${at('pyenv/shims')}:${at('state/bin')}`, SSL_CERT_FILE: at('ca.pem') };
  const grant = grantOf({ allowedPrograms: { npm: at('home/bin/npm') }, environment });
  const shown = (await installationsOf(grant, [], [at('state')])).map((one) => relative(top.path, one.destination));
  assert.deepEqual(
    shown.filter((path) => !path.startsWith('..')),
    ['ca.pem', 'home/bin', 'node/bin', 'node/lib', 'pyenv'],
  );
});
