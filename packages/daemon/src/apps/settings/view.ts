// Reads a service's current settings for the forms of the dashboard.

import type { ServiceSettings } from '@idunn/client';
import {
  type AnyPlan,
  type Binding,
  containersOf,
  isStaticPlan,
  MAIN_PROCESS,
  PUSHED_ORIGIN,
  processTypesOf,
} from '@idunn/config';
import { digestBytes, type Outcome, ok } from '@idunn/kernel';
import { backupSettings, scheduledSettings } from '../../data/backups/settings.ts';
import { isCovered } from '../../data/offsite/settings.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { savedReplicas } from '../../projects/replicas.ts';
import { readBound, readLive } from '../domains/list.ts';
import { canarySettingOf } from './canary.ts';
import { branchName } from './notes.ts';
import { runtimeSettingsOf } from './runtime.ts';
import type { SettingsDeps } from './save.ts';
import { lockedSections, sectionsOf } from './sections.ts';
import { plainVariables } from './text.ts';

export async function readSettings(
  deps: SettingsDeps,
  target: string,
  whyNoBucket: string | undefined,
): Promise<Outcome<ServiceSettings>> {
  const bound = await readBound(deps, target);
  if (!bound.ok) return bound;
  const { binding, document } = bound.value;
  const [{ source }, runtime] = [binding, runtimeSettingsOf(binding)];
  const { fleet } = deps.context.fleet.last;
  const { plan } = await readLive(deps, target);
  const lastPlan = plan ?? (await builtLast(deps.context.store, target))?.plan;
  const limits = runtime.limitsOf(
    binding,
    containersOf(lastPlan?.launch).map(({ name }) => name),
  );
  const backup = backupSettings(target, binding);
  const { schedule, keep, isImplied } = scheduledSettings(backup, fleet, target);
  const { offsite } = fleet;
  return ok({
    schema: 'idunn.settings/v1',
    target,
    digest: digestBytes(document.text),
    sections: sectionsOf(binding),
    locked: {
      ...lockedSections(binding, deps.context.machine.account.root),
      ...(whyNoBucket !== undefined && { offsite: whyNoBucket }),
    },
    repository: source.origin === PUSHED_ORIGIN ? null : { origin: source.origin, branch: branchName(source.ref) },
    deployOnPush: source.poll !== undefined,
    watchPaths: source.watch_paths ?? [],
    previews: previewFormOf(binding),
    hasAuthority: fleet.acme !== undefined,
    limits,
    replicas: savedReplicas(binding, lastPlan),
    healthPath: runtime.healthPathOf(binding) ?? null,
    canary: canarySettingOf(binding),
    live: liveSettings(plan, limits),
    backups: { cron: backup.schedule?.cron ?? null, timeZone: backup.schedule?.timeZone ?? 'UTC', keep },
    impliedSchedule: isImplied ? schedule : null,
    offsite: offsite
      ? { bucket: offsite.bucket, keepDays: offsite.keepDays, isCovered: isCovered(fleet, target) }
      : null,
    compress: binding.route?.compress === true,
    isAgentTooOld: deps.drivers.routeSettings.onOlderAgent.has(target),
    grants: runtime.grantsOf(binding),
  });
}

function liveSettings(plan: AnyPlan | undefined, saved: ServiceSettings['limits']): ServiceSettings['live'] {
  if (plan === undefined || isStaticPlan(plan)) return null;
  const { health, launch } = plan;
  const limits = saved.map(({ container }) => {
    const planned = processTypesOf(launch).find(({ name }) => name === (container ?? MAIN_PROCESS))?.limits;
    return { container, memoryBytes: planned?.memoryBytes ?? null, cpuMillis: planned?.cpuMillis ?? null };
  });
  if (health.kind !== 'attended') return { healthPath: health.path, limits };
  return { healthPath: health.probe.kind === 'http' ? health.probe.path : null, limits };
}

export function previewFormOf({ previews }: Binding): ServiceSettings['previews'] {
  if (previews === undefined) return null;
  const { domain, same_site: sameSite = false, branches, max, data, seed = [], scrub = [] } = previews;
  const { neutralise, uploads, environment } = previews;
  const variables = plainVariables(environment);
  return { domain, sameSite, branches, max, data, seed, scrub, neutralise, uploads, variables };
}
