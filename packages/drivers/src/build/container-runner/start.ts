import { PassThrough } from 'node:stream';
import type { ContainerGrant } from '@idunn/config';
import { type Outcome, ok, type Timers } from '@idunn/kernel';
import type { ContainerEngine } from '../../runtime/containers/index.ts';
import type { Egress } from '../bubblewrap/egress/proxy.ts';
import type { StartedStep } from '../runner/confinement.ts';
import type { Ended } from '../runner/judge.ts';
import { addToBackground } from './create.ts';

interface MadeContainer {
  readonly engine: ContainerEngine;
  readonly name: string;
  readonly egress: Egress | null;
  /** Kills the container, and removes it with all its resources. */
  readonly remove: () => Promise<Outcome<unknown>>;
}

const KILLED = 137;
/** How long after a container's end the engine may take to hand over the rest of its output. */
const OUTPUT_MS = 30_000;

/** Starts an already created container, and tracks it as a step. */
export async function startStep(
  { limits }: ContainerGrant,
  { engine, name, egress, remove }: MadeContainer,
  timers: Timers,
): Promise<Outcome<StartedStep>> {
  const over = new AbortController();
  const stdout = new PassThrough();
  const attached = await engine.attach(name, (bytes) => void stdout.write(bytes), over.signal);
  if (!attached.ok) return attached;
  const started = await engine.start(name);
  if (!started.ok) {
    over.abort();
    return started;
  }
  const waited = engine.wait(name, over.signal);
  await addToBackground(engine, name);
  return ok({
    child: { stdout, stderr: null },
    exit: waited.then(
      (code): Ended => ({ code: code.ok ? code.value : null, by: code.ok ? null : 'SIGKILL', error: null }),
    ),
    // Aborting only ends the wait. The caller then calls `cleared`, which kills the container.
    kill: () => over.abort(),
    async cleared() {
      const code = await waited;
      await attached.value.read.finally(timers.after(code.ok ? OUTPUT_MS : 0, () => over.abort()));
      stdout.end();
      const removed = await remove();
      // Guess from the exit status, because Podman does not always report a kill for lack of memory.
      const isShort = code.ok && code.value === KILLED && limits.memoryBytes !== null;
      const memory = isShort ? `It was killed, probably at its memory limit of ${limits.memoryBytes} bytes.` : null;
      const answer = removed.ok ? code : removed;
      return {
        contacted: egress?.contacted() ?? [],
        note: answer.ok ? (memory ?? egress?.refused() ?? null) : answer.refusal.reason,
        blamesMemory: answer.ok && isShort,
        stuck: !removed.ok,
        ended: (exit) => exit,
      };
    },
  });
}
