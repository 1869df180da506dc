import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { DeployKey, PlanAnswer } from '@idunn/client';
import { NO_SSHD, sshServer } from '@idunn/drivers/testing';
import { makeFleet, refusalOf } from './lib/fleet.ts';
import { startSshd } from './lib/sshd.ts';

const TARGET = 'ghostlight';

test('one target, from a private origin and then from a clone with no origin', { skip: NO_SSHD }, async (t) => {
  const fleet = await makeFleet(t);
  const { repository, work } = fleet;
  const git = (...words: string[]): string =>
    execFileSync('git', ['-C', repository, ...words], { encoding: 'utf8' }).trim();
  const done = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, `${words.join(' ')}: ${out}${err}`);
    return out + err;
  };
  const refused = async (code: string, ...words: string[]): Promise<string> => {
    const up = await fleet.up(TARGET, ...words);
    assert.deepEqual([up.code, refusalOf(up.outcome).code], [3, code], JSON.stringify(up.outcome));
    return refusalOf(up.outcome).remedy;
  };
  const serving = async (): Promise<unknown> => {
    const status = await fleet.client.status();
    return status.ok && status.value.targets.find(({ target }) => target === TARGET)?.admitted?.revision;
  };
  const server = await sshServer(t, join(work, 'sshd'));
  const origin = `origin = "${server.url}${repository}"\ndeploy_key = { secret = "deploy-key" }`;
  await fleet.bind((text) => text.replace(/^origin = .*$/m, origin));
  await fleet.daemon();

  await t.test('each refusal gives the next step towards an ssh origin', async () => {
    assert.match(await refused('secret-not-set'), /idunn secret keygen ghostlight deploy-key/);
    const { publicKey } = JSON.parse(await done('secret', 'keygen', TARGET, '--json')) as DeployKey;
    assert.match((await fleet.idunn('secret', 'keygen', TARGET)).err, /secret-exists/);
    const [line = ''] = /host_keys = .*/.exec(await refused('source-host-key-unknown')) ?? [];
    await fleet.bind((text) => text.replace(origin, `${origin}\n${line}`));
    assert.ok(publicKey.startsWith((await refused('source-access-denied')).split(': ')[1] ?? '?'));
    await server.authorize(publicKey);
    await done('up', TARGET);
    const { source } = JSON.parse(await done('plan', TARGET, '--json')) as PlanAnswer;
    assert.deepEqual(source.credentials, [{ name: 'deploy-key', storedFor: TARGET }]);
    assert.match(await done('inspect', TARGET), /read with +deploy-key, stored/);
    assert.deepEqual(await readdir(join(fleet.runtime, 'deploy-keys')), []);
    const found = spawnSync('grep', ['-rlD', 'skip', '--exclude-dir=sshd', 'BEGIN OPENSSH', work], {
      encoding: 'utf8',
    });
    assert.equal(found.stdout, '');
  });

  await t.test('a clone is pushed only where the binding allows it, and only when it is clean', async () => {
    await refused('push-not-admitted', '--from', repository);
    await fleet.bind((text) => text.replace(/^origin = [^]*?^ref = .*$/m, 'push = true'));
    // The daemon never reads the clone.
    await chmod(repository, 0o700);
    assert.match(await refused('source-commit-missing'), /idunn up ghostlight --from/);
    await refused('push-repository-unusable', '--from', repository, '--ref', 'no-such-branch');
    await fleet.commit({ 'large.txt': randomBytes(200_000).toString('hex') });
    await writeFile(join(repository, 'large.txt'), 'changed');
    await refused('push-dirty', '--from', repository);
    git('checkout', '--quiet', 'large.txt');
    await writeFile(join(repository, 'notes.txt'), 'untracked');
    assert.match(
      await done('up', TARGET, '--from', repository),
      /Not tracked.*notes\.txt[^]*Pushed \d+(?:\.\d)? [kK]i?B/,
    );
    assert.equal(await serving(), git('rev-parse', 'HEAD'));
  });

  await t.test('only what is missing travels, and a pushed commit outlives its clone and the cache', async () => {
    const earlier = git('rev-parse', 'HEAD');
    await fleet.commit({ 'notes.txt': 'tracked' });
    assert.match(await done('plan', TARGET, '--from', repository), /pushed from a clone[^]*Pushed \d{3} bytes/);
    assert.equal((await fleet.up(TARGET)).outcome.outcome, 'unchanged');
    // As a pipeline does it: from a shallow checkout, over ssh, with a key that may only deploy.
    const sshd = await startSshd(t);
    const pipeline = sshd.identity('ci');
    await done('access', 'add', TARGET, 'ci', join(sshd.laptop, 'ci.pub'), '--file', sshd.authorizedKeys);
    const newest = await fleet.commit({ 'notes.txt': 'from a pipeline' });
    git('clone', '--quiet', '--depth=1', `file://${repository}`, join(sshd.laptop, 'checkout'));
    const job = await sshd.start(pipeline, ['idunn', 'up', TARGET, '--from', 'checkout']).ended;
    assert.equal(job.code, 0, job.out + job.err);
    for (const gone of [repository, join(work, 'cache/git')]) await rm(gone, { recursive: true });
    assert.match(await done('verify', TARGET, '--source'), new RegExp(`commit ${newest} `));
    await done('rollback', TARGET);
    assert.equal(await serving(), earlier);
    await done('restart', TARGET);
    assert.match(await done('plan', TARGET), new RegExp(`source +${newest.slice(0, 7)}`));
    await done('remove', TARGET, '--confirm', TARGET);
    assert.ok(!existsSync(join(work, 'state/pushes', TARGET)));
  });
});
