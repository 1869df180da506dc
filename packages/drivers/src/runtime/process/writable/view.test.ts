import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { LaunchContract } from '@idunn/config';
import { createSandboxFinder, findBubblewrap } from '@idunn/system';
import { Bench, must, RELEASE } from '../testing/bench.ts';
import { logged } from '../testing/logs.ts';
import { bindsFor } from './binds.ts';

const sandbox = await createSandboxFinder(() => findBubblewrap())();
const skip = !sandbox.ok && sandbox.refusal.reason;

const withScratch = (bench: Bench, ...scratch: string[]): LaunchContract =>
  bench.launch('polite', { writable: { artifact: 'app', scratch, mounts: [] } });

test('each activation has its own scratch, which begins as sealed and goes with it', { skip }, async (t) => {
  const bench = new Bench(t);
  mkdirSync(bench.file('my tmp/pids'), { recursive: true });
  writeFileSync(bench.file('my tmp/pids/seen'), 'sealed', { mode: 0o444 });
  symlinkSync('polite.mjs', bench.file('link'));
  writeFileSync(
    bench.file('polite.mjs'),
    `import { appendFileSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
    appendFileSync('my tmp/pids/seen', ' ' + process.pid);
    writeFileSync(import.meta.dirname + '/var/cache/entry', '');
    console.log(readFileSync('my tmp/pids/seen', 'utf8'), readlinkSync('link'));
    setInterval(() => {}, 1e6);`,
  );
  const before = readdirSync(bench.file(''), { recursive: true });
  const launch = withScratch(bench, 'my tmp', 'var/cache');
  for (const handle of [await bench.start(launch), await bench.start(launch)]) {
    const said = await logged(bench.driver.logPath('game', handle.activation), /\n/);
    assert.equal(said, `sealed ${handle.identity.pid} polite.mjs\n`);
    const observed = await bench.driver.observe(handle, RELEASE);
    assert.equal(observed.kind === 'seen' && observed.value.argv, handle.argv);
    await bench.driver.stop(handle, 0);
    await bench.driver.retire('game', handle.activation);
  }
  assert.deepEqual(readdirSync(join(bench.options.roots.runtime, 'scratch')), []);
  assert.deepEqual(readdirSync(bench.file(''), { recursive: true }), before);
  assert.equal(readFileSync(bench.file('my tmp/pids/seen'), 'utf8'), 'sealed');
});

test('a path behind a link of the release, and a machine without bubblewrap, are refused', async (t) => {
  const bench = new Bench(t, { bubblewrap: null });
  symlinkSync('.', bench.file('here'));
  const whyNot = async (path: string): Promise<string> => {
    const launch = withScratch(bench, path);
    const request = bench.launchRequest(must(await bench.driver.mint(bench.mintRequest(launch))), launch);
    const started = await bench.driver.start(request);
    return started.ok ? '' : started.refusal.reason;
  };
  assert.match(await whyNot('here/tmp'), /On the way to here\/tmp, here is a link or a file/);
  assert.match(await whyNot('tmp'), /Bubblewrap is not installed/);
});

test('I11: a file whose name would add a line to a unit is refused', async (t) => {
  const bench = new Bench(t);
  writeFileSync(bench.file('two\nlines'), '');
  const launch = withScratch(bench, 'tmp');
  const request = bench.launchRequest(must(await bench.driver.mint(bench.mintRequest(launch))), launch);
  const binds = await bindsFor(request, null, bench.options);
  assert.match(binds.ok ? '' : binds.refusal.reason, /systemd cannot mount "two\\nlines"/);
});
