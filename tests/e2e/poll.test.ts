import assert from 'node:assert/strict';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { TargetStatus } from '@idunn/client';
import { makeFleet } from './lib/fleet.ts';
import { addNotes } from './lib/notes.ts';
import { until } from './lib/until.ts';

test('with source.poll each new commit is deployed, once', async (t) => {
  const fleet = await makeFleet(t);
  const daemon = await fleet.daemon();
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
  const asked = async (): Promise<number> => {
    const history = await fleet.client.history({ subject: 'notes', limit: 1_000 });
    assert.ok(history.ok);
    return history.value.entries.filter(({ kind, actor }) => kind === 'command.accepted' && actor === 'poll').length;
  };
  await idunn('up', 'notes');

  const one = await notes.release('one');
  await settledAt(one);
  assert.deepEqual([await notes.served(), await asked()], ['one', 1]);

  await idunn('rollback', 'notes');
  await settledAt(one);
  assert.deepEqual([await notes.served(), await asked()], ['nothing', 1]);

  const broken = await notes.release('broken', 'process.exit(1);');
  await settledAt(broken);
  process.kill(daemon, 'SIGKILL');
  await until(
    () => fleet.client.version(),
    ({ ok }) => !ok,
  );
  await fleet.daemon();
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
