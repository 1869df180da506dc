// Adapts a plan that another machine made to this machine, without building it again.

import {
  type AnyPlan,
  type Binding,
  type BindingDocument,
  bindTogether,
  checkEnd,
  checkIdentity,
  checkPorts,
  checkSigner,
  checkSitePlaces,
  checkStateRoot,
  compileIdentity,
  type Fleet,
  fleetOn,
  type HostFacts,
  type HostQuestions,
  hostQuestions,
  isStaticPlan,
  type LaunchContract,
  type LaunchProgram,
  type Plan,
  refusedFaults,
  sitePlaces,
  type TransitionContract,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { grantedAddresses, publishedPortsOf, whyPortTaken } from '../project/ports.ts';
import { hostInterpreters } from '../service/interpreters.ts';

/** Another machine's plan and binding, rebased to this fleet's paths, and the machine that will run them. */
export interface Relocation {
  readonly plan: AnyPlan;
  readonly bound: BindingDocument;
  readonly fleet: Fleet;
  readonly machine: string;
}

/**
 * The binding with the plan's users and state root. The binding may have been edited since the plan was made, but the
 * plan is what runs, so its values must be checked.
 */
function asPlanned({ plan, bound }: Relocation): BindingDocument {
  if (isStaticPlan(plan)) return bound;
  const { launch, state } = plan;
  const [user, other] = launch.identity?.users.map(({ name }) => name) ?? [];
  const group = launch.identity?.group.name;
  const { binding } = bound;
  const workload = { ...binding.workload, user, alternate_user: other, group: group === user ? undefined : group };
  const rooted = state === null ? undefined : { ...binding.state, root: state.root, group: state.group };
  return { ...bound, binding: { ...binding, workload, state: rooted as Binding['state'] } };
}

/**
 * The fleet with this binding added. Services on other machines are left out, because they share no path, port or user
 * with it.
 */
function withBinding(fleet: Fleet, bound: BindingDocument): Fleet {
  const { target, node } = bound.binding;
  return fleetOn({ ...fleet, bindings: new Map([...fleet.bindings, [target, bound]]) }, node);
}

/**
 * What must be looked up on this machine to relocate the plan. Facts that only a build needs are omitted. So are the
 * sources of secrets, because their values are transferred.
 */
export function relocationQuestions(relocation: Relocation): HostQuestions {
  const bound = asPlanned(relocation);
  const { launch } = relocation.plan;
  const interpreters = launch === undefined ? [] : hostInterpreters(launch).map(({ path }) => path);
  const questions = hostQuestions(withBinding(relocation.fleet, bound), bound);
  const listen = [...(questions.listen ?? []), ...publishedPortsOf(relocation.plan).map((port) => port.listen)];
  return { ...questions, listen, interpreters, programs: [], secrets: [], mounts: [], users: [], sandbox: false };
}

/** Returns the plan that this machine would have made from the same commit and binding. */
export function relocatePlan(relocation: Relocation, host: HostFacts): Outcome<AnyPlan> {
  const { plan, machine } = relocation;
  const bound = asPlanned(relocation);
  const fleet = withBinding(relocation.fleet, bound);

  const lacking = isStaticPlan(plan) ? null : whyNotRunnable(plan, host);
  if (lacking !== null) return refused(refusal('package-unfit', `${plan.target} needs ${lacking}.`));
  const others = [...fleet.bindings.values()].filter((other) => other !== bound);
  const faults = [
    ...bindTogether([...others, bound]).faults,
    ...checkSigner(bound, host),
    ...checkStateRoot(fleet, bound, host),
    ...checkIdentity(fleet, bound, host),
    ...checkPorts(bound, host),
    ...(isStaticPlan(plan) ? checkSitePlaces(fleet, bound, host) : checkEnd(bound, plan, host)),
  ];
  if (faults.length > 0) return refusedFaults(faults);
  const taken = whyPortTaken(plan.target, publishedPortsOf(plan), grantedAddresses(others), host.barred);
  if (taken !== null) return refused(taken);

  if (host.signer.kind !== 'seen') throw new TypeError('an unchecked signer');
  const { source } = plan;
  const authorization = source.authorization && { fleet: plan.fleet, ...source.authorization };
  const here = {
    fleet: fleet.id,
    machine,
    source: fleet.id === plan.fleet ? source : { ...source, authorization },
    signer: host.signer.value,
  };
  if (isStaticPlan(plan)) return ok({ ...plan, ...here, site: { ...plan.site, ...sitePlaces(fleet, bound.binding) } });
  return ok({
    ...plan,
    ...here,
    launch: relocatedLaunch(plan.launch, fleet, bound.binding, host),
    ...(plan.transition === undefined ? {} : { transition: relocatedTransition(plan.transition, host) }),
  });
}

/**
 * An interpreter that only a migration uses keeps its planned digest. The migration is refused on a machine where the
 * digest differs.
 */
function relocatedTransition(transition: TransitionContract, { interpreters }: HostFacts): TransitionContract {
  const migrations = transition.migrations.map((one) => {
    const { run } = one;
    if (run?.program.kind !== 'interpreter' || run.program.origin !== 'host') return one;
    const hash = interpreters[run.program.path];
    return hash?.kind === 'seen' ? { ...one, run: { ...run, program: { ...run.program, digest: hash.value } } } : one;
  });
  return { ...transition, migrations };
}

function whyNotRunnable({ launch }: Plan, { interpreters, endsProvable = true }: HostFacts): string | null {
  const missing = hostInterpreters(launch).filter(({ path }) => interpreters[path]?.kind !== 'seen');
  if (missing.length > 0) return `${missing.map(({ path }) => path).join(' and ')}, which this machine lacks`;
  const hasFurther = launch.companions !== undefined || launch.jobs !== undefined;
  return hasFurther && !endsProvable ? 'control groups for its further processes, and the daemon has none' : null;
}

function relocatedLaunch(launch: LaunchContract, { ports }: Fleet, binding: Binding, host: HostFacts): LaunchContract {
  const withLocalDigest = (program: LaunchProgram): LaunchProgram => {
    if (program.kind !== 'interpreter' || program.origin !== 'host') return program;
    const digest = host.interpreters[program.path];
    if (digest?.kind !== 'seen') throw new TypeError('an unchecked interpreter');
    return { ...program, digest: digest.value };
  };
  const relocated = <T extends Pick<LaunchContract, 'program' | 'becomes'>>(command: T): T => ({
    ...command,
    program: withLocalDigest(command.program),
    ...(command.becomes === undefined ? {} : { becomes: withLocalDigest(command.becomes) }),
  });

  const { endpoint, companions, jobs } = launch;
  const { from_port: fromPort = ports.from, to_port: toPort = ports.to } = binding.endpoint ?? {};
  const identity = compileIdentity(binding, host);
  return {
    ...relocated(launch),
    endpoint: endpoint && { ...endpoint, fromPort, toPort },
    ...(identity === null ? {} : { identity }),
    ...(companions === undefined ? {} : { companions: companions.map(relocated) }),
    ...(jobs === undefined ? {} : { jobs: jobs.map(relocated) }),
  };
}
