// Describes a database container from what Docker and the disk show. Nothing is run in the container.

import { type DatabaseProduct, type Outcome, ok, SERVERS } from '@idunn/kernel';
import { diskUsage } from '@idunn/system';
import { z } from 'zod';
import { findJson } from '../../runtime/containers/http.ts';
import { boundDirectory } from '../volume.ts';
import { type Engine, liveContainers, serviceOf } from './containers.ts';
import { type DatabaseSettings, databaseSettings } from './database-settings.ts';

const DATA_PATHS = [...Object.values(SERVERS).map(({ dataPath }) => dataPath), '/home/postgres/pgdata', '/bitnami'];
const DATA_PATH = new RegExp(`^(?:${DATA_PATHS.join('|')})(?:/|$)`);

const words = z.array(z.string()).nullish();
const configured = z.object({ Config: z.object({ Env: words, Cmd: words }) });
const mount = z.object({ Name: z.string().optional(), Source: z.string(), Destination: z.string() });
const mounted = configured.extend({ Mounts: z.array(mount).nullish() });

/** Reads the database's settings and its size on disk. The value is `null` if the service has no container. */
export async function containerDatabase(
  context: Engine,
  target: string,
  { service, kind }: Readonly<{ service: string; kind: DatabaseProduct }>,
  signal: AbortSignal,
): Promise<Outcome<(DatabaseSettings & { readonly bytes: number | null }) | null>> {
  const all = await liveContainers(context, target);
  if (!all.ok) return all;
  const live = all.value.find((one) => serviceOf(one) === service);
  if (live === undefined) return ok(null);

  const container = await findJson(context.engine, { method: 'GET', path: `/containers/${live.Id}/json` }, mounted);
  if (!container.ok) return container;
  const image = await findJson(context.engine, { method: 'GET', path: `/images/${live.Image}/json` }, configured);
  if (!image.ok) return image;
  if (container.value === null) return ok(null);

  const { Config, Mounts } = container.value;
  const holdsData = (path: string): boolean =>
    DATA_PATH.test(path) || (Config.Env ?? []).some((line) => `${line}/`.startsWith(`PGDATA=${path}/`));
  const mounts = (Mounts ?? []).filter(({ Destination }) => holdsData(Destination));
  return ok({
    ...databaseSettings(kind, Config, image.value?.Config ?? {}),
    bytes: await bytesIn(context, mounts, signal),
  });
}

async function bytesIn(
  context: Engine,
  mounts: readonly z.infer<typeof mount>[],
  signal: AbortSignal,
): Promise<number | null> {
  let total: number | null = null;
  for (const { Name, Source } of mounts) {
    const bound = await boundDirectory(context.engine, Name);
    // Docker's own directory for a bound volume is empty while no container runs, so measure the bound path.
    const bytes = bound.ok ? await diskUsage(bound.value ?? Source, signal) : null;
    if (bytes === null) return null;
    total = (total ?? 0) + bytes;
  }
  return total;
}
