import { writeFile } from 'node:fs/promises';
import type { RegionAnswer } from '@idunn/client';
import { status } from '@idunn/schemas';
import type { Host } from './region.ts';
import { ghostlightBinding, makeRepositories } from './set-up.ts';
import { until } from './until.ts';

export const EVENTS = 'http://127.0.0.1:8090/events';
/** Scaling and failing over each wait for a minute first. */
export const PATIENTLY = { limitMs: 240_000, againMs: 1_000 };

export async function untilRegion(host: Host, holds: (region: RegionAnswer) => boolean): Promise<void> {
  const look = async (): Promise<RegionAnswer | undefined> => {
    const answer = await host.client().status();
    return answer.ok ? status.parse(answer.value).region : undefined;
  };
  await until(look, (region) => region !== undefined && holds(region), PATIENTLY);
}

/** Deploys a service of the region, and gives it the event `kept`. */
export async function deployGhostlight(host: Host): Promise<void> {
  await makeRepositories(host.path('/srv/src'));
  const commit = (await host.sh('git -C /srv/src/ghostlight rev-parse HEAD')).trim();
  const binding = `${ghostlightBinding('/srv/src/ghostlight', commit)}[region]\n`;
  await writeFile(host.path('/etc/idunn/bindings/ghostlight.toml'), binding);
  await host.sh(`mkdir /srv/ghostlight; idunn setup --yes; idunn up ghostlight
    curl -fsS -H content-type:application/json -d '{"id":"kept","text":"t"}' ${EVENTS}`);
}
