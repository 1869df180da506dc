// Removes or rewrites the variables that would lead a staging to a server or a directory of production. That matters
// because a staging, unlike a preview, may get a network. The functions here are pure.
import { type Binding, isAlwaysGiven, serverHostOf } from '@idunn/config';
import { movedToRoot } from '../variables/moved-root.ts';
import { settingOf } from '../variables/settings.ts';

interface StagingSurroundings {
  readonly links: readonly string[];
  /** In a Compose project, a host name without a dot is that of a container. */
  readonly hasContainers: boolean;
  /** The data directories of production and of staging. */
  readonly roots: { readonly from: string; readonly to: string } | undefined;
}

export function withoutProduction(
  variables: Binding['environment'],
  { links, hasContainers, roots }: StagingSurroundings,
): { readonly environment: Binding['environment']; readonly missing: readonly string[] } {
  const [environment, missing] = [{ ...variables }, [] as string[]];
  const isStagingHost = (host: string): boolean => links.includes(host) || (hasContainers && /^[\w-]+$/.test(host));
  for (const [name, bound] of Object.entries(variables)) {
    const { kind, value = '' } = settingOf(bound) ?? {};
    if (kind !== 'text' || value === '') continue;
    const host = serverHostOf(name, value);
    if (host !== undefined && !isStagingHost(host)) {
      missing.push(name);
      // If the recipe lists the variable, it needs a value, so it is emptied instead of removed.
      if (isAlwaysGiven(bound)) delete environment[name];
      else environment[name] = '';
    } else if (roots !== undefined && !hasContainers) {
      Object.assign(environment, movedToRoot({ [name]: bound }, roots));
    }
  }
  return { environment, missing };
}
