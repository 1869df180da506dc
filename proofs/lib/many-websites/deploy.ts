import { until } from '../../../tests/e2e/lib/until.ts';
import type { ContainerEvent, Witness } from '../compose/witness.ts';
import { releaseFiles } from './files.ts';
import type { Deployment, KillPoint } from './schedule.ts';
import type { Shop } from './set-up.ts';

export const PATIENTLY = { limitMs: 900_000, againMs: 200 };

export interface Deployed {
  readonly version: number;
  readonly outcome: string;
  readonly refusal: { readonly code: string; readonly reason: string } | null;
  /** When the daemon was killed, in milliseconds of UTC. `null` if it was not. */
  readonly killedAtMs: number | null;
}

export interface Release extends Deployment {
  readonly version: number;
  readonly failsWrites?: true;
}

/** Commits and deploys a release, and waits until its transaction has ended. */
export async function deploy(stage: Shop, witness: Witness, release: Release): Promise<Deployed> {
  const { shop } = stage;
  const { version, changes, killAt, failsWrites } = release;
  await shop.commit(releaseFiles(changes, version, failsWrites));
  const firstEvent = witness.events.length;
  const { out, err } = await shop.idunn('up', 'shop', '--detach', '--json');
  const transaction = /"transaction": ?"([^"]+)"/.exec(out)?.[1];
  if (transaction === undefined) throw new Error(`up began nothing: ${err}${out}`);
  const result = () =>
    shop.fleet.client.transaction(transaction).then((answer) => (answer.ok ? answer.value.result : null));

  let killedAtMs: number | null = null;
  if (killAt !== undefined) {
    const isDue = (): boolean => isReached(killAt, witness.events.slice(firstEvent));
    await until(async () => isDue() || (await result()) !== null, Boolean, { ...PATIENTLY, againMs: 50 });
    if (isDue()) {
      process.kill(stage.daemonPid, 'SIGKILL');
      killedAtMs = Date.now();
      stage.daemonPid = await shop.fleet.daemon();
    }
  }
  const ended = await until(result, (one) => one !== null, PATIENTLY);
  return { version, outcome: String(ended?.outcome), refusal: ended?.refusal ?? null, killedAtMs };
}

function isReached(point: KillPoint, events: readonly ContainerEvent[]): boolean {
  const starts = events.filter(({ action }) => action === 'start');
  if (point === 'rehearsal') return starts.some(({ isCopy }) => isCopy);
  return starts.filter(({ isCopy }) => !isCopy).length >= point.liveStarts;
}
