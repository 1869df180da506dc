import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'node:test';
import { installationAt } from '@idunn/kernel/helper';
import { packageAt } from '../upgrade/package.ts';
import { makeArchive } from './make.ts';
import { InstallerBench, OWN, write } from './testing/bench.ts';

const OTHER = OWN === 'x64' ? 'arm64' : 'x64';
const HOME = 'lib/node_modules/idunn';

test('an archive installs readable for all, repeats, replaces the earlier version whole, and uninstalls', async (t) => {
  const bench = new InstallerBench(t);
  const [one, two] = [await bench.archive('1.0.0'), await bench.archive('2.0.0')];
  assert.equal(basename(one.archive), `idunn-1.0.0-linux-${OWN}.tar.gz`);
  execFileSync('sha256sum', ['-c', one.checksum], { cwd: dirname(one.archive) });
  assert.match(bench.install(one), /^0 Installed Idunn 1\.0\.0/);
  assert.match(bench.install(one), /^0 /);
  assert.match(bench.install(one, two.archive), /^0 Installed Idunn 2\.0\.0/);
  assert.deepEqual([bench.version(), bench.modules()], ['2.0.0', ['idunn']]);
  const root = join(bench.prefix, HOME);
  assert.deepEqual(fs.globSync('dist/only-*', { cwd: root }), ['dist/only-in-2.0.0']);
  assert.equal(installationAt({ kind: 'package', root })?.kind, 'package');
  assert.equal(
    String(execFileSync('find', [bench.prefix, '!', '-type', 'l', '!', '-perm', '644', '!', '-perm', '755'])),
    '',
  );
  assert.match(bench.install(one, '--uninstall'), /^0 Removed/);
  assert.deepEqual([fs.readdirSync(join(bench.prefix, 'bin')), bench.modules()], [[], []]);
  assert.match(bench.install(one, '--uninstall'), /^0 Idunn is not installed/);
});

test('the installer refuses bad input with a reason, and leaves the installed command alone', async (t) => {
  const bench = new InstallerBench(t);
  const [good, next] = [await bench.archive('1.0.0'), await bench.archive('2.0.0')];
  bench.install(good);
  const refuses = (reason: RegExp, ...words: readonly string[]): void => {
    assert.match(bench.install(next, ...words), new RegExp(`^[12] [^]*install\\.sh: .*${reason.source}`));
    assert.deepEqual([bench.version(), bench.modules()], ['1.0.0', ['idunn']]);
    fs.rmSync(bench.tools, { recursive: true, force: true });
  };
  refuses(/another kind of machine/, (await bench.archive('3.0.0', OTHER)).archive);
  refuses(/does not run here/, (await bench.archive('4.0.0', OWN, 'exit 132')).archive);
  refuses(/there is no file/, 'missing.tar.gz');
  refuses(/no option --force/, '--force');
  refuses(/--prefix needs a directory/, '--prefix');
  bench.tool('getconf', 'echo glibc 2.27');
  refuses(/has glibc 2\.27/);
  bench.tool('getconf', 'exit 1');
  refuses(/another C library/);
  bench.tool('uname', 'echo Linux riscv64');
  refuses(/is Linux riscv64/);
  bench.tool('df', 'echo heading; echo "/dev/a disk 100 100 0 100% /a place"');
  refuses(/has 0 MB free/);
  fs.truncateSync(next.archive, 1_000);
  refuses(/does not match its checksum/);
  assert.match(JSON.stringify(await packageAt(next.archive, '/')), /does not match/);
  fs.writeFileSync(next.checksum, execFileSync('sha256sum', [next.archive]));
  refuses(/could not be unpacked/);
  fs.rmSync(next.checksum);
  refuses(/there is no file .*sha256/);
  fs.copyFileSync(good.archive, join(dirname(next.archive), basename(good.archive)));
  refuses(/several archives/);
});

test('an installer that is killed at any move leaves a command that runs, and the next one clears up', async (t) => {
  const bench = new InstallerBench(t);
  const [one, two] = [await bench.archive('1.0.0'), await bench.archive('2.0.0')];
  for (const move of [1, 2, 3, 4]) {
    assert.match(bench.install(one), /^0 /);
    assert.deepEqual(bench.modules(), ['idunn']);
    bench.tool(
      'mv',
      `echo >> "$0.count"; [ "$(wc -l < "$0.count")" = ${move} ] && exec kill -9 $PPID; exec /bin/mv "$@"`,
    );
    assert.match(bench.install(two), /^SIGKILL/);
    assert.equal(bench.version(), move === 1 ? '1.0.0' : '2.0.0');
    fs.rmSync(bench.tools, { recursive: true });
  }
});

test('a missing libatomic is named, and the command is installed all the same', async (t) => {
  const bench = new InstallerBench(t);
  const archive = await bench.archive('1.0.0', OWN, 'echo libatomic.so.1: cannot open >&2; exit 127');
  assert.match(bench.install(archive), /^0 [^]*libatomic[^]*Installed Idunn/);
});

test('the Node of another architecture comes from npm, and only if it is the pinned one', async (t) => {
  const bench = new InstallerBench(t);
  const [root, into, name] = [bench.package('1.0.0'), join(bench.work, 'out'), `node-linux-${OTHER}`];
  write(bench.tools, { 'package/bin/node': '#!/bin/sh\n', 'package/package.json': '{}' });
  const served = execFileSync('tar', ['-cz', '-C', bench.tools, 'package']);
  fs.writeFileSync(join(bench.tools, 'node.tgz'), served);
  const make = async (pinned: Buffer): Promise<string> => {
    const integrity = `sha512-${createHash('sha512').update(pinned).digest('base64')}`;
    write(root, { 'dist/node-pins.json': JSON.stringify({ [name]: { version: '26.0.0', integrity } }) });
    const made = await makeArchive({ root, architecture: OTHER, into });
    return made.ok ? String(execFileSync('tar', ['-tzf', made.value.archive])) : JSON.stringify(made.refusal);
  };
  bench.tool('npm', 'echo no network >&2; exit 1');
  assert.match(await make(served), /could not fetch.*npm pack node-linux.*no network/);
  bench.tool('npm', `[ "$6" = ${name}@26.0.0 ] && cp "\${0%/*}/node.tgz" "$5/${name}-26.0.0.tgz"`);
  assert.match(await make(Buffer.from('another')), /is not the one that Idunn was built with/);
  assert.deepEqual(fs.readdirSync(into), []);
  assert.deepEqual((await make(served)).match(/node-[\w-]+\/bin\/node/g), [`${name}/bin/node`]);
});
