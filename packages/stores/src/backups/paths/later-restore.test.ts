import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { isRestoring } from '../../sqlite-lease/exchange.ts';
import { backupContext } from '../testing/site.ts';
import { beginSwap, draftIn, finishSwap, keptIn } from './place.ts';
import { stagePath } from './stage.ts';

test('I6: a whole restore that fails after an unfinished swap leaves no hole in the data', async (t) => {
  const { top, plan, driver, uploads, take } = backupContext(t);
  const { state, launch } = plan;
  const photo = join(uploads, 'photos/a.jpg');
  mkdirSync(join(uploads, 'photos'));
  writeFileSync(photo, 'old');
  const { file, manifest } = await take();
  writeFileSync(photo, 'new');

  const source = { file, state, launch, lists: join(top, 'lists'), draft: draftIn(state, 'one') };
  const swap = {
    id: 'one',
    paths: must(await stagePath({ ...source, path: 'uploads/photos', mode: 'replace' })).paths,
  };
  beginSwap(state, swap);
  assert.throws(() => finishSwap(state, swap, () => assert.fail('dies')), /dies/);

  rmSync(file);
  const { digest, stateSchema } = manifest;
  const whole = { id: 'two', plan, file, digest, stateSchema, epoch: 2, over: null, actor: 'ada', askedAtMs: 2 };
  assert.equal((await driver.replace(whole, t.signal)).ok, false);
  assert.equal(isRestoring(state), false);
  assert.equal(readFileSync(photo, 'utf8'), 'old');
  assert.equal(readFileSync(join(keptIn(state, 'one'), 'photos/a.jpg'), 'utf8'), 'new');
});
