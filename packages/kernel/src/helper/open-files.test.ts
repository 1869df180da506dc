import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

test('Node’s error for a collected file handle is told from other uncaught errors', () => {
  const program = `import { open } from 'node:fs/promises';
    import { isCollectedHandle } from '${import.meta.resolve('./open-files.ts')}';
    process.on('uncaughtException', (error) => console.log(isCollectedHandle(error)));
    await open(process.execPath).then(() => {});
    setImmediate(() => {
      gc();
      setImmediate(() => {});
      throw new Error('another');
    });`;
  const output = execFileSync(process.execPath, ['--expose-gc', '--input-type=module', '--eval', program]);
  assert.equal(String(output), 'false\ntrue\n');
});
