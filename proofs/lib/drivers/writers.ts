import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import type { Server } from '../../../tests/e2e/lib/server.ts';
import { journal } from '../../../tests/e2e/lib/world.ts';
import { type JournalEvent, judge, type Verdict } from '../judge.ts';
import { Load, type LoadReport } from '../load.ts';

type Crowd = ConstructorParameters<typeof Load>[0];

export interface Written {
  readonly report: LoadReport;
  /** The whole journal, read through the route after the last write. */
  readonly events: readonly JournalEvent[];
  readonly verdict: Verdict;
}

/** Ask one thing at a time. */
export interface ServerWriters {
  /** Resolves once `count` more writes are acknowledged; rejects after a minute. */
  moreAcked(count: number): Promise<void>;
  stop(): Promise<Written>;
}

/** A `Load` in the network of a server, until its next boot. The server cannot end it: it is no process of its. */
export function startWriters(scope: Pick<Scope, 'after'>, server: Server, crowd: Crowd): ServerWriters {
  const program = [process.execPath, '--conditions=source', import.meta.filename, JSON.stringify(crowd)];
  const child = spawn('nsenter', [`--net=${server.path('/proc/1/ns/net')}`, ...program], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  const ended = once(child, 'exit');
  scope.after(async () => {
    child.kill('SIGKILL');
    await ended;
  });
  const ask = async (question: number | 'stop'): Promise<unknown> => {
    child.send(question);
    const died = ended.then(() => Promise.reject(new Error('the writers have ended')));
    const [answer] = await Promise.race([once(child, 'message', { signal: AbortSignal.timeout(60_000) }), died]);
    return answer;
  };
  return { moreAcked: async (count) => void (await ask(count)), stop: () => ask('stop') as Promise<Written> };
}

if (import.meta.main) {
  const crowd = JSON.parse(process.argv[2] ?? '') as Crowd;
  const load = new Load(crowd);
  const written = async (): Promise<Written> => {
    const report = await load.stop();
    const events = (await journal(`http://127.0.0.1:${crowd.port}`)) as JournalEvent[];
    return { report, events, verdict: judge(events, report.acked) };
  };
  process.on('disconnect', () => process.exit());
  process.on('message', (question: number | 'stop') => {
    void (question === 'stop' ? written() : load.moreAcked(question)).then((answer) => process.send?.(answer));
  });
}
