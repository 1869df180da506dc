import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { run } from '../run.ts';
import { RECEIPT, refuseWith, stage } from '../testing/stage.ts';

const BOTH = ['--if-generation', '0', '--if-state', '7'];
const changed = refuseWith(refusal('state-changed', 'It is 8.'));

test('every command sends its preconditions, and a change is exit 3', async (t) => {
  const { environment, asked } = await stage(t, {
    'POST /v1/commands': changed,
    'POST /v1/targets/ghostlight/rollout/advance': changed,
  });
  const commands = [
    ...['up', 'restart', 'rollback', 'down'].map((word) => [word, 'ghostlight']),
    ['scale', 'ghostlight', '2'],
    ['takeover', 'ghostlight', '--confirm', 'other/ghostlight'],
    ['restore', 'ghostlight', '--from', 'backup.tar.gz'],
    ['rollout', 'advance', 'ghostlight'],
    ['cancel', 'tx-1'],
    ['expire', 'tx-1'],
  ];
  for (const words of commands) {
    assert.equal(await run(environment([...words, ...BOTH])), 3, words.join(' '));
    assert.deepEqual(
      (asked.pop()?.body as { expect?: unknown } | undefined)?.expect,
      { generation: 0, stateVersion: 7 },
      words.join(' '),
    );
  }
});

test('the line that follows a command again repeats them, so that it is the same request', async (t) => {
  const { environment, err } = await stage(t, { 'POST /v1/commands': RECEIPT });
  assert.equal(await run(environment(['up', 'ghostlight', '--detach', ...BOTH])), 4);
  assert.match(err.join(''), /idunn up ghostlight --if-generation 0 --if-state 7 --operation-id /);
});

test('the batch that deploys a target’s providers keeps them', async (t) => {
  const lacking = refuseWith(refusal('providers-needed', 'It needs db.'));
  const answers = { 'POST /v1/commands': lacking, 'POST /v1/batches': changed };
  const { environment, asked } = await stage(t, answers);
  assert.equal(await run(environment(['up', 'ghostlight', ...BOTH])), 3);
  assert.deepEqual(
    asked.filter(({ what }) => what in answers).map(({ body }) => (body as { expect?: unknown }).expect),
    Array.from({ length: 2 }, () => ({ generation: 0, stateVersion: 7 })),
  );
});

test('preconditions that cannot be kept are a usage error, and are never dropped', async (t) => {
  const { environment, asked } = await stage(t, {
    'GET /v1/fleet': { fleet: 'test', profiles: {} },
    'GET /v1/targets/ghostlight/removal?deleteState=false': {
      target: 'ghostlight',
      deleteState: false,
      stores: [{}],
      leaves: [],
    },
  });
  const commands = [
    ['up', 'ghostlight', '--if-state', '7'],
    ['up', 'ghostlight', '--if-generation', '', '--if-state', '7'],
    ['up', 'ghostlight', 'almanac', ...BOTH],
    ['cancel', 'batch:1', ...BOTH],
    ['remove', 'ghostlight', '--confirm', 'ghostlight', '--backup', ...BOTH],
    ['key', 'rotate', 'ghostlight', ...BOTH],
  ];
  for (const words of commands) assert.equal(await run(environment(words)), 2, words.join(' '));
  assert.deepEqual(
    asked.filter(({ what }) => what.startsWith('POST')),
    [],
  );
});
