import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import {
  dataOutsideVolumes,
  dataSetAside,
  type OwnDataDeps,
  questionsOnOwnData,
  questionsOnRemoval,
} from './own-data.ts';

const containers: OwnDataDeps['containers'] = {
  has: () => true,
  saveEdits: async () => ok([]),
  ownData: async () =>
    ok([
      { service: 'web', path: '/srv/uploads', advice: 'Add a volume.' },
      { service: 'web', path: '/srv/media', advice: 'Add a volume.' },
      { service: 'db', path: '/', advice: 'Try again.', unknownBecause: 'no answer' },
    ]),
  tidyKept: async () => ok([{ service: 'web', paths: ['/srv/uploads'], savedIn: '/kept/web', isPartial: false }]),
};
const deps: OwnDataDeps = { containers, recipeHost: () => null, acceptedBy: () => ['drop:web:/srv/media'] };

test('a move asks about a container’s data, unless its loss is accepted', async () => {
  const questions = await questionsOnOwnData(deps, ['shop']);
  assert.deepEqual(questions.ok && questions.value.map(({ consent }) => consent), ['leave:/srv/uploads', 'leave:/']);
  const silence = refused(refusal('container-engine-unreachable', 'No answer.'));
  const silent = { ...deps, containers: { ...containers, ownData: async () => silence } };
  assert.deepEqual(await questionsOnOwnData(silent, ['shop']), silence);
});

test('a removal asks about the data in the containers, and about what was saved of earlier ones', async () => {
  const consents = async (more: Partial<OwnDataDeps>) =>
    (await questionsOnRemoval({ ...deps, ...more }, 'shop')).map(({ consent }) => consent);
  const tidyKept = async () => ok([{ service: 'web', paths: ['/old.db'], savedIn: '/kept/web', isPartial: false }]);
  assert.deepEqual(await consents({ containers: { ...containers, tidyKept } }), [
    'drop:web:/srv/uploads',
    'drop:db:/',
    'drop:web:/old.db',
  ]);
  assert.deepEqual(await consents({ acceptedBy: () => 'all' }), []);

  const containerData = async (_target: string, which: string) =>
    ok([{ container: 'shop-1', isKept: which === 'kept', places: [`/${which}`] }]);
  const recipeHost = (() => ({ upkeep: { containerData } })) as unknown as OwnDataDeps['recipeHost'];
  assert.deepEqual(await consents({ recipeHost }), ['drop:shop:/running', 'drop:shop:/kept']);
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
