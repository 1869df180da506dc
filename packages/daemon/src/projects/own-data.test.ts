import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { dataOutsideVolumes, dataSetAside, type OwnDataDeps, questionsOnOwnData } from './own-data.ts';

const containers: OwnDataDeps['containers'] = {
  has: () => true,
  ownData: async () =>
    ok([
      { service: 'web', path: '/srv/uploads', advice: 'Add a volume.' },
      { service: 'web', path: '/srv/media', advice: 'Add a volume.' },
      { service: 'db', path: '/', advice: 'Try again.', unknownBecause: 'no answer' },
    ]),
  tidyKept: async () => ok([{ service: 'web', paths: ['/srv/uploads'], savedIn: '/kept/web', isPartial: false }]),
};
const deps: OwnDataDeps = { containers, acceptedBy: () => ['drop:web:/srv/media'] };

test('a move asks about a container’s data, unless its loss is accepted', async () => {
  const questions = await questionsOnOwnData(deps, ['shop']);
  assert.deepEqual(questions.ok && questions.value.map(({ consent }) => consent), ['leave:/srv/uploads', 'leave:/']);
  const silence = refused(refusal('container-engine-unreachable', 'No answer.'));
  const silent = { ...deps, containers: { ...containers, ownData: async () => silence } };
  assert.deepEqual(await questionsOnOwnData(silent, ['shop']), silence);
});

test('the incidents name the data, the consent that closes one, and where saved files are', async () => {
  const [outside, aside] = [await dataOutsideVolumes(deps, 'shop'), await dataSetAside(deps, 'shop')];
  assert.ok(outside.ok && aside.ok);
  assert.match(
    outside.value.join(' '),
    /No backup holds that.* up shop --accept drop:web:\/srv\/uploads --accept drop:db:\/$/,
  );
  assert.match(aside.value.join(' '), /at \/srv\/uploads\. They are in \/kept\/web\./);
  assert.deepEqual(await dataOutsideVolumes({ ...deps, acceptedBy: () => 'all' }, 'preview'), ok([]));
});
