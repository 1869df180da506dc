import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { LOGIN, startRegistry } from '../../proofs/lib/registry.ts';
import { makeFleet, refusalOf } from './lib/fleet.ts';
import { until } from './lib/until.ts';
import { json, type VersionAnswer } from './lib/world.ts';

const TARGET = 'ghostlight';
const SBOM = { bomFormat: 'CycloneDX', specVersion: '1.6', components: [{ purl: 'pkg:npm/%40acme/pad@1.3.0' }] };
const FORBIDDEN = 'sbom.forbidden = ["pkg:npm/@acme/pad"]';
const skip = !existsSync('/usr/bin/docker-registry') && 'docker-registry is not installed';

test('a package is deployed, kept and stopped as its policy says', { skip }, async (t) => {
  const [fleet, registry] = await Promise.all([makeFleet(t), startRegistry(t, 'token')]);
  const host = `127.0.0.1:${registry.port}`;
  const [logins = '', key = '', sbom = '', draft = ''] = ['logins', 'key', 'sbom', 'draft'].map((one) =>
    join(fleet.work, one),
  );
  await writeFile(logins, JSON.stringify({ auths: { [host]: LOGIN } }));
  await writeFile(sbom, JSON.stringify(SBOM));
  await appendFile(join(fleet.directory, 'fleet.toml'), `[registry]\nauth_file = "${logins}"\n`);
  await mkdir(join(fleet.directory, 'policies'), { recursive: true });
  const trust = async (...lines: string[]): Promise<void> => {
    await writeFile(draft, ['schema = "idunn.policy/v1"', '[trust]', ...lines].join('\n'));
    await rename(draft, join(fleet.directory, 'policies/web.toml'));
  };
  const said = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out;
  };
  const entryIn = (text: string): string => /\[trust\]: (.*)/.exec(text)?.[1] ?? assert.fail(text);
  const refused = async () => refusalOf((await fleet.up(TARGET)).outcome);
  const status = async () => {
    const answer = await fleet.client.status(TARGET);
    return answer.ok ? answer.value.targets[0] : undefined;
  };
  const incident = (code: string) => until(status, (one) => one?.incidents.some((open) => open.code === code) === true);
  const pid = async (): Promise<number> => (await json<VersionAnswer>(fleet.url, '/version')).pid;

  await trust('refs = ["refs/heads/release"]');
  await fleet.bind((text) => `policy = "web"\n${text}`);
  await fleet.daemon();
  const { code, remedy } = await refused();
  assert.deepEqual([code, remedy.split(': ').at(-1)], ['source-untrusted', '"refs/heads/main"']);
  const origin = [`sources = ["${fleet.repository}"]`, 'refs = ["refs/heads/main"]'];
  await trust(...origin);
  await said('up', TARGET);

  const publishers = entryIn(await said('key', 'publisher', key));
  const builders = entryIn(await said('key', 'show', 'authority'));
  const push = (...words: string[]) => said('release', 'push', TARGET, `${host}/acme/web:stable`, ...words);
  const source = `[source]\npackage = "${host}/acme/web"\ntag = "stable"\n\n`;
  await push('--sign-with', key, '--sbom', sbom);
  await fleet.bind((text) => text.replace(/\[source\][^]*?(?=\[(?:interpreter|workload))/, source));
  const missing = await refused();
  assert.equal(missing.code, 'trust-missing');
  assert.equal(`builders = [${/\{.*\}/.exec(missing.remedy)?.[0]}]`, builders);
  await trust(publishers, builders, ...origin, 'sbom = {}');
  await said('up', TARGET);
  const build = (await status())?.admitted?.build ?? '';
  assert.match(
    await said('release', 'show', build),
    /passes the policy web\n.*publisher[^]*urn:idunn:fleet:[^]*1 components/,
  );

  await trust(publishers, FORBIDDEN);
  await incident('trust-lapsed');
  assert.equal((await refused()).code, 'sbom-forbidden');
  await said('release', 'retire', build);
  const admit = await fleet.idunn('release', 'admit', build, '--reason', 'try');
  assert.match(admit.out + admit.err, /sbom-forbidden/);

  await trust('lapsed = "stop"', 'publishers = [');
  await incident('policy-unreadable');
  const before = await pid();
  process.kill(before, 'SIGKILL');
  const after = await until(
    () => pid().catch(() => before),
    (one) => one !== before,
  );

  await trust('lapsed = "stop"', publishers, FORBIDDEN);
  const stopped = await until(status, (one) => one?.down !== undefined);
  assert.match(stopped?.down?.reason ?? '', /lists pkg:npm\/%40acme\/pad@1.3.0/);
  assert.deepEqual([existsSync(`/proc/${after}`), (await fetch(fleet.url)).status], [false, 503]);
  await trust(builders);
  await said('release', 'admit', build, '--reason', 'reviewed');
  await said('up', TARGET);
  assert.notEqual(await pid(), after);
});
