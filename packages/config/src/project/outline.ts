// Compares a project's outline, or the one in an earlier plan, with today's binding.
import { kindOfConsent } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import { projectOf } from '../model/project.ts';
import type { ProjectOutline } from '../model/project-outline.ts';
import type { AnyPlan } from '../model/site.ts';

/** A commit may drop a service, so a limit without its service only gets a warning. */
export const idleLimitWarnings = ({ compose }: Binding, { contract }: ProjectOutline): string[] =>
  Object.keys(compose?.limits ?? {})
    .filter((name) => !contract.services.some((service) => service.name === name))
    .map((name) => `compose.limits names ${name}, but the project has no such service.`);

/** The outline that an earlier plan holds, for a check that cannot ask Compose. */
export function outlineIn(plan: AnyPlan): ProjectOutline | undefined {
  const [contract, state] = [projectOf(plan.launch), 'state' in plan ? plan.state?.project : undefined];
  return contract === null || state === undefined
    ? undefined
    : { contract, state, covers: {}, graceMs: 0, warnings: [] };
}

/** What the binding lets containers reach on the machine. It is empty for a service without `[compose]`. */
export const boundGrants = (binding: Binding | undefined): readonly string[] => binding?.compose?.grants ?? [];

/** The storage that the operator has excluded from the backups. */
export const excludedStorage = ({ accept = [] }: Binding): string[] =>
  accept.flatMap((consent) => (kindOfConsent(consent) === 'no-backup' ? consent.slice(consent.indexOf(':') + 1) : []));

/** The folders that `[state.folders]` wants copied. */
export const copiedFolders = (folders: Readonly<Record<string, string>> = {}): string[] =>
  Object.keys(folders).filter((name) => folders[name] === 'copy');

/** The grants that an earlier plan uses, and that the binding no longer has (I11). */
export const withdrawnFrom = (grants: readonly string[], { compose }: Binding): readonly string[] =>
  grants.filter((grant) => !compose?.grants.includes(grant) && !compose?.grants.includes(widerThan(grant)));

/** The wider grant that includes this one: writing a path includes reading it, and every address includes loopback. */
const widerThan = (grant: string): string =>
  grant.replace(/^(host-path:.*):ro$/, '$1').replace(/^port:127\.0\.0\.1:/, 'port:0.0.0.0:');
