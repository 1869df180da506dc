import { apiSurface, permitEntries } from './api.ts';
import { codeEntries } from './codes.ts';
import { agentEntries, commandEntries } from './commands.ts';
import { fileEntries } from './files.ts';
import { metricEntries } from './metrics.ts';
import { publicNames, surfaceFilter } from './public.ts';
import { readReleases } from './releases.ts';
import { sourceSurface } from './sources.ts';
import type { Surface } from './tree.ts';

/** Everything that users rely on, as it is now. It takes seconds: call it once. */
export async function surfaceNow(): Promise<Surface> {
  const sources = sourceSurface(surfaceFilter(publicNames(), Object.values(readReleases())));
  const api = await apiSurface();
  const commands = await commandEntries();
  return {
    ...sources,
    ...api,
    types: { ...sources.types, ...api.types },
    commands: { ...commands, ...(await agentEntries()) },
    permits: await permitEntries(commands),
    files: await fileEntries(),
    codes: await codeEntries(),
    metrics: await metricEntries(),
  };
}
