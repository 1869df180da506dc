import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { tarEntries, tarOf } from './tar.ts';

const CHUNK = Buffer.alloc(100_000, 'x');

/** An archive with each kind of entry. `open` counts what has started and not ended. */
function sample() {
  const state = { open: 0 };
  function hold(): Disposable {
    state.open++;
    return { [Symbol.dispose]: () => void state.open-- };
  }
  async function* content(): AsyncGenerator<Buffer> {
    using _ = hold();
    yield* [CHUNK, CHUNK, CHUNK];
  }
  const tar = tarOf(async (add) => {
    using _ = hold();
    for (const name of ['a', 'b']) {
      await add({ name, type: 'directory' });
      await add({ name: `${name}/whole` }, CHUNK);
      await add({ name: `${name}/link`, type: 'symlink', linkname: 'whole' });
      await add({ name: `${name}/streamed`, size: 3 * CHUNK.length }, content());
      await add({ name: `${name}/empty`, size: 0 }, Readable.from([]));
    }
  });
  return { tar, state };
}

const copyOf = (source: Readable): Readable =>
  tarOf(async (add) => {
    for await (const entry of tarEntries(source)) await add(entry.header, entry.header.type === 'file' ? entry : '');
  });

test('a tar stream holds what was added, also after a copy', async () => {
  const found = [];
  for await (const entry of tarEntries(copyOf(sample().tar))) {
    found.push(`${entry.header.name} ${(await buffer(entry)).length}`);
  }
  assert.deepEqual(found.slice(5), ['b 0', 'b/whole 100000', 'b/link 0', 'b/streamed 300000', 'b/empty 0']);
});

test('wherever its reader leaves, a closed tar stream holds nothing open', async () => {
  let interrupted = 0;
  for (const error of [undefined, new Error('cancelled')]) {
    for (let chunks = 0; chunks < 20; chunks++) {
      const { tar, state } = sample();
      const closed = new Promise((resolve) => tar.on('error', () => {}).on('close', resolve));
      const reader = tar[Symbol.asyncIterator]();
      for (let read = 0; read < chunks; read++) await reader.next();
      if (state.open > 0) interrupted++;
      tar.destroy(error);
      await closed;
      assert.equal(state.open, 0, `after ${chunks} chunks`);
    }
  }
  assert.ok(interrupted >= 8, `only ${interrupted} readers left in the middle`);
});

test('a reader that leaves the entries closes their source', async () => {
  for (const last of ['a', 'a/whole', 'a/streamed']) {
    const { tar, state } = sample();
    const closed = new Promise((resolve) => tar.on('close', resolve));
    for await (const { header } of tarEntries(tar.iterator())) if (header.name === last) break;
    await closed;
    assert.equal(state.open, 0);
  }
});

test('wherever its source fails, the reader of a copy gets an error', async () => {
  const whole = await buffer(sample().tar);
  for (let end = 0; end < whole.length; end += 25_088) {
    async function* broken(): AsyncGenerator<Buffer> {
      yield whole.subarray(0, end);
      throw new Error('broken');
    }
    await assert.rejects(buffer(copyOf(Readable.from(broken()))), /broken|destroyed/);
  }
});

test('content of another size than its header says is an error', async () => {
  await assert.rejects(buffer(tarOf((add) => add({ name: 'a', size: 1 }, Readable.from([CHUNK])))), /Size mismatch/);
});
