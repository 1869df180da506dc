import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { PageLink } from '@idunn/client';
import { browserOf, sendBrowser } from './browser.ts';
import { adviceOn } from './open.ts';

const LINK = 'http://127.0.0.1:17000/#link-1';
const as = (variables: Record<string, string>, root = false) => ({
  variable: (name: string) => variables[name],
  user: { name: 'ada', uid: 1_000 },
  root,
  isLinux: true,
});

test('a browser is started only where the person sits', () => {
  assert.equal(browserOf(as({ DISPLAY: ':0' })), 'xdg-open');
  assert.equal(browserOf(as({ BROWSER: 'firefox' })), 'firefox');
  assert.equal(browserOf(as({})), null);
  assert.equal(browserOf({ ...as({ BROWSER: 'firefox' }), isLinux: false }), null);
  assert.equal(browserOf(as({ DISPLAY: ':10', SSH_CONNECTION: 'a 1 b 22' })), null);
  assert.equal(browserOf(as({ DISPLAY: ':0', SUDO_USER: 'ada' }, true)), null);
});

test('the browser’s arguments hold no secret, and only our own user is sent on to the link', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-browser-'));
  const [program, seen] = [join(directory.path, 'browser.mjs'), join(directory.path, 'seen')];
  const script = `#!/usr/bin/env node
    import { writeFileSync } from 'node:fs';
    const { status, headers } = await fetch(process.argv[2], { redirect: 'manual' });
    writeFileSync(${JSON.stringify(seen)}, [process.argv[2], status, headers.get('location')].join(' '));
    process.exit(status === 303 ? 0 : 1);`;
  writeFileSync(program, script, { mode: 0o755 });
  const send = (uid: number, browser = program) =>
    sendBrowser(
      { after: () => () => undefined, user: { name: 'ada', uid } },
      browser,
      LINK,
      new AbortController().signal,
    );
  assert.equal(await send(userInfo().uid + 1), false);
  assert.match(readFileSync(seen, 'utf8'), /^http:\/\/127\.0\.0\.1:\d+\/ 403 $/);
  assert.equal(await send(userInfo().uid, join(directory.path, 'missing')), false);
  assert.equal(await send(userInfo().uid), true);
});

test('inside an ssh login, the advice names the forwarding', () => {
  const link = {
    url: LINK,
    actor: 'login:ada/page',
    roles: ['view'],
    expiresAt: '2027-01-31T12:10:00.000Z',
  } as PageLink;
  const advice = (environment: ReturnType<typeof as>, url = LINK) =>
    adviceOn({ ...link, url }, { environment }, true).join('\n');
  const overSsh = as({ SSH_CONNECTION: '192.0.2.1 50000 192.0.2.2 2222' });
  assert.match(advice(overSsh), /ssh -N -L 17000:127\.0\.0\.1:17000 -p 2222 ada@192\.0\.2\.2\n/);
  assert.match(advice(overSsh), /idunn --host ssh:\/\/ada@192\.0\.2\.2:2222 open/);
  assert.match(advice(as({ SUDO_USER: 'bo' }, true)), /ssh\+sudo:\/\/bo@SERVER open/);
  assert.doesNotMatch(advice(as({})), /ssh/);
  assert.doesNotMatch(advice(overSsh, 'https://idunn.example.org/#link-1'), /ssh/);
});
