import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { link, mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { type Header, pack } from 'tar-stream';
import { walk } from '../adapters/walk.ts';
import { type Unpacking, unpack } from './unpack.ts';

type Entry = Partial<Header> & { readonly name: string; readonly text?: string };

function tar(...entries: readonly Entry[]): Promise<Buffer> {
  const packed = pack();
  for (const { text = '', ...header } of entries) {
    if (header.type === undefined) packed.entry(header, text);
    else packed.entry(header);
  }
  packed.finalize();
  return buffer(packed as AsyncIterable<Buffer>);
}

const FILE = { spec: { id: 'app', path: 'out/server', kind: 'file' }, programs: [''] } as const;

async function yard(t: TestContext) {
  const root = await mkdtemp(join(tmpdir(), 'idunn-unpack-'));
  t.after(() => rm(root, { recursive: true, force: true }));
  const [file, to] = [join(root, 'file'), join(root, 'app')];
  const usual = { spec: { id: 'app', path: 'dist', kind: 'directory' }, programs: ['server.js'] } as const;
  /** What it came to: the entries of a directory, the text of a file, or the refusal. */
  const unpacked = async (bytes: Uint8Array | string, other: Partial<Unpacking> = {}): Promise<string> => {
    await writeFile(file, bytes);
    const outcome = await unpack({ ...usual, file, to, limitBytes: 10_000, ...other }, t.signal);
    if (!outcome.ok) return `${outcome.refusal.code}: ${outcome.refusal.reason}`;
    if ((await stat(to)).isFile()) return readFile(to, 'latin1');
    const shown = (await walk(to)).flatMap((entry) => {
      if (entry.kind === 'link') return `${entry.path}>${entry.target}`;
      return entry.kind === 'file' ? `${entry.path}:${entry.bytes}${entry.executable ? '*' : ''}` : [];
    });
    return shown.join(' ');
  };
  return { root, to, unpacked };
}

test('archives as tar makes them: plain, gzip and zstd, in each format, with or without a directory', async (t) => {
  const { root, unpacked } = await yard(t);
  const long = `node_modules/${'é'.repeat(60)} x`;
  await mkdir(join(root, 'dist/node_modules/.bin'), { recursive: true });
  await writeFile(join(root, 'dist/server.js'), 'one');
  await writeFile(join(root, 'dist', long), 'long', { mode: 0o4755 });
  await link(join(root, 'dist/server.js'), join(root, 'dist/twin.js'));
  await symlink('../../server.js', join(root, 'dist/node_modules/.bin/server'));
  const wanted = `node_modules/.bin/server>../../server.js ${long}:4* server.js:3 twin.js:3`;
  for (const words of [
    ['--format=gnu', '-C', 'dist', '.'],
    ['--format=pax', 'dist'],
    ['./dist/', 'dist/server.js'],
  ]) {
    const archive = execFileSync('tar', ['-c', ...words], { cwd: root });
    for (const bytes of [archive, gzipSync(archive), zstdCompressSync(archive)]) {
      assert.equal(await unpacked(bytes), wanted, words.join(' '));
    }
  }
});

test('what macOS and a work tree add is left out, and a directory that the recipe names stays', async (t) => {
  const { unpacked } = await yard(t);
  const names = ['._package', '.DS_Store', 'package/._server.js', 'package/.git/config', 'package/server.js'];
  const archive = await tar(...names.map((name) => ({ name, pax: { 'LIBARCHIVE.xattr.com.apple.a': 'AQ' } })));
  assert.equal(await unpacked(archive), 'server.js:0');
  assert.equal(await unpacked(archive, { programs: ['package/server.js'] }), 'package/server.js:0');
  assert.equal(await unpacked(archive, { programs: [] }), 'package/server.js:0');
  assert.equal(await unpacked(await tar({ name: 'dist/a.css' }), { programs: [] }), 'a.css:0');
});

test('one program: as it is, compressed, or among the files of a release archive', async (t) => {
  const { to, unpacked } = await yard(t);
  for (const bytes of ['program', gzipSync('program'), zstdCompressSync('program')]) {
    assert.equal(await unpacked(bytes, FILE), 'program');
    assert.equal((await stat(to)).mode & 0o100, 0o100);
  }
  const readme = { name: 'v1/README' };
  assert.equal(await unpacked(gzipSync(await tar(readme, { name: 'v1/server', text: 'named' })), FILE), 'named');
  assert.equal(await unpacked(await tar(readme, { name: 'a', mode: 0o755, text: 'runs' }), FILE), 'runs');
  assert.match(await unpacked(await tar(readme, { name: 'a' }), FILE), /neither one file named server/);
  assert.equal(await unpacked('PK\x03\x04jar', FILE), 'PK\x03\x04jar');
  assert.equal(await unpacked(gzipSync('data'), { ...FILE, programs: [] }), gzipSync('data').toString('latin1'));
});

test('unsafe, damaged and oversized files are refused, and leave nothing', async (t) => {
  const { root, unpacked } = await yard(t);
  const out = { name: 'out', type: 'symlink', linkname: root } as const;
  const big = { name: 'big', text: 'x'.repeat(6_000) };
  const whole = await tar(big);
  for (const [bytes, why] of [
    [await tar({ name: '../beside' }), /does not stay inside/],
    [await tar({ name: join(root, 'beside') }), /it is absolute/],
    [await tar(out, { name: 'out/beside' }), /out both as a directory and as a file or link/],
    [await tar({ name: 'out/beside' }, out), /out both as a directory and as a file or link/],
    [await tar({ name: 'a', type: 'link', linkname: '../file' }), /does not stay inside/],
    [await tar({ name: 'a', type: 'link', linkname: 'b' }), /hard link to b/],
    [await tar({ name: 'a', type: 'fifo' }), /device, pipe or sparse/],
    [await tar({ name: 'a\nb' }), /control characters/],
    [await tar({ name: './', type: 'directory' }), /empty archive/],
    [await tar(big, { name: 'again', type: 'link', linkname: 'big' }), /^prebuilt-too-large/],
    [gzipSync(await tar(big, { ...big, name: 'more' })), /^prebuilt-too-large/],
    [whole.subarray(0, 2_000), /damaged tar/],
    [gzipSync(whole.subarray(0, -1_024)), /cut off/],
    [gzipSync(whole).subarray(0, -4), /damaged gzip/],
    ['PK\x03\x04', /packed with zip/],
    ['<html>', /no tar archive/],
  ] as const) {
    assert.match(await unpacked(bytes), why);
    assert.deepEqual(await readdir(root), ['file']);
  }
  assert.match(await unpacked(zstdCompressSync(Buffer.alloc(10_001)), FILE), /^prebuilt-too-large/);
  assert.match(await unpacked(zstdCompressSync(whole).subarray(0, -4), FILE), /damaged zstd/);
});

test('zstd in several frames, as pzstd writes it, is read to its end', async (t) => {
  const { unpacked } = await yard(t);
  const frames = Buffer.concat([zstdCompressSync('first '), zstdCompressSync('second')]);
  assert.equal(await unpacked(frames, FILE), 'first second');
});
