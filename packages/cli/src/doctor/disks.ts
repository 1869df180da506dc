// `idunn doctor --disk` and `idunn prune`.
import { type Answer, answered, type DeepReadonly, type FleetDisks } from '@idunn/client';
import { pause } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { bytes } from '../render/format.ts';
import { printLines } from '../render/print.ts';
import { type MeasuredMachine, renderDisks } from './render-disks.ts';

const ASK_AGAIN_MS = 500;

interface MachineOptions extends CommonOptions {
  readonly machine?: string;
}

export async function showDisks(environment: Environment, options: MachineOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json, style } = opened.value;
  const fleet = await client.status();
  if (!fleet.ok) return refuse(environment, json, fleet.refusal);
  const { machine: local, machines = [] } = fleet.value;
  const agents = machines.filter(({ state }) => state === 'attached' || state === 'silent').map(({ name }) => name);
  const names = options.machine === undefined ? [local, ...agents] : [options.machine];
  const measured = await measureAll(opened.value, names);
  const code = await show(opened.value, Promise.resolve(measured), (disks) => renderDisks(disks, local, style));
  return measured.ok && measured.value.machines.some(({ problem }) => problem !== null) ? EXIT.failed : code;
}

async function measureAll(context: Context, names: readonly string[]): Promise<Answer<DeepReadonly<FleetDisks>>> {
  const machines: MeasuredMachine[] = [];
  for (const measured of await Promise.all(names.map((name) => measure(context, name)))) {
    if (!measured.ok) return measured;
    machines.push(measured.value);
  }
  return answered({ schema: 'idunn.disks/v1', machines });
}

async function measure({ client, environment, json }: Context, name: string): Promise<Answer<MeasuredMachine>> {
  let answer = await client.measureMachineDisks(name);
  if (answer.ok && answer.value.isMeasuring && !json) {
    printLines(environment.err, [`Measuring ${name}. Many files can take a few minutes.`]);
  }
  while (answer.ok && answer.value.isMeasuring) {
    await pause(environment, ASK_AGAIN_MS);
    answer = await client.machineDisks(name);
  }
  if (!answer.ok) return answer;
  const { measuredAt, problem, disks } = answer.value;
  return answered({ name, measuredAt, problem, disks });
}

export async function prune(environment: Environment, options: MachineOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json, style } = opened.value;
  const version = await client.version();
  if (!version.ok) return refuse(environment, json, version.refusal);
  if (!json) printLines(environment.err, ['Deleting build caches and kept rehearsal copies…']);
  const pruned = await client.pruneMachine(options.machine ?? version.value.machine);
  const code = await show(opened.value, Promise.resolve(pruned), ({ freedBytes, problems }) => [
    `Freed ${bytes(freedBytes)}. idunn doctor --disk shows what remains.`,
    ...problems.map((problem) => style.bad(problem)),
  ]);
  return pruned.ok && pruned.value.problems.length > 0 ? EXIT.failed : code;
}
