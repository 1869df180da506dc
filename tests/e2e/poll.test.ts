import assert from 'node:assert/strict';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import type { TargetStatus } from '@idunn/client';
import { makeFleet } from './lib/fleet.ts';
import { addNotes } from './lib/notes.ts';
import { until } from './lib/until.ts';

/** A fleet whose target `notes` serves, and is polled every second. */
async function polledFleet(t: TestContext) {
  const fleet = await makeFleet(t);
  let daemon = await fleet.daemon();
  const notes = await addNotes(fleet);
  const binding = join(fleet.directory, 'bindings/notes.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('[source]', '[source]\npoll = "1s"'));
  const idunn = async (...words: string[]): Promise<void> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
  };
  const status = async (): Promise<TargetStatus | undefined> => {
    const answer = await fleet.client.status('notes');
    return answer.ok ? answer.value.targets[0] : undefined;
  };
  /** Two further polls have found the commit, with nothing at work. */
  const settledAt = async (commit: string): Promise<void> => {
    const times = new Set<string | null>();
    await until(status, (seen) => {
      const { poll, transaction } = seen ?? {};
      if (poll?.state !== 'watching' || poll.head !== commit || transaction !== null) times.clear();
      else times.add(poll.checkedAt);
      return times.size > 2;
    });
  };
  const accepted = async () => {
    const history = await fleet.client.history({ subject: 'notes', limit: 1_000 });
    assert.ok(history.ok);
    return history.value.entries.filter(({ kind, actor }) => kind === 'command.accepted' && actor === 'poll');
  };
  const asked = async (): Promise<number> => (await accepted()).length;
  /** Kills the daemon, and starts the next after `meanwhile`. */
  const crash = async (meanwhile?: () => unknown): Promise<void> => {
    process.kill(daemon, 'SIGKILL');
    await until(
      () => fleet.client.version(),
      ({ ok }) => !ok,
    );
    await meanwhile?.();
    daemon = await fleet.daemon();
  };
  await idunn('up', 'notes');
  return { fleet, notes, idunn, status, settledAt, accepted, asked, crash };
}

test('with source.poll each new commit is deployed, once', async (t) => {
  const { fleet, notes, idunn, status, settledAt, asked, crash } = await polledFleet(t);

  const one = await notes.release('one');
  await settledAt(one);
  assert.deepEqual([await notes.served(), await asked()], ['one', 1]);

  await idunn('rollback', 'notes');
  await settledAt(one);
  assert.deepEqual([await notes.served(), await asked()], ['nothing', 1]);

  const broken = await notes.release('broken', 'process.exit(1);');
  await settledAt(broken);
  await crash();
  await settledAt(broken);
  assert.deepEqual([await notes.served(), await asked()], ['nothing', 2]);
  assert.match(
    (await fleet.idunn('status', 'notes')).out,
    /poll .* every 1 s, .* does not serve, and is not tried again/,
  );

  await idunn('freeze', 'engage', 'notes', '--reason', 'a sale');
  await notes.release('frozen');
  await until(status, (seen) => seen?.health === 'waiting');
  await notes.release('skipped');
  const newest = await notes.release('newest');
  assert.equal(await notes.served(), 'nothing');
  await idunn('freeze', 'clear', 'notes');
  await settledAt(newest);
  assert.deepEqual([await notes.served(), await asked()], ['newest', 4]);

  await rename(fleet.repository, `${fleet.repository}.away`);
  await until(status, (seen) => seen?.poll?.refusal?.code === 'source-unreachable');
  await rename(`${fleet.repository}.away`, fleet.repository);

  await idunn('down', 'notes');
  await notes.release('while down');
  await until(status, (seen) => seen?.poll?.state === 'paused');
  assert.equal(await asked(), 4);
});

test('a commit that failed by hand is not tried again', async (t) => {
  const { fleet, notes, idunn, settledAt, asked } = await polledFleet(t);
  const one = await notes.release('one');
  await settledAt(one);

  // Polling rests while the service is down, so the command is the first to see the commit.
  await idunn('down', 'notes');
  const broken = await notes.release('broken', 'process.exit(1);');
  assert.notEqual((await fleet.idunn('up', 'notes')).code, 0);
  await idunn('up', 'notes', '--ref', one);
  await settledAt(broken);
  assert.deepEqual([await notes.served(), await asked()], ['one', 1]);
});

test('I6: a daemon that dies before or after it submits a commit deploys that commit once', async (t) => {
  const { fleet, notes, idunn, status, settledAt, accepted, asked, crash } = await polledFleet(t);
  /** No signal can be aimed between two writes. So the test writes the record that such a death leaves. */
  const leaveIntent = (commit: string, operationId: string): void => {
    using records = new DatabaseSync(join(fleet.work, 'state/records.sqlite'), { timeout: 5_000 });
    const value = { intent: { commit, operationId }, schema: 'idunn.poll/v1', seen: [], target: 'notes' };
    const { changes } = records.prepare("UPDATE record SET value = ? WHERE kind = 'poll'").run(JSON.stringify(value));
    assert.equal(changes, 1);
  };
  const diesBeforeSubmitting = async (operationId: string, release: () => Promise<string>): Promise<string> => {
    let commit = '';
    await crash(async () => leaveIntent((commit = await release()), operationId));
    await settledAt(commit);
    assert.ok(JSON.stringify(await accepted()).includes(`"${operationId}"`));
    return commit;
  };
  const diesAfterSubmitting = async (operationId: string, commit: string): Promise<void> => {
    await crash(() => leaveIntent(commit, operationId));
    await settledAt(commit);
  };
  await until(status, (seen) => seen?.poll?.state === 'watching');

  const one = await diesBeforeSubmitting('op-one', () => notes.release('one'));
  assert.deepEqual([await notes.served(), await asked()], ['one', 1]);
  await idunn('rollback', 'notes');
  await diesAfterSubmitting('op-one', one);
  assert.deepEqual([await notes.served(), await asked()], ['nothing', 1]);

  const broken = await diesBeforeSubmitting('op-broken', () => notes.release('broken', 'process.exit(1);'));
  await diesAfterSubmitting('op-broken', broken);
  assert.deepEqual([await notes.served(), await asked()], ['nothing', 2]);

  // The freeze keeps the deployment at work until the daemon has died.
  await idunn('freeze', 'engage', 'notes', '--reason', 'a test');
  const two = await notes.release('two');
  await until(status, (seen) => seen?.health === 'waiting');
  await crash();
  await idunn('freeze', 'clear', 'notes');
  await settledAt(two);
  assert.deepEqual([await notes.served(), await asked()], ['two', 3]);
});
