import { companionLaunch, type Plan } from '@idunn/config';
import { type Evidence, messageOf, type Outcome, seen, unknown } from '@idunn/kernel';
import { sealedProgram } from '@idunn/release';
import type { EffectOf } from '../../decisions/steps/effects.ts';
import type { CompanionRun } from '../../ports/companion-port.ts';
import { type FleetPorts, type MachinePorts, machineFor } from '../../ports/engine-ports.ts';
import { rethrowSilence } from '../../ports/machine-link.ts';
import type { Replica } from '../../records/replica.ts';
import type { CompanionView } from '../api.ts';
import type { Library } from '../library.ts';

/** Passes the driver the command to run and the sealed digests that the running program must match (I2). */
export async function startCompanion(
  {
    machine: { workload },
    library,
    target,
  }: { readonly machine: MachinePorts; readonly library: Library; readonly target: string },
  { subject, document, name, run, back }: EffectOf<'start-companion'>,
  plan: Plan,
): Promise<Outcome<CompanionRun>> {
  const companion = plan.launch.companions?.find((one) => one.name === name);
  const incarnation = await library.incarnation(subject.incarnation);
  if (companion === undefined || incarnation === null) throw new Error(`process ${name} is not recorded`);
  if (workload.startCompanion === undefined) throw new Error('this driver runs one process for each target');
  const launch = companionLaunch(plan.launch, companion);
  const program = sealedProgram({ target, launch }, incarnation.release.artifacts);
  if (!program.ok) return program;
  const runs = launch.becomes ?? launch.program;
  const mayDiffer = back && runs.kind === 'interpreter' && runs.origin === 'host';
  const { executableDigest, entry } = program.value;
  const sealed = { executable: mayDiffer ? null : executableDigest, entry: entry?.digest ?? null };
  const { release } = subject;
  return workload.startCompanion({
    target,
    activation: document,
    release,
    launch,
    state: plan.state,
    name,
    run,
    sealed,
  });
}

/** If the driver throws, the result is `unknown` (I10). */
export async function readCompanions(
  ports: FleetPorts,
  { document: { target, activation } }: Replica,
  { launch }: Plan,
): Promise<Evidence<readonly CompanionRun[]>> {
  const names = (launch.companions ?? []).map(({ name }) => name);
  try {
    return (await machineFor(ports, target).workload.companions?.(target, activation, names)) ?? seen([]);
  } catch (fault) {
    rethrowSilence(fault);
    return unknown(messageOf(fault));
  }
}

/** The companions for `status`. Empty for a single-process target. */
export async function companionsView(
  ports: FleetPorts,
  replica: Replica | null,
  plan: Plan | null,
  known?: Evidence<readonly CompanionRun[]>,
): Promise<{ readonly companions?: readonly CompanionView[] }> {
  if (replica === null || plan?.launch.companions === undefined) return {};
  const runs = known ?? (await readCompanions(ports, replica, plan));
  const companions = plan.launch.companions.map(({ name }): CompanionView => {
    if (runs.kind === 'unknown') return { name, state: 'unknown', pid: null, restarts: 0, detail: runs.because };
    const run = runs.kind === 'seen' ? runs.value.find((one) => one.name === name) : undefined;
    if (run === undefined) return { name, state: 'starting', pid: null, restarts: 0, detail: null };
    const about = { name, state: run.state, restarts: run.run - 1 };
    return run.state === 'ended' ? { ...about, pid: null, detail: run.how } : { ...about, pid: run.pid, detail: null };
  });
  return { companions };
}
