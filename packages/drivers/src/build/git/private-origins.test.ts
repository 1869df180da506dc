import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { chmod, copyFile, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Outcome, ok, type Refusal } from '@idunn/kernel';
import type { OriginAccess } from '@idunn/release';
import { namesIn } from '@idunn/system/files';
import { bench, codeOf, valueOf } from './testing/bench.ts';
import { keyPair, NO_SSHD, smartServer, sshServer } from './testing/git-servers.ts';
import { certificates } from './testing/https-origin.ts';
import { temporary } from './testing/repository.ts';

const TOKEN = 'glpat-0123456789abcdefghij';
const BASIC = Buffer.from(`x-access-token:${TOKEN}`).toString('base64');
const credential = { name: 'credential', storedFor: 'app' };

/** A source whose every origin is entered with `now.access` and the secret `now.secret`. */
async function privateBench(t: TestContext) {
  const own = await temporary(t);
  const now = {
    secret: '',
    access: { credential, tokenUser: 'x-access-token', hostKeys: [], caFile: null } as OriginAccess,
  };
  const keys = join(own, 'keys');
  const privateOrigins = {
    access: () => now.access,
    readSecret: () => Promise.resolve(ok(Buffer.from(now.secret))),
    ssh: { find: (program: string) => `/usr/bin/${program}`, keys },
  };
  const grant = (more: Partial<OriginAccess>) => Object.assign(now.access, more);
  return { ...(await bench(t, 'sha1', { privateOrigins })), own, now, keys, grant };
}

function refusalOf(outcome: Outcome<unknown>, code: string): Refusal {
  assert.ok(!outcome.ok && outcome.refusal.code === code, JSON.stringify(outcome));
  return outcome.refusal;
}

test('ssh: the host key is pinned, the deploy key lets in, and each refusal says what to add', {
  skip: NO_SSHD,
}, async (t) => {
  const { own, root, repository, first, now, keys, grant, resolve, stage, cache, paths } = await privateBench(t);
  const server = await sshServer(t, join(own, 'sshd'));
  const [key, other] = [await keyPair(join(own, 'key')), await keyPair(join(own, 'other'))];
  const served = join(root, "it's 100% $(mine)!.git");
  await repository.git('clone', '--quiet', '--bare', repository.path, served);
  const over = () => resolve({ origin: `${server.url}${encodeURI(served)}` });
  const fingerprint = execFileSync('ssh-keygen', ['-lf', join(own, 'sshd/host.pub')], { encoding: 'utf8' }).split(
    ' ',
  )[1];
  now.secret = key.secret;

  for (const [hostKeys, code] of [
    [[], 'source-host-key-unknown'],
    [[other.half], 'source-host-key-changed'],
  ] as const) {
    grant({ hostKeys });
    const { reason, remedy } = refusalOf(await over(), code);
    assert.ok(reason.endsWith(`key ${fingerprint}.`), reason);
    assert.ok(remedy.endsWith(`host_keys = ["${server.hostKey}"]`), remedy);
  }
  grant({ hostKeys: [other.half, server.hostKey] });
  await server.authorize(other.half);
  assert.ok(refusalOf(await over(), 'source-access-denied').remedy.endsWith(key.half));

  await server.authorize(key.half);
  now.secret = `\uFEFF${key.secret.trim().replaceAll('\n', '\r\n')}`;
  const resolved = valueOf(await over());
  assert.equal(resolved.facts.commit, first);
  await rm(cache, { recursive: true });
  valueOf(await stage(resolved));
  assert.match(await readFile(join(paths.tree, 'src/main.js'), 'utf8'), /console/);
  assert.deepEqual(await namesIn(keys), []);

  now.secret = (await keyPair(join(own, 'locked'), '-N', 'a passphrase')).secret;
  assert.match(refusalOf(await over(), 'source-credential-invalid').reason, /it has a passphrase/);
});

test('ssh: a submodule is fetched with the key, also where only root can go', { skip: NO_SSHD }, async (t) => {
  const { own, root, repository, first, now, grant, resolve, stage, paths } = await privateBench(t);
  const server = await sshServer(t, join(own, 'sshd'));
  const key = await keyPair(join(own, 'key'), '-t', 'ecdsa', '-m', 'PEM');
  await server.authorize(key.half);
  now.secret = key.secret;
  grant({ hostKeys: [server.hostKey] });
  await repository.git('update-index', '--add', '--cacheinfo', `160000,${first},lib`);
  await repository.git('commit', '--quiet', '-m', 'a submodule');
  await chmod(root, 0o700);
  const origin = `${server.url}${repository.path}`;
  valueOf(
    await stage(valueOf(await resolve({ origin, submodules: [{ path: 'lib', origin, ref: 'refs/heads/main' }] }))),
  );
  assert.match(await readFile(join(paths.tree, 'lib/src/main.js'), 'utf8'), /console/);
});

/** The words of all that this process has started, and of all that those have. */
function wordsBelow(pid = String(process.pid)): string {
  try {
    const tasks = readdirSync(`/proc/${pid}/task`);
    const children = tasks.flatMap(
      (task) => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').match(/\d+/g) ?? [],
    );
    return [readFileSync(`/proc/${pid}/cmdline`, 'utf8'), ...children.map((child) => wordsBelow(child))].join('\n');
  } catch {
    return '';
  }
}

test('https: the token goes to its server alone, and a redirect is followed there or named', async (t) => {
  const { own, root, repository, first, now, grant, resolve, objects } = await privateBench(t);
  await repository.git('clone', '--quiet', '--bare', repository.path, join(root, 'app.git'));
  const caFile = join(own, 'ca.pem');
  await copyFile(certificates, caFile);
  const elsewhere: unknown[] = [];
  const other = await smartServer(t, root, ({ url }) => elsewhere.push(url) < 0);
  const moves: Record<string, string> = { old: '/app', app: '/app.git', away: `${other}/app.git`, loop: '/loop' };
  let words = '';
  const url = await smartServer(t, root, ({ url: asked = '', headers }, response) => {
    const [, name = '', rest] = /^\/([^/]+)(.*)/.exec(asked) ?? [];
    words += wordsBelow();
    if (headers.authorization !== `Basic ${BASIC}`) response.writeHead(401, { 'www-authenticate': 'Basic' }).end();
    else if (name === 'echo') response.writeHead(500, { 'content-type': 'text/plain' }).end(`${TOKEN} ${BASIC}`);
    else if (name === 'login') response.writeHead(302, { location: '/sign_in?state=private' }).end();
    else if (name in moves) response.writeHead(301, { location: `${moves[name]}${rest}` }).end();
    return response.writableEnded;
  });
  const over = (name: string) => resolve({ origin: `${url}/${name}` });

  now.secret = `${TOKEN}\r\n`;
  assert.match(refusalOf(await over('app.git'), 'source-unreachable').reason, /certificate/);
  grant({ caFile });
  for (const name of ['app.git', 'app', 'old']) assert.equal(valueOf(await over(name)).facts.commit, first, name);
  assert.ok(
    refusalOf(await over('away'), 'source-redirected').reason.includes(`to ${other}/app.git, which is another`),
  );
  assert.ok(refusalOf(await over('login'), 'source-redirected').reason.includes(`to ${url}/sign_in, which is no`));
  assert.match(refusalOf(await over('loop'), 'source-redirected').reason, /after 5 other redirects/);
  assert.deepEqual(elsewhere, []);

  const echoed = JSON.stringify(await over('echo'));
  assert.match(echoed, /\[redacted\] \[redacted\]/);
  assert.match(words, /git-remote-https/);
  for (const text of [echoed, words, await readFile(join(objects, 'config'), 'utf8')]) {
    assert.ok(!text.includes(TOKEN) && !text.includes(BASIC));
  }

  now.secret = 'revoked';
  assert.match(refusalOf(await over('app.git'), 'source-access-denied').reason, /does not accept the token credential/);
  now.secret = 'two\nlines';
  assert.equal(codeOf(await over('app.git')), 'source-credential-invalid');
  grant({ credential: null });
  assert.match(refusalOf(await over('app.git'), 'source-access-denied').remedy, /token = \{ secret = "git-token" \}/);
});
