import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { User } from './lib/user.ts';

const user = new User();
after(() => user.leave());

test('the libraries are installed alone', async () => {
  const project = mkdtempSync(join(user.work, 'project-'));
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  for (const [name, word] of [
    ['@idunn/workload', 'Idunn'],
    ['@idunn/client', 'createClient'],
    ['@idunn/ladder', 'parseLadder'],
  ]) {
    await user.run(project, 'npm', 'install', await user.pack('--workspace', name ?? ''));
    const code = `import * as library from '${name}'; console.log(typeof library.${word});`;
    assert.equal(await user.run(project, process.execPath, '--input-type=module', '--eval', code), 'function');
  }
  assert.deepEqual(readdirSync(join(project, 'node_modules/@idunn')), ['client', 'ladder', 'workload']);
});
