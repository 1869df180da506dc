import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { EngineEvent, TransactionView } from '@idunn/authority';
import { hasInternalTerm } from '@idunn/client/words';
import { FakeTime } from '@idunn/kernel/testing';
import { announcer, INCIDENT_WAIT_MS } from './announcer.ts';

const at = (seconds: number): string => new Date(seconds * 1_000).toISOString();

function bench() {
  const timers = new FakeTime();
  const said: string[] = [];
  const hear = announcer({
    fleet: 'home',
    timers,
    // A transaction's id is its kind.
    engine: { transaction: async (kind) => ({ kind, actor: 'ada' }) as TransactionView },
    triedCommit: async () => 'b'.repeat(40),
    subjectOf: (_target, commit) => `Change ${commit[0]}`,
    redact: async (_target, text) => text.replace('sesame', '***'),
    announce: ({ title, detail, place, footer }) => said.push([title, detail, place.path, ...footer].join('|')),
    log: (text) => assert.fail(text),
  });
  const target = 'shop';
  return {
    said,
    end: (transaction: string, outcome: string, seconds: number): void => {
      const refusal =
        outcome === 'admitted'
          ? null
          : { reason: 'sesame is wrong', remedy: 'Fix it.', detail: { log: ['TypeError', 'bye sesame'] } };
      const about = { target, transaction, at: at(seconds) };
      hear({
        ...about,
        event: 'outcome',
        outcome,
        refusal,
        revision: 'a'.repeat(40),
        durationMs: 5_000,
      } as EngineEvent);
    },
    open: (code: string, seconds: number, detail = '') =>
      hear({ event: 'incident', state: 'opened', target, code, detail, at: at(seconds) } as EngineEvent),
    settle: async (): Promise<void> => {
      for (let round = 0; round < 4; round += 1) {
        await turn();
        timers.pass(INCIDENT_WAIT_MS);
      }
    },
  };
}

test('deployments are announced in order, a failure with the commit that was tried; restarts are not', async () => {
  const { said, end, settle } = bench();
  end('deploy', 'aborted', 100);
  end('continuity', 'admitted', 101);
  end('deploy', 'unchanged', 102);
  end('deploy', 'admitted', 103);
  await settle();
  assert.equal(said.length, 2);
  assert.ok(said[0]?.endsWith('Its last lines:\nTypeError\nbye ***'));
  assert.match(
    said[0] ?? '',
    /^shop: Deployment failed \[home\]\|TypeError\n\*\*\* is wrong\|\S+=deploy\|Commit: bbbbbbb Change b\|.*do: Fix it/,
  );
  assert.equal(
    said[1],
    'shop: Deployed [home]|Took 5 s.|/services/shop?transaction=deploy|Commit: aaaaaaa Change a|By: ada',
  );
});

test('every end of a deployment or rollback is announced in plain words', async () => {
  for (const kind of ['deploy', 'rollback']) {
    for (const outcome of ['admitted', 'rejected', 'aborted', 'expired', 'rolled-back']) {
      const { said, end, settle } = bench();
      end(kind, outcome, 100);
      await settle();
      assert.match(said.join(), /^shop: (?:Deploy|Roll)/);
      assert.deepEqual(said.filter(hasInternalTerm), []);
    }
  }
});

test('an incident takes the place of one announcement, but not of a later or an unrelated one', async () => {
  const { said, end, open, settle } = bench();
  end('deploy', 'rejected', 100);
  await turn();
  open('deployment-failed', 101, 'It failed (deploy)');
  await settle();
  end('rollback', 'admitted', 200);
  open('deployment-rolled-back', 201);
  await settle();
  assert.equal(said.length, 0);
  open('rollout-aborted', 250);
  open('deployment-failed', 300, 'It failed (another)');
  open('backup-failed', 300);
  end('deploy', 'rejected', 300);
  await settle();
  assert.equal(said.length, 1);
});

test('a push’s warning reaches every channel, but only when it is new', async () => {
  const sent: [string, string, boolean][] = [];
  const hear = announcer({
    fleet: 'home',
    timers: new FakeTime(),
    engine: { transaction: async (actor) => ({ kind: 'deploy', actor }) as TransactionView },
    triedCommit: async () => undefined,
    subjectOf: () => undefined,
    redact: async (_target, text) => text,
    announce: ({ title, detail }, mustArrive) => sent.push([title, detail.split('\n')[0] ?? '', mustArrive]),
    log: (text) => assert.fail(text),
  });
  const admitted = { event: 'outcome', outcome: 'admitted', target: 'shop', refusal: null, revision: null };
  for (const [transaction, warning] of [
    ['poll', 'It wrote 3 files.'],
    ['poll', 'It wrote 14 files.'],
    ['ada', 'Ada has read this.'],
  ])
    hear({ ...admitted, transaction, warnings: [warning], durationMs: 1 } as unknown as EngineEvent);
  await turn();
  const title = 'shop: Deployed with a warning [home]';
  assert.deepEqual(sent, [
    [title, 'Warning: It wrote 3 files.', true],
    [title, 'Warning: It wrote 14 files.', false],
    [title, 'Warning: Ada has read this.', false],
  ]);
});
