import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { probeRedisWrites } from './write-probe.ts';

const skip = !existsSync('/usr/bin/redis-server') && 'it needs Redis';

test('the probe finds each refusal of a real Redis, and writes nothing', { skip }, async (t) => {
  const cwd = await mkdtemp(join(tmpdir(), 'idunn-redis-'));
  const path = join(cwd, 'socket');
  const server = spawn('/usr/bin/redis-server', ['--port', '0', '--unixsocket', path, '--requirepass', 'pw'], { cwd });
  t.after(() => (server.kill('SIGKILL'), removeTree(cwd)));
  const lines = createInterface({ input: server.stdout });
  const logged = (text: RegExp) =>
    new Promise((resolve) => lines.on('line', (line) => text.test(line) && resolve(line)));
  const redis = (command: string): string =>
    execFileSync('/usr/bin/redis-cli', ['-s', path, ...command.split(' ')], {
      env: { REDISCLI_AUTH: 'pw' },
    }).toString();
  async function found(password = 'pw'): Promise<string> {
    const writes = await probeRedisWrites({ path }, password);
    return writes.kind === 'seen' ? `${writes.value.refusal} ${writes.value.refusedForMemory}` : writes.kind;
  }
  await logged(/ready to accept/i);

  assert.equal(await found(), 'null 0');
  assert.match(redis('info persistence'), /rdb_changes_since_last_save:0/);
  assert.equal(await found('wrong'), 'unknown');
  for (const [refusal, cause, remedy] of [
    ['OOM', 'config set maxmemory 1', 'config set maxmemory 0'],
    ['READONLY', 'replicaof 127.0.0.1 0', 'replicaof no one'],
    ['NOREPLICAS', 'config set min-replicas-to-write 1', 'config set min-replicas-to-write 0'],
  ] as const) {
    redis(cause);
    assert.equal(await found(), `${refusal} 1`);
    redis(remedy);
    assert.equal(await found(), 'null 1');
  }
  await mkdir(join(cwd, 'dump.rdb'));
  redis('bgsave');
  await logged(/Background saving error/);
  assert.equal(await found(), 'MISCONF 1');
  server.kill('SIGKILL');
  await once(server, 'exit');
  assert.equal(await found(), 'unknown');
});
