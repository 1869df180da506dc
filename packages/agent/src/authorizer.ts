import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { takeOverOf, withCommandSecrets } from '@idunn/config';
import { type Refusal, refusal, unknown } from '@idunn/kernel';
import type { CallSubject } from '@idunn/machine';
import type { HostPort } from '@idunn/release';
import { backupPaths, Grants, needsOf } from './grants.ts';
import type { AgentHome } from './home.ts';
import { powersOfCall } from './powers.ts';
import { whyMissing } from './replaced.ts';

export interface AuthorizerContext extends Pick<AgentHome, 'config' | 'directory' | 'directories' | 'command'> {
  readonly system: Pick<AgentHome['system'], 'checkReplaced'>;
  readonly machine: string;
  /** True if the target has a signer on this machine, which means that it was granted at some time. */
  readonly wasGranted: (target: string) => boolean;
}

/**
 * Methods that only read or clear the agent's own records. The engine calls them for any target bound to this machine.
 */
const OWN_RECORDS =
  /^workload\.(?:find|running|isParentGone|retire)$|^upkeep\.(?:logs|attended|removeFiles)$|^site\.isRouted$/;

/**
 * Authorizes every call. A call that builds or starts something needs the current grants. A target that was once
 * granted can still be watched and stopped, or else nobody could end it.
 */
export function createAuthorizer(
  context: AuthorizerContext,
): (call: CallSubject & { readonly method: string }) => Promise<Refusal | null> {
  return async (call) => {
    const { method, plan, launch, target, state = null, incumbent } = call;
    if (method === 'host.look' || OWN_RECORDS.test(method)) return null;
    const route = plan?.route ?? call.route;
    if (route?.inRegion === true) {
      return refusal('agent-not-granted', `The agent of ${context.machine} is no member of a region.`);
    }

    const startsWork = /^(?:release|site)\./.test(method) ? plan !== undefined : (launch ?? call.route) !== undefined;
    const methodPowers = call.onlyEnds === true ? [] : powersOfCall(method);
    // A call that starts nothing and needs no power may name a target whose grant has since been withdrawn.
    const isExcused = !startsWork && methodPowers.length === 0 && target !== undefined && context.wasGranted(target);

    // The take-over is read from the call or its plan, never from a bare launch, so that a restart needs no take-over
    // grant.
    const takeOver = call.takeOver ?? takeOverOf(plan?.launch);
    const needs = needsOf(
      startsWork
        ? { ...(plan ?? call), takeOver, migrates: method.startsWith('migration.') }
        : { target: isExcused ? undefined : target, state, paths: call.paths, secrets: call.secrets, takeOver },
    );
    // A call that starts nothing does not need the powers that its state implies. Otherwise, once the owner had
    // withdrawn such a power, nobody could lock a program out of its database.
    const powers = [...(startsWork ? needs.powers : []), ...methodPowers];
    if (call.runsCommand === true) powers.push('compose', 'exec');
    if (withCommandSecrets(call.secrets ?? []).some((secret) => 'storedFor' in secret)) powers.push('secrets');
    const paths = [...needs.paths, ...backupPaths(context.directories, call)];
    if (needs.target === undefined && powers.length + needs.programs.length + paths.length === 0) return null;

    const { granted, fault } = context.config.read();
    if (method === 'release.accepts' && fault !== null) return fault;
    const grants = new Grants(context);
    // The incumbent's Compose grants are not checked here, because `migrationsWithinGrants` removes the withdrawn ones.
    const notGranted =
      grants.whyNot(context.machine, { ...needs, powers, paths }) ??
      (incumbent ? grants.whyNot(context.machine, { ...needsOf({ ...incumbent, runners: {} }), grants: [] }) : null);

    if (notGranted !== null || granted.replaces.length === 0) return notGranted;
    if (method !== 'release.accepts' && method !== 'workload.start') return null;
    const replaced = await context.system.checkReplaced(granted.replaces);
    if (!replaced.ok) return replaced.refusal;
    // Only a new service is refused for a missing name under `replaces`. A service with logs here has moved already,
    // and the owner may since have deleted the unit or task that it replaced (I9).
    const isNew = plan?.launch !== undefined && !existsSync(join(context.directories.logs, plan.target));
    return method === 'release.accepts' && isNew ? whyMissing(replaced.value.missing) : null;
  };
}

/** Wraps a host so that `look` inspects only what agent.toml grants, and creates the signer of a granted target. */
export function authorizedHost(
  context: AuthorizerContext,
  host: HostPort,
  admit: (target: string) => Promise<unknown>,
): HostPort {
  return {
    async look(query) {
      const grants = new Grants(context);
      const { target, disk } = query;
      // For a stateless target, `disk` is the daemon's own releases directory, so it needs no grant on this machine.
      const root = disk !== undefined && query.sandbox === true ? [disk] : [];
      const programs = [...query.interpreters, ...query.programs];
      const paths = [...root, ...query.secrets, ...query.mounts, ...(query.devices ?? []), ...(query.givenRoots ?? [])];
      const ungranted = context.config.read().fault ?? grants.whyNot(context.machine, { target, programs, paths });
      if (ungranted !== null) {
        const noFacts = { interpreters: {}, programs: {}, secrets: {}, directories: {}, mounts: {}, users: {} };
        return { ...noFacts, signer: unknown(ungranted.reason), ungranted };
      }

      await admit(target);
      // The daemon also asks about other targets' state roots. An ungranted root holds no state here, so it cannot
      // overlap.
      const directories = query.directories.filter((path) => grants.hasPath(path));
      const unresolvedRoots = query.directories.map((path) => [path, { kind: 'seen', value: [path] }] as const);
      const facts = await host.look({
        ...query,
        directories,
        listen: context.config.read().granted.powers.includes('route') ? (query.listen ?? []) : [],
        disk: root[0] ?? context.directories.releases,
      });
      return { ...facts, directories: { ...Object.fromEntries(unresolvedRoots), ...facts.directories } };
    },
  };
}
