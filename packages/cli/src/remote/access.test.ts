import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { daemonUnreachable } from '@idunn/client';
import { run } from '../run.ts';
import { refuseWith, stage } from '../testing/stage.ts';

const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHk1c9bTQy0mJ3oX7uVw2LrE5dNfA8sKpZ4gYhB6xWqC';

test('a key is added while the daemon is away, but not for a user who may not ask it', async (t) => {
  for (const [code, exit, says] of [
    ['ENOENT', 0, /IDUNN_HOST=ssh:\/\/ada@SERVER/],
    ['EACCES', 1, /with sudo/],
  ] as const) {
    const answers = { 'GET /v1/version': refuseWith(daemonUnreachable('operator.sock', { code })) };
    const { environment, out, err, fleet } = await stage(t, answers);
    const secretInput = () => Promise.resolve(Buffer.from(KEY));
    assert.equal(await run(environment(['access', 'add', 'ghostlight', 'github'], { secretInput })), exit);
    assert.match([...out, ...err].join(''), says);
    assert.equal(existsSync(join(fleet, '.ssh/authorized_keys')), exit === 0);
  }
});
