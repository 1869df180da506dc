import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemTimers } from '@idunn/kernel';
import { Master } from './master.ts';

/** What HAProxy 3.2.26 answers when its configuration has a mistake and an earlier worker still drains. */
const ANSWERS: Readonly<Record<string, string>> = {
  reload: `Success=0
--
[NOTICE]   (10) : haproxy version is 3.2.26-1
[ALERT]    (10) : config : parsing [haproxy.cfg:3]: unknown keyword 'such' in 'global' section
[ALERT]    (10) : config : Fatal errors found in configuration.
`,
  'show proc': `#<PID>          <type>          <reloads>       <uptime>        <version>
10              master          2 [failed: 0]   0d00h00m02s     3.2.26-1
# workers
# old workers
12              worker          1               0d00h00m00s     3.2.26-1
11              worker          2               0d00h00m02s     3.2.26-1
`,
};

test('a failed reload is read from the answer, with its reason, and the newest worker goes on serving', async () => {
  await using work = await mkdtempDisposable('/tmp/imaster ');
  const socket = join(work.path, 'master.sock');
  const asked: string[] = [];
  await using server = createServer((client) =>
    client.once('data', (line) => {
      asked.push(String(line).trim());
      client.end(ANSWERS[String(line).trim()] ?? '');
    }),
  ).listen(socket);
  await once(server, 'listening');
  const master = new Master(socket, systemTimers);
  const before = await master.processes();
  assert.ok(before.ok);
  assert.deepEqual([before.value.current, before.value.old], [12, [11]]);
  const after = await master.reload(before.value);
  assert.match(after.ok ? '' : after.refusal.reason, /kept its old.* It said: config : parsing \[haproxy.cfg:3\]/);
  assert.deepEqual(asked, ['show proc', 'reload']);
});
