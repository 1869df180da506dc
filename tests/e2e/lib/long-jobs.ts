import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { requestOf } from '@idunn/client';
import { callUntilAborted, type Job, transactUntilAborted } from './cancel-sweep.ts';
import type { Fleet } from './fleet.ts';
import { until } from './until.ts';

/** More than the buffers of a stream hold, so that a reader who leaves finds the writer waiting. */
const noise = (): string => randomBytes(1_500_000).toString('base64');
export const STORE = '[[state.store]]\nid = "media"\nkind = "files"\npath = "media"\n';

export function jobsOf(fleet: Fleet, target = 'echo') {
  const { client } = fleet;
  const recipe = readFileSync(join(fleet.repository, `deployment/${target}.toml`), 'utf8');
  const prepare = () => fleet.commit({ [`${target}/noise`]: noise() });
  const call = (name: Parameters<typeof requestOf>[1], body: object, success: RegExp): Job => ({
    run: (signal) => callUntilAborted(requestOf(client.socket, name, { body, signal }), success),
  });
  const transaction = (command: Parameters<typeof transactUntilAborted>[1]): Job => ({
    run: (signal) => transactUntilAborted(client, command, signal),
  });
  function upload(route: string, content: Buffer, success: RegExp, signal: AbortSignal) {
    const [path, bytes] = [`/v1/targets/${target}/${route}`, Readable.from([content])];
    return callUntilAborted({ socket: client.socket, method: 'POST', path, bytes, signal }, success);
  }
  const git = (...words: string[]): Buffer =>
    execFileSync('git', ['-C', fleet.repository, ...words], { input: '', maxBuffer: Infinity });
  const head = (): string => String(git('rev-parse', 'HEAD')).trim();
  /** Each push has the same parent, so that the packs do not grow. */
  const base = head();
  const push = {
    async prepare() {
      git('reset', '--hard', base);
      await prepare();
    },
    run: (signal: AbortSignal) =>
      upload(`pushes?commit=${head()}`, git('pack-objects', '--all', '--stdout'), /idunn\.push\//, signal),
  };
  return {
    fetch: { prepare, ...call('plan', { target, ref: null }, /idunn\.plan/) },
    deployment: { prepare, ...transaction({ kind: 'up', target, ref: null }) },
    trial: call('try', { target, ref: null, recipe }, /idunn\.observation.*"service"/),
    backup: call('backUp', { target }, /idunn\.backup\//),
    backupTrial: call('tryBackup', { target }, /"verified"/),
    offsite: call('backUpOffsite', {}, /idunn\.offsite/),
    push,
    artifact: { run: (signal: AbortSignal) => upload('artifacts?bytes=0', Buffer.from(noise()), /sha256/, signal) },
    pushedDeployment: {
      prepare: () => push.prepare().then(() => push.run(new AbortController().signal)),
      run: (signal: AbortSignal) => transaction({ kind: 'up', target, ref: head() }).run(signal),
    },
    async restore(): Promise<Job> {
      const backup = await client.backup({ target });
      assert.ok(backup.ok, JSON.stringify(backup));
      // A restore ends before the service has restarted.
      const settle = () =>
        until(
          () => client.status(target),
          (status) =>
            status.ok && status.value.targets.every((one) => one.health === 'healthy' && one.transaction === null),
        );
      return { settle, ...transaction({ kind: 'restore', target, file: backup.value.file }) };
    },
  };
}

export async function rebind({ directory }: Fleet, change: (text: string) => string): Promise<void> {
  const file = join(directory, 'bindings/echo.toml');
  await writeFile(file, change(await readFile(file, 'utf8')));
}

export const withPushes = (binding: string): string => binding.replace(/^origin = .*\nref = .*/m, 'push = true');

export async function fillState(root: string): Promise<void> {
  for (const name of ['a', 'b', 'c']) await writeFile(join(root, 'media', name), noise());
}
