import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readdir, readFile, rename, symlink, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { LOGIN, startRegistry } from '../../proofs/lib/registry.ts';
import { echoOf, fleetWithAgent } from './lib/granting-agent.ts';
import { IS_ROOT } from './lib/users.ts';

const MIB = 1_048_576;

/** A relay between the agent and the hub, which can cut the link once after some bytes. */
function cuttingRelay(t: TestContext) {
  const link = { bytes: 0, cutAt: Infinity };
  async function via(url: string): Promise<string> {
    const server = createServer((agent) => {
      const hub = connect(Number(new URL(url).port), '127.0.0.1');
      const cut = (): void => void [agent.destroy(), hub.destroy()];
      agent.pipe(hub).pipe(agent);
      for (const socket of [agent, hub]) {
        socket.setNoDelay().on('error', cut).on('close', cut);
        socket.on('data', ({ length }: Buffer) => {
          link.bytes += length;
          if (link.bytes < link.cutAt) return;
          link.cutAt = Infinity;
          cut();
        });
      }
    });
    t.after(() => void server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }
  /** Answers the bytes that crossed the link during `work`. */
  async function traffic(work: () => Promise<unknown>, cutAfter = Infinity): Promise<number> {
    Object.assign(link, { bytes: 0, cutAt: cutAfter });
    await work();
    assert.equal(link.cutAt, Infinity, 'the link was not cut');
    return link.bytes;
  }
  return { via, traffic };
}

test('commits and builds travel between the daemon and an agent', { skip: !IS_ROOT }, async (t) => {
  const { via, traffic } = cuttingRelay(t);
  const { fleet, home, said, grant, bind } = await fleetWithAgent(t, '', via);
  const plain = await readFile(join(fleet.directory, 'bindings/echo.toml'), 'utf8');
  const admitted = async () => {
    const answer = await fleet.client.releases('echo');
    return (
      (answer.ok && answer.value.releases.find(({ role }) => role === 'admitted')) || assert.fail('none is admitted')
    );
  };
  const sealed = async (path: string) => readFile(join(home, 'releases', (await admitted()).release.slice(7), path));
  const push = (code: number) => said(code, 'up', 'echo', '--from', fleet.repository);
  const [dist, data] = [join(fleet.work, 'dist'), randomBytes(2 * MIB)];

  await t.test('a repository without an origin is deployed, also over a link that breaks', async () => {
    await bind((text) => text.replace(/^origin = .*\nref = .*/m, 'push = true'));
    await fleet.commit({ 'echo/data': data.toString('base64') });
    assert.match(await push(3), /agent-not-granted[^]*powers = \["uploads"\]/);
    await grant('uploads');
    await traffic(() => push(0), MIB);
    assert.equal(String(await sealed('app/data')), data.toString('base64'));
    assert.equal(JSON.parse(await said(0, 'verify', 'echo', '--json')).verdict, 'ok');
  });

  await t.test('the next push sends only what is new, and an earlier commit can be built again', async () => {
    const { commit } = await admitted();
    await fleet.commit({ 'echo/main.mjs': echoOf('second') });
    assert.ok((await traffic(() => push(0))) < MIB);
    assert.match(String(await sealed('app/main.mjs')), /second/);
    await bind((text) => `${text}\n[limits]\nopen_files = 999\n`);
    await said(0, 'up', 'echo', '--ref', commit);
    assert.match(String(await sealed('app/main.mjs')), /first/);
  });

  await t.test('a prebuilt artifact is uploaded once, and no copy of the upload stays', async () => {
    await bind(() => `${plain}\n[prebuilt]\nupload = true\n`);
    await mkdir(dist);
    await writeFile(join(dist, 'main.mjs'), echoOf('prebuilt'));
    await writeFile(join(dist, 'data'), data);
    await symlink('data', join(dist, 'latest'));
    await traffic(() => said(0, 'up', 'echo', '--artifact', `app=${dist}`), MIB);
    assert.ok(data.equals(await sealed('app/latest')));
    for (const root of [home, fleet.work]) assert.deepEqual(await readdir(join(root, 'cache/prebuilt/echo')), []);
    const before = await admitted();
    await bind((text) => `${text}\n[limits]\nopen_files = 998\n`);
    await said(0, 'up', 'echo');
    assert.notEqual((await admitted()).release, before.release);
  });

  let exported = { build: '', commit: '', directory: '' };
  await t.test('a build is exported from the agent’s machine', async () => {
    const { build } = await admitted();
    const codeOf = async () => fleet.client.exportBuild(build).then((answer) => answer.ok || answer.refusal.code);
    assert.equal(await codeOf(), 'agent-not-granted');
    await grant('uploads', 'export');
    await traffic(async () => assert.equal(await codeOf(), 'agent-silent'), MIB);
    await said(0, 'verify', 'echo');
    const answer = await fleet.client.exportBuild(build);
    assert.ok(answer.ok, JSON.stringify(answer));
    exported = answer.value;
    assert.ok(data.equals(await readFile(join(exported.directory, 'artifacts/app/latest'))));
  });

  const skip = !existsSync('/usr/bin/docker-registry') && 'docker-registry is not installed';
  await t.test('its package is pushed, and passes a policy that names the builder', { skip }, async (inner) => {
    const host = `127.0.0.1:${(await startRegistry(inner, 'token')).port}`;
    const logins = join(fleet.work, 'logins');
    await writeFile(logins, JSON.stringify({ auths: { [host]: LOGIN } }));
    for (const file of [join(fleet.directory, 'fleet.toml'), join(fleet.work, 'agent/agent.toml')]) {
      await appendFile(file, `[registry]\nauth_file = "${logins}"\n`);
    }
    await said(0, 'release', 'push', 'echo', `${host}/acme/echo:stable`);
    const source = `[source]\npackage = "${host}/acme/echo"\ntag = "stable"\n\n`;
    await bind(() => plain.replace(/\[source\][^]*?(?=\[interpreter)/, source));
    const { remedy } = JSON.parse((await said(3, 'up', 'echo', '--json')).trim().split('\n').at(-1) ?? '').refusal;
    const policy = `schema = "idunn.policy/v1"\n[trust]\nbuilders = [${/\{.*\}/.exec(remedy)?.[0]}]\n`;
    await mkdir(join(fleet.directory, 'policies'), { recursive: true });
    await writeFile(join(fleet.directory, 'policies/echo.toml'), policy);
    await bind((text) => `policy = "echo"\n${text}`);
    await said(0, 'up', 'echo');
    assert.equal((await admitted()).build, exported.build);
    await said(0, 'release', 'push', 'echo', `${host}/acme/copy:stable`);
  });

  await t.test('after a removal has cleared both machines, an imported build runs there', async () => {
    const kept = join(fleet.work, 'export');
    await rename(exported.directory, kept);
    await said(0, 'down', 'echo');
    await said(0, 'remove', 'echo', '--confirm', 'echo');
    for (const root of [home, fleet.work]) assert.equal(existsSync(join(root, 'state/pushes/echo')), false);
    const file = join(fleet.work, 'authorizer');
    const authorizer = JSON.parse(await said(0, 'key', 'authorizer', file, '--json')).publicKey;
    const builder = /key = "(.*)"/.exec(await said(0, 'key', 'show', 'authority'))?.[1];
    const source = `[source]\nselection = "signed-authorization"
authorizers = ["${authorizer}"]\nbuilders = ["${builder}"]`;
    await writeFile(join(fleet.directory, 'bindings/echo.toml'), plain.replace('[source]', source));
    assert.ok((await fleet.client.takeBuild('echo', kept)).ok);
    await said(0, 'authorize', 'echo', '--key', file, '--commit', exported.commit, '--build', exported.build);
    await traffic(() => said(0, 'up', 'echo'), MIB);
    assert.match(String(await sealed('app/main.mjs')), /prebuilt/);
  });
});
