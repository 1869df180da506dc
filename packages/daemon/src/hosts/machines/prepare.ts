// Finds what services lack on a machine with an agent. Only that machine's owner can grant it.
import { join } from 'node:path';
import type { MachinePreparation, PrepareMachinesRequest, UnpreparedMachine } from '@idunn/client';
import { type Feature, featuresOfPlan, needsOfBinding, PROJECT_STORE, type ServiceNeeds } from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import type { AgentSetup } from '@idunn/machine';
import type { DaemonContext } from '../../core/context.ts';
import { builtLast, servedLast } from '../../deploy/verify/dossier.ts';
import type { Hosts } from './hosts.ts';
import { whyOtherLanguage } from './languages.ts';
import { asRefused, notAttached } from './refusals.ts';
import { sshAddressOf } from './ssh-address.ts';

/**
 * The features that everyday commands use. A service that is new on a machine asks for all of them at once, so that no
 * later command has to ask.
 */
const EVERYDAY: readonly Feature[] = [
  'route',
  'acme',
  'stored-secret',
  'migration',
  'offsite',
  'exec',
  'push',
  'export',
];
const NOTHING = { features: [], programs: [], paths: [], grants: [], users: [] } as const;

type Machines = Pick<Hosts, 'agentOf' | 'local'>;

async function needsOn(
  context: DaemonContext,
  machine: string,
  target: string,
  forMove: boolean,
): Promise<ServiceNeeds> {
  const { fleet } = context.fleet.last;
  const bound = fleet.bindings.get(target);
  // Only a Compose project needs its machine before it has a binding.
  if (bound === undefined) return { ...NOTHING, target, features: ['compose'] };
  const basic = needsOfBinding(fleet, bound, machine);
  const sendsData = forMove && (bound.binding.state !== undefined || basic.features.includes('acme'));
  const needs = sendsData ? { ...basic, features: [...basic.features, 'backup', 'offsite'] } : basic;

  // A new staging has no build yet. It has production's recipe, so production's last plan stands in.
  const { staging_of: original = target } = bound.binding;
  const last = ((await builtLast(context.store, target)) ?? (await builtLast(context.store, original)))?.plan;
  if (last === undefined || last.machine === machine) return needs;
  // The service comes from another machine, and its data comes in a backup.
  const data: Feature[] = bound.binding.state === undefined ? [] : ['backup'];
  return { ...needs, features: [...needs.features, ...featuresOfPlan(last), ...data] };
}

/**
 * Creates a service's data directory on an agent's machine. It does nothing if the service has already served from that
 * directory, because lost data must not come back empty (I15).
 */
async function createRoot(context: DaemonContext, machine: string, setup: AgentSetup, target: string) {
  const { state, compose } = context.fleet.last.fleet.bindings.get(target)?.binding ?? {};
  const last = (await servedLast(context.store, target))?.plan;
  if (state === undefined || (last?.machine === machine && last.state?.root === state.root)) return ok(null);
  return setup.createRoot(target, state.root, compose === undefined ? [] : [join(state.root, PROJECT_STORE.path)]);
}

/**
 * Compares the service's languages on its last machine with those on the machine `name`. The check is skipped if the
 * last machine does not answer.
 */
async function whyUnfit({ store }: DaemonContext, hosts: Machines, name: string, needs: ServiceNeeds) {
  const last = (await builtLast(store, needs.target))?.plan.machine ?? name;
  const [from, to] = [hosts.agentOf(last), hosts.agentOf(name)];
  if (last === name || to === null || (from !== null && from.link.standing().kind !== 'attached')) return null;
  return whyOtherLanguage(needs, from?.host ?? hosts.local.facts, { name, host: to.host });
}

/** Returns what the machine lacks for these services. If it lacks nothing, creates their roots and returns `null`. */
async function prepareOne(
  context: DaemonContext,
  hosts: Machines,
  { name, ssh }: Pick<UnpreparedMachine, 'name' | 'ssh'>,
  setup: AgentSetup,
  services: readonly string[],
  forMove: boolean,
): Promise<Outcome<UnpreparedMachine | null>> {
  const needs = await Promise.all(services.map((target) => needsOn(context, name, target, forMove)));
  const needed = await setup.missing(needs);
  if (Object.values(needed).some((some) => some.length > 0)) {
    const everyday = ssh === null ? [] : needed.targets.map((target) => ({ ...NOTHING, target, features: EVERYDAY }));
    const missing = everyday.length === 0 ? needed : await setup.missing([...needs, ...everyday]);
    const publicKey = context.machines.entry(name)?.publicKey ?? '';
    return ok({ name, ssh, publicKey, command: (await setup.describe()).command, missing });
  }

  for (const service of needs) {
    const unfit = await whyUnfit(context, hosts, name, service);
    if (unfit !== null) return refused(unfit);
    const created = await createRoot(context, name, setup, service.target);
    if (!created.ok) return created;
  }
  return ok(null);
}

/**
 * Returns the machines that lack something, and creates the new state roots on the others. If the request names no
 * machine, it checks the machines of the services and their parts, but only those that were added by ssh and answer
 * now.
 */
export async function prepareMachines(
  context: DaemonContext,
  hosts: Machines,
  { services, machine, forMove }: PrepareMachinesRequest,
): Promise<Outcome<MachinePreparation>> {
  const answer: MachinePreparation = { schema: 'idunn.machine-preparation/v1', machines: [] };
  if (context.machines.entries().length === 0) return ok(answer);
  const { bindings, parts } = (await context.fleet.read()).fleet;

  const isNamed = machine !== undefined;
  const theirParts = isNamed ? [] : services.flatMap((app) => parts?.get(app)?.map(({ target }) => target) ?? []);
  const nodeOf = (target: string): string => machine ?? bindings.get(target)?.binding.node ?? '';
  for (const [name, targets] of Map.groupBy(new Set([...services, ...theirParts]), nodeOf)) {
    const [remote, ssh] = [hosts.agentOf(name), await sshAddressOf(context, name)];
    const isAttached = remote?.link.standing().kind === 'attached';
    if (remote !== null && isNamed && !isAttached) return refused(notAttached(name));
    // An older agent has no `setup`, and is skipped. It says what it lacks when it refuses the plan.
    if (remote?.setup === undefined || !isAttached || (!isNamed && ssh === null)) continue;
    const prepared = await prepareOne(context, hosts, { name, ssh }, remote.setup, targets, forMove === true).catch(
      asRefused,
    );
    if (!prepared.ok) return prepared;
    if (prepared.value !== null) answer.machines.push(prepared.value);
  }
  return ok(answer);
}
