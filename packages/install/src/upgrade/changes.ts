import type { Upgrade } from '@idunn/client';
import type { InstallContext } from '../system/context.ts';
import { maintain } from '../system/records-tool.ts';
import { askVersion } from './check.ts';
import type { VersionMove } from './choose.ts';

export type ServiceChange = NonNullable<Upgrade['changes']>[number];

/** What this command's version does differently for each service. A failure to find out blocks no upgrade. */
export async function changesOf(
  context: InstallContext,
  versions: string,
  move: VersionMove,
): Promise<ServiceChange[]> {
  if (move.back) return changesOnReturn(context, move);
  const since = await formerRelease(context, versions, move);
  const changes = await maintain(context.located.directory, 'changes', { since });
  if (changes.ok) return [...changes.value];
  const text = `The services were not compared: ${changes.refusal.reason} Check each afterwards with idunn plan.`;
  return [{ service: null, kind: 'unchecked', text }];
}

/** What the older version does differently. 0.1.0 also refused what later versions accept with a warning. */
async function changesOnReturn({ located }: InstallContext, { to }: VersionMove): Promise<ServiceChange[]> {
  const changes = await maintain(located.directory, 'changes', { since: to.version, back: true });
  return (changes.ok ? changes.value : []).flatMap((change) => {
    if (change.kind !== 'warning') return change;
    return to.version === '0.1.0'
      ? { ...change, text: `${change.text} The older version may refuse to deploy this.` }
      : [];
  });
}

/**
 * The release that the fleet upgrades from. Three releases call themselves 0.1.0 and two 0.2.0, so they are told apart
 * by their features, and named by commit. In doubt, the older one is assumed.
 */
async function formerRelease(context: InstallContext, versions: string, move: VersionMove): Promise<string> {
  const { version, build } = move.from ?? move.to;
  if (move.from === null || (version !== '0.1.0' && version !== '0.2.0')) return version;
  if (build === null || move.fallback?.unnamed === true) return 'a3f8b42';
  const answer = move.fallback === null ? null : await askVersion(context, versions, move.fallback);
  const check = answer?.ok === true ? answer.value : null;
  if (version === '0.2.0') return check?.newerUses === undefined ? '53424c07' : '6cc5d56c';
  return check?.regionFormat === undefined ? '56900372' : '5ad3813b';
}
