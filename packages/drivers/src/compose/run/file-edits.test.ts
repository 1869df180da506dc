import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { RunnableProject } from '../ports.ts';
import { adoptUploads, lacksOrigins, saveEdits } from './file-edits.ts';
import { placeUploads } from './mounts.ts';
import { uploadFile } from './storage.ts';

async function project(t: TestContext, inTree: string) {
  const root = await mkdtemp(join(tmpdir(), 'idunn-edits-'));
  t.after(() => rm(root, { recursive: true }));
  const [data, privateDirectory] = [join(root, 'data'), join(root, 'run')];
  await mkdir(data);
  const placement = { target: 'shop', name: 'shop', data, privateDirectory, isCopy: false };
  return {
    placement,
    edits: join(data, 'edits.json'),
    origins: join(privateDirectory, 'origins'),
    /** Returns the file that a container would mount. */
    async start(stored: string | Buffer) {
      const content = Buffer.from(stored);
      const uploads = new Map([[inTree, content]]);
      await placeUploads({ placement, uploads } as unknown as RunnableProject, []);
      return uploadFile(placement, inTree, content);
    },
    async stop() {
      assert.equal(await saveEdits(placement), null);
      await rm(privateDirectory, { recursive: true });
    },
  };
}

const STORED = '# Shop\r\nAPP_KEY=\r\nDB_PASSWORD=quince\r\nINSTALL=yes\r\nTITLE=Shop';

test('what a container writes to an env file is there after a stop, and the data has no stored secret', async (t) => {
  const shop = await project(t, '.env');
  const written = '# Shop\r\nAPP_KEY=base64:abc\r\nDB_PASSWORD=quince\r\n\r\nTITLE=Shop\nNOTE="két\nsor"\n';
  await writeFile(await shop.start(STORED), written);
  await shop.stop();

  assert.equal(await readFile(await shop.start(STORED), 'utf8'), written);
  assert.doesNotMatch(await readFile(shop.edits, 'utf8'), /quince/);
});

test('a stored secret stays out of the data when a container only quotes it anew', async (t) => {
  const shop = await project(t, '.env');
  const stored = "APP_KEY=\nDB_PASSWORD=quince\nMAIL_PASSWORD='sour plum'\n";
  await writeFile(await shop.start(stored), 'APP_KEY="abc"\nDB_PASSWORD="quince"\nMAIL_PASSWORD = "sour plum"\n');
  await shop.stop();

  assert.doesNotMatch(await readFile(shop.edits, 'utf8'), /quince|plum/);
  assert.equal(await readFile(await shop.start(stored), 'utf8'), stored.replace('APP_KEY=', 'APP_KEY="abc"'));
});

test('the edits of a file that an earlier Idunn has placed are kept from the next deployment on', async (t) => {
  const shop = await project(t, '.env');
  await writeFile(await shop.start('APP_KEY=\n'), 'APP_KEY=abc\n');
  await rm(shop.origins, { recursive: true });
  await shop.start('APP_KEY=\n');
  await shop.stop();

  assert.equal(await readFile(await shop.start('APP_KEY=\n'), 'utf8'), 'APP_KEY=abc\n');
});

test('so are they from a new daemon’s start on, without a deployment', async (t) => {
  const shop = await project(t, '.env');
  await writeFile(await shop.start('APP_KEY=\n'), 'APP_KEY=abc\n');
  await rm(shop.origins, { recursive: true });
  assert.equal(await lacksOrigins(shop.placement), true);
  await adoptUploads(shop.placement, new Map([['.env', Buffer.from('APP_KEY=\n')]]));
  await shop.stop();

  assert.equal(await readFile(await shop.start('APP_KEY=\n'), 'utf8'), 'APP_KEY=abc\n');
});

test('edits that the disk does not take stop no start, and are saved later', async (t) => {
  const shop = await project(t, '.env');
  await writeFile(await shop.start('APP_KEY=\n'), 'APP_KEY=abc\n');
  await mkdir(`${shop.edits}.next`);
  assert.match((await saveEdits(shop.placement)) ?? '', /EISDIR/);
  assert.equal(await readFile(await shop.start('APP_KEY=\nPORT=1\n'), 'utf8'), 'APP_KEY=abc\nPORT=1\n');

  await rm(`${shop.edits}.next`, { recursive: true });
  await shop.stop();
  assert.equal(await readFile(await shop.start('APP_KEY=\nPORT=1\n'), 'utf8'), 'APP_KEY=abc\nPORT=1\n');
});

test('a variable that the operator changes gets that value, and the other edits stay', async (t) => {
  const shop = await project(t, '.env');
  await writeFile(await shop.start('APP_KEY=\nTITLE=Shop\n'), 'APP_KEY=abc\nTITLE=Mine\n');

  const next = await shop.start('APP_KEY=\nTITLE=Market\nPORT=1\n');
  assert.equal(await readFile(next, 'utf8'), 'APP_KEY=abc\nTITLE=Market\nPORT=1\n');
});

test('a file that is caught empty while it is saved loses no variable', async (t) => {
  const shop = await project(t, '.env');
  await writeFile(await shop.start(STORED), '');
  await shop.stop();

  assert.equal(await readFile(await shop.start(STORED), 'utf8'), STORED);
});

test('any other file keeps its bytes until the operator stores another', async (t) => {
  const shop = await project(t, 'secrets/key');
  const written = Buffer.from([0xff, 0, 0xc3]);
  await writeFile(await shop.start('first'), written);
  await shop.stop();

  assert.deepEqual(await readFile(await shop.start('first')), written);
  assert.equal(await readFile(await shop.start('second'), 'utf8'), 'second');
});

test('the stored format stays readable', async (t) => {
  const shop = await project(t, '.env');
  await writeFile(shop.edits, '{".env":{"APP_KEY":{"replaces":null,"text":"APP_KEY=abc"}}}\n');

  assert.equal(await readFile(await shop.start('A=1\n'), 'utf8'), 'A=1\nAPP_KEY=abc\n');
});
