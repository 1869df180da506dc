import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { answered } from '@idunn/client';
import { portsFor, startRelay } from './relay.ts';

const responseWith = (statusCode: number) =>
  Object.assign(Readable.from([]), { statusCode, headers: {} }) as IncomingMessage;

test('the relay names its server to the page, but not to a site that the daemon refuses', async (t) => {
  const relay = await startRelay(
    {
      relayPage: ({ url }) => Promise.resolve(answered(responseWith(Number(url.slice(1))))),
      connectToLook: () => assert.fail('no request names a copy'),
    },
    portsFor(import.meta.url),
  );
  assert.ok(relay.ok);
  t.after(() => relay.value.close());
  const hostAfter = async (status: number) =>
    (await fetch(`http://127.0.0.1:${relay.value.port}/${status}`)).headers.get('idunn-ssh-host');
  assert.equal(await hostAfter(200), null);
  relay.value.sshHost = 'ssh://root@web1';
  assert.equal(await hostAfter(200), 'ssh://root@web1');
  assert.equal(await hostAfter(403), null);
});
