// The containers of the live project, as Docker describes them.

import { type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { type InspectedContainer, inspect, NUMBER_LABEL } from '../inspected.ts';
import { type ContainerOwner, isOfBuild, isOfJob, LABEL, projectName, serviceIn } from '../names.ts';

export type Engine = Pick<ComposeContext, 'engine' | 'fleet'>;

export const serviceOf = ({ Config }: InspectedContainer): string => serviceIn(Config.Labels).service;

export const ownerOf = ({ Config }: InspectedContainer): ContainerOwner => serviceIn(Config.Labels).owner;

/** The container's number within its service. The containers of a scaled service are numbered from 1. */
export const numberOf = ({ Config }: InspectedContainer): number => Number(Config.Labels?.[NUMBER_LABEL]) || 1;

/** The containers of the live project, running or not, by service and number. */
export async function liveContainers(context: Engine, target: string): Promise<Outcome<readonly InspectedContainer[]>> {
  const labels = { [LABEL.fleet]: context.fleet, [LABEL.project]: projectName(context, target) };
  const listed = await context.engine.list(labels);
  if (!listed.ok) return listed;
  const containers: InspectedContainer[] = [];
  for (const result of await Promise.all(listed.value.map(({ Id }) => inspect(context.engine, Id)))) {
    if (!result.ok) return result;
    const found = result.value;
    if (found !== null && !isOfBuild(found.Name) && !isOfJob(found.Config.Labels)) containers.push(found);
  }
  const keyOf = (one: InspectedContainer): string => `${ownerOf(one)} ${numberOf(one)}`;
  const byNumber = new Intl.Collator('en', { numeric: true }).compare;
  return ok(containers.toSorted((a, b) => serviceOf(a).localeCompare(serviceOf(b)) || byNumber(keyOf(a), keyOf(b))));
}
