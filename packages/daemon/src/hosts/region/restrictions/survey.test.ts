import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShownBuild } from '../../../access/api/build-status.ts';
import { answerOf, type BuildSurvey, type MemberBuildStatus } from './survey.ts';

const on = (member: string, state: ShownBuild['state']): MemberBuildStatus => {
  const status = { state, sealedFor: 'shop', replacing: false, failure: null, uses: [], unseen: [], sameSource: [] };
  return { member, status: status as unknown as ShownBuild };
};
const CONFIRMED: BuildSurvey = {
  known: [on('web1', 'revoked'), on('web2', 'revoked')],
  unaware: [],
  silent: [],
  unsynced: null,
};
const named = (more: Partial<BuildSurvey>) =>
  answerOf({ ...CONFIRMED, ...more }).unseen.map(({ member = 'bucket' }) => member);

test('I13: the answer names each member that has not confirmed a revocation, and the bucket', () => {
  assert.deepEqual(named({}), []);
  assert.deepEqual(named({ known: [on('web1', 'admitted'), on('web2', 'revoked')] }), ['web1']);
  assert.deepEqual(named({ unaware: ['web3'] }), ['web3']);
  assert.deepEqual(named({ silent: [{ member: 'web3', reason: 'web3 is off.' }] }), ['web3']);
  assert.deepEqual(named({ unsynced: 'It did not answer.' }), ['bucket']);
});
