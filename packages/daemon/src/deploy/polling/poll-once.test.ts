import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blankTarget, type Command } from '@idunn/authority';
import type { Binding } from '@idunn/config';
import { ok, type RecordValue, randomIds, refusal, refused, systemClock } from '@idunn/kernel';
import { copySeenCommits, noteTried, type PollDeps, pollOnce } from './poll-once.ts';

const BINDING = { target: 'web', source: { ref: 'refs/heads/main' } } as Binding;

/** `crashAt` counts the moments before and after each write and each command. */
function worldOf(crashAt = -1) {
  const admitted = { revision: 'old', release: 'sha256:old' };
  const records = new Map<string, object>([
    ['target', { ...blankTarget('web', 'here'), admitted, admissions: [admitted] }],
  ]);
  const operations = new Map<string, Command>();
  let moments = 0;
  const moment = (): void => assert.notEqual(moments++, crashAt, 'crash');
  const effect = <T>(act: () => T): Promise<T> =>
    Promise.resolve().then(() => {
      moment();
      const result = act();
      moment();
      return result;
    });
  const deps: PollDeps = {
    ids: randomIds,
    clock: systemClock(),
    head: () => Promise.resolve(ok('new')),
    changes: () => Promise.resolve(ok([{ path: 'docs/a.md', isSubmodule: false }])),
    submit: (command) => effect(() => ok(operations.set(command.operationId, command))),
    store: {
      get: (key) =>
        Promise.resolve(
          records.has(key.kind) ? { key, generation: 7, value: records.get(key.kind) as RecordValue } : null,
        ),
      commit: ({ mutations }) =>
        effect(() => {
          for (const { key, next } of mutations) records.set(key.kind, next ?? {});
          return { kind: 'committed', stateVersion: 1, generations: [] } as const;
        }),
    },
  };
  const poll = (more: Partial<PollDeps> = {}, binding = BINDING) =>
    pollOnce({ ...deps, ...more }, binding, new AbortController().signal);
  return { records, operations, poll, store: deps.store };
}

test('a commit is deployed by one operation, wherever the daemon dies', async () => {
  for (let crashAt = 0; crashAt < 6; crashAt++) {
    const { operations, poll } = worldOf(crashAt);
    await assert.rejects(poll(), /crash/);
    await poll();
    await poll({ submit: () => assert.fail('it was tried already') });
    const asked = [...operations.values()].map(({ actor, ifGeneration }) => [actor, ifGeneration]);
    assert.deepEqual(asked, [['poll', 7]]);
  }
});

test('a target that is taken down during the fetch stays down', async () => {
  const { records, operations, poll } = worldOf();
  const head: PollDeps['head'] = () => {
    records.set('target', { ...blankTarget('web', 'here'), down: {} });
    return Promise.resolve(ok('new'));
  };
  assert.deepEqual([await poll({ head }), operations.size], [ok('paused'), 0]);
});

test('a command that the engine did not take is asked for again, and a retained commit never', async () => {
  const { operations, poll } = worldOf();
  await poll({ head: () => Promise.resolve(ok('old')) });
  assert.equal((await poll({ submit: () => Promise.resolve(refused(refusal('fleet-ending', 'soon'))) })).ok, false);
  assert.equal(operations.size, 0);
  await poll();
  assert.equal(operations.size, 1);
});

test('a commit that was rolled back by mistake is deployed once more, wherever the daemon dies', async () => {
  const retrying = { retryOf: () => ({ commit: 'new', after: 'op-back' }) };
  for (let crashAt = 6; crashAt <= 12; crashAt++) {
    const { operations, poll } = worldOf(crashAt);
    await poll();
    for (let again = 0; again < 3; again++) await poll(retrying).catch(() => null);
    assert.equal(operations.size, 2);
  }
});

test('after a restore into another fleet, no commit is deployed that the old one tried or rolled back', async () => {
  const [old, { operations, poll, store }] = [worldOf(), worldOf()];
  await old.poll();
  const admissions = ['old', 'bad'].map((revision) => ({ revision, release: `sha256:${revision}` }));
  old.records.set('target', { ...old.records.get('target'), admissions });
  await copySeenCommits(old.store, store, 'web');
  for (const commit of ['new', 'bad']) await poll({ head: () => Promise.resolve(ok(commit)) });
  assert.equal(operations.size, 0);
  await poll({ head: () => Promise.resolve(ok('fix')) });
  assert.equal(operations.size, 1);
});

test('a commit that somebody else has tried is not deployed, and the next one is', async () => {
  const { operations, poll, store } = worldOf();
  await noteTried({ store }, 'web', 'new');
  assert.deepEqual([await poll(), operations.size], [ok({ head: 'new' }), 0]);
  await poll({ head: () => Promise.resolve(ok('newer')) });
  assert.equal(operations.size, 1);
});

const WATCHING = { ...BINDING, source: { ...BINDING.source, recipe: 'recipe.toml', watch_paths: ['src'] } };

test('a push outside the watch paths stays skipped, wherever the daemon dies, and also after a rollback', async () => {
  for (let crashAt = 0; crashAt <= 2; crashAt++) {
    const { records, operations, poll } = worldOf(crashAt);
    await poll({}, WATCHING).catch(() => null);
    assert.deepEqual(await poll({}, WATCHING), ok({ head: 'new', skipped: { live: 'old', changedFiles: 1 } }));

    const admitted = { revision: 'older', release: 'sha256:older' };
    records.set('target', { ...records.get('target'), admitted, admissions: [admitted] });
    const changes = () => Promise.resolve(ok([{ path: 'src/undone.js', isSubmodule: false }]));
    assert.deepEqual([await poll({ changes }, WATCHING), operations.size], [ok({ head: 'new' }), 0]);
  }
});

test('a push that cannot be compared with the live commit is deployed', async () => {
  const { operations, poll } = worldOf();
  await poll({ changes: () => Promise.resolve(refused(refusal('source-commit-missing', 'gone'))) }, WATCHING);
  assert.equal(operations.size, 1);
});
