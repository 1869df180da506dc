// The numbers of containers of a project, as `idunn scale` and the page read and change them. Pure.
import type { ChangeSettingsRequest, ServiceSettings } from '@idunn/client';
import { plural } from '@idunn/client/words';
import { type AnyPlan, type Binding, projectOf } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';

type Counts = NonNullable<ChangeSettingsRequest['replicas']>;

/** The services that can have a number, with the first website in front. */
export function savedReplicas({ compose }: Binding, plan: AnyPlan | undefined): ServiceSettings['replicas'] {
  const { services = [], website } = projectOf(plan?.launch) ?? {};
  const planned = services.filter(({ isOneOff }) => !isOneOff).map(({ name }) => name);
  const names = new Set([...(website ? [website.service] : []), ...planned, ...Object.keys(compose?.replicas ?? {})]);
  return [...names].map((service) => ({
    service,
    isFirstWebsite: service === website?.service,
    saved: compose?.replicas?.[service] ?? null,
  }));
}

/** Refuses a number for a service that the project lacks. Before the first deployment, its services are unknown. */
export function whyUnknown(target: string, counts: Counts, plan: AnyPlan | undefined): Refusal | null {
  const names = projectOf(plan?.launch)?.services.map(({ name }) => name);
  const unknown = Object.keys(counts).find((name) => counts[name] !== null && names?.includes(name) === false);
  if (unknown === undefined) return null;
  return refusal('container-unknown', `${target} has no service ${unknown}. It has ${names?.join(', ')}.`, {
    remedy: `Name one of them, as in: idunn scale ${target} ${names?.[0]}=2`,
  });
}

/** The value of `compose.replicas` after the change. */
export function changedReplicas({ compose }: Binding, counts: Counts): Counts | undefined {
  const entries = Object.entries({ ...compose?.replicas, ...counts }).filter(([, count]) => count !== null);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

export const replicaNotes = (counts: Counts): string[] =>
  Object.entries(counts).map(([name, count]) =>
    count === null
      ? `${name} gets as many containers as the compose file says.`
      : `${name} gets ${plural(count, 'container')}, whatever the compose file says.`,
  );
