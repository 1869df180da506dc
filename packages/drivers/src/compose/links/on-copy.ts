// Says what a copy lacks of a project's links, because it reaches no live service (C2). Pure.
import { type LaunchContract, projectOf, sharedNetworksIn } from '@idunn/config';

const namesOf = (launch: LaunchContract | undefined): readonly string[] => launch?.links?.map(({ name }) => name) ?? [];

export const hasNewLink = (live: LaunchContract | undefined, next: LaunchContract): boolean =>
  namesOf(next).some((name) => !namesOf(live).includes(name));

/** Advice for a project that does not start on a copy, or `null` if its links cannot be the cause. */
export function whatCopyLacks(launch: LaunchContract): string | null {
  const { grants, providers } = projectOf(launch) ?? {};
  const [links, [network]] = [namesOf(launch), sharedNetworksIn(grants)];
  if (links.length > 0)
    return `A copy never reaches ${links.join(', ')}, because it could write to the live data there.`;
  if (network === undefined || providers !== undefined) return null;
  return `A copy is alone in the network ${network}. To give it a copy of another project, deploy with --link PROJECT.`;
}
