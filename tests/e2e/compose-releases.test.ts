// What every release has, for a Compose project: packages, trust, contracts, operation ids and revocation.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { LOGIN, startRegistry } from '../../proofs/lib/registry.ts';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, inEngine, type Project, projectAt } from './lib/compose-project.ts';

const skip = (await enterComposeHost()) || (!existsSync('/usr/bin/docker-registry') && 'docker-registry is missing');

const FILES = {
  '.gitignore': '.env\n',
  '.env': 'TOKEN=a-secret-of-the-builder\n',
  'index.html': 'first',
  'api.txt': 'one',
  Dockerfile: 'FROM busybox\nCOPY . /www\nCMD ["httpd", "-f", "-h", "/www"]\n',
  'compose.yaml': `services:
  web: { build: ., ports: ['8080:80'], init: true, env_file: [{ path: .env, required: false }] }
  worker: { image: busybox, command: sleep 1d, init: true }
`,
};

const page = async (project: Project): Promise<string> => (await fetch(await project.url())).text();
const imageOf = async (project: Project): Promise<string> =>
  docker('inspect', '--format={{.Image}}', (await project.containers())['web']?.id ?? '');
async function refusalOf(project: Project, ...words: string[]): Promise<string> {
  const { code, out, err } = await project.idunn(...words);
  assert.notEqual(code, 0, out + err);
  return out + err;
}
async function buildOf({ fleet }: Project): Promise<string> {
  const status = await fleet.client.status('shop');
  return (status.ok && status.value.targets[0]?.admitted?.build) || assert.fail('nothing is live');
}

test('a project’s release is pushed, trusted, compared and revoked like any other', { skip }, async (t) => {
  const [building, running, registry] = [await composeFleet(t), await composeFleet(t), await startRegistry(t, 'token')];
  const [host, logins, key] = [`127.0.0.1:${registry.port}`, join(building.work, 'logins'), join(building.work, 'key')];
  await writeFile(logins, JSON.stringify({ auths: { [host]: LOGIN } }));
  const settings = `[registry]\nauth_file = "${logins}"\n[checker.text]\nargv = ["/usr/bin/cmp", "{old}", "{new}"]\n`;
  for (const fleet of [building, running]) await appendFile(join(fleet.directory, 'fleet.toml'), settings);
  await Promise.all([building.daemon(), running.daemon()]);
  const ci = await addProject(building, 'shop', FILES);
  // This fleet has no repository.
  const shop = projectAt(running, 'shop', running.work);
  await ci.firstUp();
  const entryIn = (text: string): string => /\[trust\]: (.*)/.exec(text)?.[1] ?? assert.fail(text);
  const trusted = [await ci.must('key', 'publisher', key), await ci.must('key', 'show', 'authority')].map(entryIn);
  const push = ['release', 'push', 'shop', `${host}/acme/shop:stable`];
  await mkdir(join(running.directory, 'policies'), { recursive: true });
  const policy = ['schema = "idunn.policy/v1"', '[trust]', ...trusted].join('\n');
  await writeFile(join(running.directory, 'policies/shop.toml'), policy);
  const root = join(running.work, 'shop');
  await mkdir(root);
  const binding = `schema = "idunn.binding/v1"
target = "shop"
policy = "shop"
[source]
package = "${host}/acme/shop"
tag = "stable"
[compose]
website = "web:80"
grants = ["root"]
[state]
root = "${root}"
[route]
listen = { host = "127.0.0.1", port = 8099 }
[[compose.contract]]
kind = "text"
path = "api.txt"
`;
  const bindingFile = join(running.directory, 'bindings/shop.toml');

  await t.test('an image that may hold the builder’s .env, or a secret argument, is not pushed', async () => {
    assert.match(await refusalOf(ci, ...push), /build-of-project[^]*web may hold \.env/);
    const withArgument = `build: { context: ., args: { KEY: '\${TOKEN}', COLOUR: green } }`;
    const composeFile = FILES['compose.yaml'].replace('build: .', withArgument);
    await ci.commit({ '.dockerignore': '.env\n.git\n', 'compose.yaml': composeFile });
    await ci.must('up', 'shop');
    assert.match(await refusalOf(ci, ...push), /build-of-project[^]*build argument KEY\./);
    await ci.must('env', 'unset', 'shop', 'TOKEN', '--no-restart');
    await ci.must('env', 'set', 'shop', 'TOKEN=a-secret-of-the-builder', '--no-secret');
    await ci.must(...push);
    await ci.commit({ 'compose.yaml': FILES['compose.yaml'] });
    await ci.must('up', 'shop');
  });

  await t.test('another fleet runs the same image without Git, once its publisher has signed', async () => {
    const digestIn = (text: string): string => /digest +(\S+)/.exec(text)?.[1] ?? assert.fail(text);
    const [digest, image, build] = [digestIn(await ci.must(...push)), await imageOf(ci), await buildOf(ci)];
    await writeFile(bindingFile, binding);
    assert.match(await refusalOf(shop, 'up', 'shop'), /publisher-untrusted/);
    assert.equal(digestIn(await ci.must(...push, '--sign-with', key)), digest);
    // Both fleets share one Docker here, so it must first forget the image.
    await ci.must('down', 'shop');
    await docker('rmi', '--force', image);
    await shop.must('up', 'shop');
    assert.deepEqual([await page(shop), await imageOf(shop), await buildOf(shop)], ['first', image, build]);
    assert.match(await shop.must('release', 'show', build), /passes the policy shop\n.*publisher/);
    await shop.must('verify', 'shop');
  });

  await t.test('a binding without [compose] is told what the package holds', async () => {
    const other = binding.slice(0, binding.indexOf('[compose]')).replace('target = "shop"', 'target = "plain"');
    await writeFile(join(running.directory, 'bindings/plain.toml'), other);
    assert.match(await refusalOf(shop, 'up', 'plain'), /holds a Compose project/);
  });

  const first = await buildOf(shop);
  await t.test('a breaking contract and stale preconditions stop it, and an operation runs once', async () => {
    await ci.commit({ 'index.html': 'second', 'api.txt': 'two' });
    await ci.must('up', 'shop');
    await ci.must(...push, '--sign-with', key);
    const breaking = await refusalOf(shop, 'up', 'shop');
    const allow = /--allow-breaking \w[\w:]+/.exec(breaking)?.[0].split(' ') ?? assert.fail(breaking);
    assert.match(await refusalOf(shop, 'up', 'shop', ...allow, '--if-generation=1', '--if-state=1'), /state-changed/);
    assert.equal(await page(shop), 'first');
    const transaction = async (): Promise<string> =>
      /tx-\w+/.exec(await shop.must('up', 'shop', ...allow, '--operation-id=second'))?.[0] ?? assert.fail();
    assert.equal(await transaction(), await transaction());
    assert.equal(await page(shop), 'second');
  });

  await t.test('I13: a revoked build gives way, starts no more, and leaves no container', async () => {
    const revoke = async (build: string, how: string) => shop.must('release', 'revoke', build, '--reason', 'CVE', how);
    const second = await buildOf(shop);
    // Going back changes the contract too, so the checker must agree.
    const fleetFile = join(running.directory, 'fleet.toml');
    await writeFile(fleetFile, (await readFile(fleetFile, 'utf8')).replace('/usr/bin/cmp', '/usr/bin/true'));
    await revoke(second, '--replace');
    assert.equal(await page(shop), 'first');
    assert.match(await refusalOf(shop, 'up', 'shop'), /(?:release|source)-revoked/);
    assert.match(await revoke(first, '--stop'), /It has no route, lease or process left/);
    assert.deepEqual([(await fetch(await shop.url())).status, await inEngine(running, 'container')], [503, []]);

    await ci.must('release', 'revoke', second, '--reason', 'CVE', '--stop');
    assert.match(await refusalOf(ci, ...push), /release-revoked/);
    assert.match(await refusalOf(ci, 'up', 'shop', '--no-cache'), /source-revoked/);
  });
});
