import assert from 'node:assert/strict';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { absent, digestBytes, type Outcome, seen } from '@idunn/kernel';
import { releaseDirectory } from '@idunn/release';
import { value } from './lib/rig.ts';
import { NEVER, siteRig } from './lib/sites.ts';

const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);
const NOT_ROOT = process.geteuid?.() === 0 ? false : 'it takes root';

function overwrite(file: string, text: string): void {
  chmodSync(file, 0o644);
  writeFileSync(file, text);
  chmodSync(file, 0o444);
}

test('a release is laid out for any user whatever the umask, and no route starts no server', async (t) => {
  const { directory, plan, deploy, daemon } = await siteRig(t, null);
  const source = join(directory, 'config.json');
  writeFileSync(source, '{"a":1}');
  assert.deepEqual(await daemon().driver.link(plan), absent);
  const umask = process.umask(0o077);
  t.after(() => process.umask(umask));
  const release = await deploy({ 'a b/é.html': 'one' }, { carry: { source, destination: 'config.json' } });
  assert.equal(release.served, null);
  assert.equal(daemon().server.link.standing().kind, 'untried');
  assert.deepEqual(await daemon().driver.link(plan), seen({ kind: 'release', id: release.id }));
  const modes = ['', 'releases', 'current', 'current/site/a b', 'current/site/a b/é.html', 'current/config.json'].map(
    (path) => statSync(join(directory, 'www', path)).mode & 0o777,
  );
  assert.deepEqual(modes, [0o755, 0o755, 0o755, 0o755, 0o444, 0o444]);

  writeFileSync(source, '{"a":2}');
  assert.deepEqual(value(await daemon().driver.flip(release)), { carried: digestBytes('{"a":1}') }, 'a repeat');
  await deploy({ 'index.html': 'two' });
  assert.deepEqual(value(await daemon().driver.check(release, NEVER)), { carry: digestBytes('{"a":2}') });
  assert.deepEqual(value(await daemon().driver.flip(release)), { carried: digestBytes('{"a":2}') }, 'a rollback');
  assert.equal(readFileSync(join(plan.site.currentLink, 'config.json'), 'utf8'), '{"a":2}');
});

test('a directory is made whole or not at all', async (t) => {
  const { releases, plan, seal, daemon } = await siteRig(t, null);
  const { driver } = daemon();
  const release = seal({ 'a.html': 'a', 'b.html': 'b' });
  assert.equal(codeOf(await driver.install(release, AbortSignal.abort())), 'site-files-unusable');
  const sealed = join(releaseDirectory(releases, release.release), 'site/b.html');
  overwrite(sealed, 'x');
  assert.equal(codeOf(await driver.install(release, NEVER)), 'release-altered');
  assert.deepEqual(readdirSync(plan.site.releaseRoot), []);
  assert.equal(codeOf(await driver.flip(release)), 'site-directory-altered');

  overwrite(sealed, 'b');
  mkdirSync(join(plan.site.releaseRoot, `.${plan.fleet}.${plan.target}.draft/site/of a dead daemon`), {
    recursive: true,
  });
  value(await driver.install(release, NEVER));
  value(await driver.install(release, NEVER));
  value(await driver.check(release, NEVER));
  assert.deepEqual(readdirSync(plan.site.releaseRoot), [release.id]);
});

test('an unchanged file is shared with the current release, unless somebody edited it there', async (t) => {
  const { plan, deploy, daemon } = await siteRig(t, null);
  const at = (id: string, name: string): string => join(plan.site.releaseRoot, id, 'site', name);
  const first = await deploy({ kept: 'kept', edited: 'sealed', changed: '1' });
  overwrite(at(first.id, 'edited'), 'SEALED');
  const second = await deploy({ kept: 'kept', edited: 'sealed', changed: '2' });
  assert.deepEqual(
    ['kept', 'edited', 'changed'].map((name) => statSync(at(second.id, name)).nlink),
    [2, 1, 1],
  );
  const checked = await daemon().driver.check(first, NEVER);
  assert.match(checked.ok ? '' : checked.refusal.reason, /not what was sealed: site\/edited differs/);
});

test('a carried file that is missing or not regular moves nothing', async (t) => {
  const { directory, plan, seal, daemon } = await siteRig(t, null);
  const { driver } = daemon();
  writeFileSync(join(directory, 'real'), 'private');
  symlinkSync('real', join(directory, 'link'));
  for (const name of ['missing', 'link', 'www']) {
    const release = seal({ a: 'a' }, { carry: { source: join(directory, name), destination: 'config.json' } });
    value(await driver.install(release, NEVER));
    assert.equal(codeOf(await driver.check(release, NEVER)), 'site-carry-unusable', name);
    assert.equal(codeOf(await driver.flip(release)), 'site-carry-unusable', name);
    assert.deepEqual(await driver.link(plan), absent);
  }
});

test('what Idunn did not make is never replaced, withdrawn or pruned', async (t) => {
  const { plan, seal, daemon } = await siteRig(t, null);
  const { driver } = daemon();
  const { currentLink, releaseRoot } = plan.site;
  const release = seal({ a: 'a' });
  value(await driver.install(release, NEVER));
  value(await driver.install({ ...release, id: 'theirs', plan: { ...plan, target: 'other' } }, NEVER));
  mkdirSync(join(releaseRoot, 'by hand'));
  for (const make of [
    () => mkdirSync(currentLink),
    () => writeFileSync(currentLink, ''),
    () => symlinkSync('releases/by hand', currentLink),
    () => symlinkSync('releases/theirs', currentLink),
  ]) {
    make();
    assert.equal(codeOf(await driver.flip(release)), 'site-link-foreign');
    value(await driver.withdraw(plan.target, plan));
    const link = await driver.link(plan);
    assert.equal(link.kind === 'seen' && link.value.kind, 'foreign');
    rmSync(currentLink, { recursive: true });
  }
  value(await driver.prune(plan, []));
  assert.deepEqual(readdirSync(releaseRoot).toSorted(), ['by hand', 'theirs']);
});

test('pruning keeps the linked release, and of others only the assets that are still found (F4)', async (t) => {
  const { plan, time, deploy, daemon } = await siteRig(t, null);
  const left = async (keep: string[]): Promise<string[]> => {
    value(await daemon().driver.prune(plan, keep));
    return readdirSync(plan.site.releaseRoot).toSorted();
  };
  await deploy({ 'js/app.0a1b2c3d.js': '1', 'js/plain.js': '1', 'search/index.bin': '1', 'index.html': '1' });
  await deploy({ 'index.html': '2' });
  await deploy({ 'index.html': '3' });
  await deploy({ 'index.html': '4' });
  assert.deepEqual(await left(['tx-3']), ['tx-1', 'tx-3', 'tx-4']);
  assert.deepEqual(readdirSync(join(plan.site.releaseRoot, 'tx-1'), { recursive: true, encoding: 'utf8' }).toSorted(), [
    '.idunn-release.json',
    'site',
    'site/js',
    'site/js/app.0a1b2c3d.js',
  ]);
  time.aheadMs = plan.site.keepAssetsMs;
  assert.deepEqual(await left([]), ['tx-4']);
  value(await daemon().driver.withdraw(plan.target, plan));
  assert.equal(existsSync(plan.site.currentLink), false);
  assert.deepEqual(await left([]), []);
});

test('root neither writes nor reads where another user can', { skip: NOT_ROOT }, async (t) => {
  const { directory, seal, daemon } = await siteRig(t, null);
  const open = join(directory, 'open');
  mkdirSync(open);
  chmodSync(open, 0o777);
  writeFileSync(join(open, 'config.json'), '{}');
  for (const more of [{ releaseRoot: join(open, 'releases') }, { currentLink: join(open, 'current') }]) {
    assert.equal(codeOf(await daemon().driver.install(seal({ a: 'a' }, more), NEVER)), 'site-path-untrusted');
  }
  const release = seal({ a: 'a' }, { carry: { source: join(open, 'config.json'), destination: 'config.json' } });
  value(await daemon().driver.install(release, NEVER));
  assert.equal(codeOf(await daemon().driver.flip(release)), 'site-carry-unusable');
});
