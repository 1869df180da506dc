import assert from 'node:assert/strict';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { holdLock } from '@idunn/kernel';
import type { Environment } from '../edge/environment.ts';
import { run } from '../run.ts';
import { writeAll } from '../testing/repository.ts';
import { stage } from '../testing/stage.ts';

const VERSIONS = 'releases/.idunn/test';

async function withoutDaemon(t: TestContext) {
  const { environment, fleet, err } = await stage(t, {});
  await rm(join(fleet, 'run/operator.sock'));
  /** The question if one was asked, and what the command said. */
  const up = async (words: string[] = [], change: Partial<Environment> = {}, answer = async () => 'n') => {
    const base = environment(['up', 'ghostlight', ...words]);
    let question = '';
    const ask = (text: string): Promise<string> => {
      question = text;
      return answer();
    };
    const terminal = { out: { ...base.out, terminal: true }, err: { ...base.err, terminal: true } };
    assert.equal(await run({ ...base, ...terminal, ask, ...change }), 1);
    return question + err.splice(0).join('');
  };
  return { fleet, up };
}

test('only a person at a terminal, whose fleet it is, is offered a daemon', async (t) => {
  const { up } = await withoutDaemon(t);
  assert.match(await up(), /^The daemon of .* Start it\? [^]*Run idunn daemon --detach/);
  assert.match(await up(['other']), /Start it\?/);
  const piped = { write: () => undefined, terminal: false, columns: 80 };
  for (const said of [
    await up(['--json']),
    await up(['--plain']),
    await up([], { out: piped }),
    await up([], { user: { name: 'bo', uid: 4_242 } }),
  ]) {
    assert.doesNotMatch(said, /Start it/);
  }
});

test('no daemon is offered during an upgrade or a restore, nor after one was interrupted', async (t) => {
  const { fleet, up } = await withoutDaemon(t);
  for (const [file, remedy] of [
    [`${VERSIONS}/upgrade.json`, /^(?![^]*Start it)[^]*Finish it with idunn upgrade,/],
    [`.idunn-scratch-${process.pid}`, /^(?![^]*Start it)[^]*A restore or a backup of the fleet is at work/],
    ['state/.restoring', /^(?![^]*Start it)[^]*Repeat idunn restore --fleet/],
  ] as const) {
    await writeAll(fleet, { [file]: '{}' });
    assert.match(await up(), remedy);
    await rm(join(fleet, file));
  }
  const lock = holdLock(join(fleet, VERSIONS, 'upgrade.lock'));
  assert.ok(lock.kind === 'held');
  assert.match(await up(), /^(?![^]*Start it)[^]*idunn upgrade is at work/);
  lock.release();
  assert.match(await up(), /Start it/);
});

test('a restore that begins while the question stands keeps the daemon from starting', async (t) => {
  const { fleet, up } = await withoutDaemon(t);
  const late = () => mkdir(join(fleet, `.idunn-scratch-${process.pid}`)).then(() => 'y');
  assert.match(await up([], {}, late), /Start it[^]*A restore or a backup of the fleet is at work/);
});
