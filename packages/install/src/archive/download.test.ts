// install.sh as the release workflow publishes it, against a web server on loopback.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { InstallerBench, OWN, ROOT, write } from './testing/bench.ts';

const NAME = `idunn-2.0.0-linux-${OWN}.tar.gz`;
const RELEASE_PATH = '/ada/idunn/releases/download/v2.0.0';
const BUNDLE = 'provenance.sigstore.json';
/** All that the installer and the launcher run, apart from curl, wget and gh. */
const PROGRAMS =
  'sh uname getconf tar gzip sha256sum cut dirname mkdir mktemp flock wc df sed chmod find sync cp ln mv rm readlink';

/** Has version 1.0.0 installed, and serves 2.0.0. The installer finds only `PROGRAMS` and those that are `present`. */
async function publish(t: TestContext, ...present: readonly string[]) {
  const bench = new InstallerBench(t);
  const [old, next] = [await bench.archive('1.0.0'), await bench.archive('2.0.0')];
  bench.install(old);
  const served = dirname(next.archive);
  write(served, { [BUNDLE]: 'the bundle' });
  const faults = { isCut: false };
  const requests: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    // GitHub redirects each download too.
    if (url.startsWith(RELEASE_PATH)) return response.writeHead(302, { location: `/files/${basename(url)}` }).end();
    requests.push(basename(url));
    const file = join(served, basename(url));
    if (!fs.existsSync(file)) return response.writeHead(404).end('Not found');
    const bytes = fs.readFileSync(file);
    response.writeHead(200, { 'content-length': bytes.length });
    if (faults.isCut && url.endsWith(NAME)) return response.write(bytes.subarray(0, 100), () => response.destroy());
    return response.end(bytes);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  const installer = join(bench.work, 'archives/install.sh');
  write(bench.work, { 'archives/install.sh': fs.readFileSync(next.installer, 'utf8') });
  const workflow = fs.readFileSync(join(ROOT, '.github/workflows/release.yml'), 'utf8');
  const [step = assert.fail('the workflow no longer edits install.sh')] = /sed -i .*install\.sh$/m.exec(workflow) ?? [];
  execFileSync('sh', ['-c', step], { cwd: bench.work, env: { ...process.env, DOWNLOADS: origin + RELEASE_PATH } });

  fs.mkdirSync(bench.tools);
  for (const name of [...PROGRAMS.split(' '), ...present]) {
    const path = execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim();
    fs.symlinkSync(path, join(bench.tools, name));
  }
  /** Runs a shell line beside the published installer. Returns its exit code and its output. */
  const run = async (line: string): Promise<string> => {
    const env = { PATH: bench.tools, PREFIX: bench.prefix };
    const shell = spawn('/bin/sh', ['-c', `exec 2>&1; ${line}`], { cwd: dirname(installer), env });
    const [output] = await Promise.all([text(shell.stdout), once(shell, 'close')]);
    return `${shell.exitCode} ${output}`;
  };
  const install = (words = ''): Promise<string> => run(`sh install.sh --prefix "$PREFIX" ${words}`);
  const refuses = async (reason: RegExp, words = ''): Promise<void> => {
    assert.match(await install(words), new RegExp(`^1 [^]*${reason.source}`));
    assert.deepEqual([bench.version(), bench.modules()], ['1.0.0', ['idunn']]);
  };
  return { bench, old, next, served, origin, installer, faults, requests, run, install, refuses };
}

for (const program of ['curl', 'wget']) {
  test(`with ${program}, the installer downloads its release, and can be run again`, async (t) => {
    const { bench, install } = await publish(t, program);
    for (const run of ['first', 'second']) {
      assert.match(await install(), /^0 Downloading [^]*provenance was not verified[^]*Installed Idunn 2\.0\.0/, run);
      assert.deepEqual([bench.version(), bench.modules()], ['2.0.0', ['idunn']]);
    }
  });

  test(`with ${program}, a cut, damaged or missing download leaves the installed command alone`, async (t) => {
    const { next, faults, refuses } = await publish(t, program);
    faults.isCut = true;
    await refuses(/tar\.gz could not be downloaded/);
    faults.isCut = false;
    fs.appendFileSync(next.archive, 'more');
    await refuses(/install\.sh: http:\S+tar\.gz does not match its checksum/);
    fs.rmSync(next.archive);
    await refuses(/404[^]*tar\.gz could not be downloaded/);
    fs.rmSync(next.checksum);
    await refuses(/404[^]*sha256 could not be downloaded/);
  });
}

test('without curl and wget, the installer says so, and takes its own archive from beside it', async (t) => {
  const { old, next, installer, install, refuses } = await publish(t);
  const putBeside = (...files: readonly string[]): void => {
    for (const file of files) fs.copyFileSync(file, join(dirname(installer), basename(file)));
  };
  await refuses(/is no https:\/\/ address/, `http://mirror.invalid/${NAME}`);
  putBeside(old.archive, old.checksum);
  await refuses(/neither curl nor wget/);
  putBeside(next.archive, next.checksum);
  assert.match(await install(), /^0 Installed Idunn 2\.0\.0/);
});

test('from a pipe, the installer takes no archive from the working directory', async (t) => {
  const { old, origin, served, installer, run } = await publish(t, 'curl');
  fs.copyFileSync(installer, join(served, 'install.sh'));
  fs.copyFileSync(old.archive, join(dirname(installer), NAME));
  fs.copyFileSync(old.checksum, join(dirname(installer), `${NAME}.sha256`));
  const output = await run(`curl -fsSL ${origin}${RELEASE_PATH}/install.sh | sh -s -- --prefix "$PREFIX"`);
  assert.match(output, /^0 Downloading [^]*Installed Idunn 2\.0\.0/);
});

test('an installer from a clone downloads the address that it is given', async (t) => {
  const { bench, old, origin, requests, run } = await publish(t, 'curl');
  bench.tool('gh', 'exit 0');
  const output = await run(`sh '${old.installer}' --prefix "$PREFIX" ${origin}/files/${NAME}`);
  assert.match(output, /^0 [^]*provenance was not verified[^]*Installed Idunn 2\.0\.0/);
  assert.deepEqual(requests, [`${NAME}.sha256`, NAME]);
});

test('with gh, the installer needs the provenance of this workflow and tag', async (t) => {
  const { bench, origin, served, install, refuses } = await publish(t, 'curl', 'cat');
  const gh = (verify: string): void => bench.tool('gh', `[ "$3" = --help ] && exit; ${verify}`);
  gh('echo no signature matches >&2; exit 1');
  await refuses(/no signature matches[^]*gh could not verify/);
  gh('exit 0');
  await refuses(/gh could not verify/);

  gh('echo "$(cat "$5") $6 $7 $8 $9" > "$0.words"; echo [{}]');
  fs.renameSync(join(served, BUNDLE), join(served, 'aside'));
  await refuses(/sigstore\.json could not be downloaded/);
  fs.renameSync(join(served, 'aside'), join(served, BUNDLE));
  assert.match(await install(), /^0 [^]*was built by [^]*Installed Idunn 2\.0\.0/);
  const signer = `${origin}/ada/idunn/.github/workflows/release.yml@refs/tags/v2.0.0`;
  const words = fs.readFileSync(join(bench.tools, 'gh.words'), 'utf8');
  assert.equal(words, `the bundle --repo ada/idunn --cert-identity ${signer}\n`);

  gh('exit 1');
  assert.match(await install('--no-provenance'), /^0 [^]*provenance was not verified\./);
  bench.tool('gh', 'echo unknown command >&2; exit 1');
  assert.match(await install(), /^0 [^]*needs a current gh/);
});
