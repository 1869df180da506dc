// Lists a project's websites, and says how each is probed. Pure.
import type { HealthContract, LaunchContract } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { passingStatuses } from './health.ts';

export interface ProjectWebsite {
  /** Absent for the first website. */
  readonly name?: string;
  readonly service: string;
  /** `null` if the container's port is still to be found. */
  readonly port: number | null;
  /** The path that a further website's binding names for its probe. */
  readonly health?: string;
}

/** The first website, and then the further ones. */
export function projectWebsites(launch: LaunchContract | undefined): readonly ProjectWebsite[] {
  const { website, websites = {} } = projectOf(launch) ?? {};
  return [...(website ? [website] : []), ...Object.entries(websites).map(([name, one]) => ({ name, ...one }))];
}

/** A website's health check. The plan's is that of the first website, and gives the others their timing. */
export function healthOfWebsite(health: HealthContract, { name, health: path }: ProjectWebsite): HealthContract {
  if (name === undefined || health.kind !== 'attended') return health;
  const headers = health.websiteHeaders?.[name];
  const probe = {
    kind: 'http',
    method: 'GET',
    path: path ?? '/',
    statuses: passingStatuses(path),
    body: null,
  } as const;
  return { ...health, path: path ?? null, probe: { ...probe, ...(headers && { headers }) } };
}
