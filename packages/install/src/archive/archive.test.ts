import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { installationAt } from '@idunn/kernel/helper';
import { packageAt } from '../upgrade/package.ts';
import { type Architecture, type ArchiveFiles, makeArchive } from './make.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const OWN = process.arch as Architecture;
const OTHER = OWN === 'x64' ? 'arm64' : 'x64';
const HOME = 'lib/node_modules/idunn';

function write(root: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(root, name)), { recursive: true });
    fs.writeFileSync(join(root, name), text, { mode: text.startsWith('#!') ? 0o700 : 0o600 });
  }
}

/** Packages with the real launcher and installer. Their Node and the machine's tools are scripts. */
class Bench {
  readonly work: string = fs.mkdtempSync(join(tmpdir(), 'idunn archive-'));
  readonly prefix: string = join(this.work, 'my prefix');
  readonly tools: string = join(this.work, 'tools');

  constructor(t: TestContext) {
    const path = process.env['PATH'];
    process.env['PATH'] = `${this.tools}:${path}`;
    t.after(() => {
      process.env['PATH'] = path;
      fs.rmSync(this.work, { recursive: true });
    });
  }

  package(version: string, architecture = OWN, node = `echo ${version}`): string {
    const root = join(this.work, `package ${version}`);
    write(root, {
      'package.json': JSON.stringify({ name: 'idunn', version }),
      'bin/idunn': fs.readFileSync(join(ROOT, 'bin/idunn'), 'utf8'),
      'dist/install.sh': fs.readFileSync(join(ROOT, 'scripts/install.sh'), 'utf8'),
      'dist/version.json': JSON.stringify({ version, build: 'a'.repeat(12) }),
      'dist/idunn.js': '',
      [`dist/only-in-${version}`]: '',
      [`dist/node_modules/node-linux-${architecture}/bin/node`]: `#!/bin/sh\n${node}\n`,
      [`dist/node_modules/node-linux-${architecture}/package.json`]: '{}',
    });
    return root;
  }

  async archive(version: string, architecture = OWN, node?: string): Promise<ArchiveFiles> {
    const root = this.package(version, architecture, node);
    const made = await makeArchive({ root, architecture, into: join(this.work, `out ${version}`) });
    return made.ok ? made.value : assert.fail(made.refusal.reason);
  }

  tool(name: string, script: string): void {
    write(this.tools, { [name]: `#!/bin/sh\n${script}\n` });
  }

  install({ installer }: ArchiveFiles, ...words: readonly string[]): string {
    const script = ['-c', 'umask 077; exec sh "$@" 2>&1', 'sh', installer, '--prefix', this.prefix, ...words];
    const { status, signal, stdout } = spawnSync('sh', script, { encoding: 'utf8' });
    return `${status ?? signal} ${stdout}`;
  }

  version(): string {
    return execFileSync(join(this.prefix, 'bin/idunn'), ['--version'], { encoding: 'utf8' }).trim();
  }

  modules(): string[] {
    return fs.readdirSync(join(this.prefix, 'lib/node_modules'));
  }
}

test('an archive installs readable for all, repeats, replaces the earlier version whole, and uninstalls', async (t) => {
  const bench = new Bench(t);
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
  const bench = new Bench(t);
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
  const bench = new Bench(t);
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
  const bench = new Bench(t);
  const archive = await bench.archive('1.0.0', OWN, 'echo libatomic.so.1: cannot open >&2; exit 127');
  assert.match(bench.install(archive), /^0 [^]*libatomic[^]*Installed Idunn/);
});

test('the Node of another architecture comes from npm, and only if it is the pinned one', async (t) => {
  const bench = new Bench(t);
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
