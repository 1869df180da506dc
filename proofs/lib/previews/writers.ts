// Production's visitors, who write all the time and never try a request twice.
import { setTimeout as pause } from 'node:timers/promises';
import { APPS, type App, WITH_UPLOAD } from './apps.ts';
import { about, ask, productionOf, type Stage } from './stage.ts';

const AGAIN_MS = 200;

export interface Writers {
  readonly acknowledged: Readonly<Record<App, readonly string[]>>;
  readonly failures: readonly string[];
  stop(): Promise<void>;
}

export function startWriters(stage: Stage): Writers {
  const [acknowledged, failures] = [{ till: [] as string[], pad: [] as string[] }, [] as string[]];
  const stopped = new AbortController();
  const loops = APPS.map(async (app) => {
    for (let count = 0; !stopped.signal.aborted; count += 1) {
      const id = `row-${count}`;
      await ask(stage, productionOf(app), '/', { id, email: `${stage.marker}-${count}` }).then(
        () => acknowledged[app].push(id),
        (error: unknown) => failures.push(`${app} at ${new Date().toISOString()}: ${String(error)}`),
      );
      await pause(AGAIN_MS);
    }
  });
  async function stop(): Promise<void> {
    stopped.abort();
    await Promise.all(loops);
  }
  return { acknowledged, failures, stop };
}

/** `lost` counts the writes that are gone or scrubbed. `foreign` is what production has of any branch. */
export async function auditProduction(stage: Stage, { acknowledged }: Writers) {
  let lost = 0;
  const foreign: string[] = [];
  for (const app of APPS) {
    const { rows, uploads, columns, version } = await about(stage, productionOf(app));
    const kept = new Set(rows.flatMap(({ id, email }) => (email.startsWith(stage.marker) ? id : [])));
    const lacksUpload = (id: string): boolean =>
      app === 'pad' && id.endsWith(WITH_UPLOAD) && !uploads[id]?.startsWith(stage.marker);
    lost += acknowledged[app].filter((id) => !kept.has(id) || lacksUpload(id)).length;
    const all = [version, ...columns, ...rows.map(({ id }) => id)];
    foreign.push(...all.filter((name) => !/^(?:main|id|email|phone|row-\d+)$/.test(name)));
  }
  return { lost, foreign };
}
