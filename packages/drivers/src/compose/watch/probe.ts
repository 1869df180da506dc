import { type Outcome, ok } from '@idunn/kernel';
import type { PortAnswer, PortProbe } from '@idunn/release';
import { projectName } from '../names.ts';
import { containersOf } from '../run/engine-api.ts';
import type { Engine } from './containers.ts';
import { probePort } from './protocol.ts';

/** Asks ports of the live project's containers what they speak. The answers are in the order of the probes. */
export async function probeContainers(
  context: Engine,
  target: string,
  probes: readonly PortProbe[],
  signal: AbortSignal,
): Promise<Outcome<PortAnswer[]>> {
  const listed = await containersOf(context, projectName(context, target));
  if (!listed.ok) return listed;
  const running = listed.value.filter(({ isRunning }) => isRunning);
  const answers = probes.map(async ({ service, port, url }): Promise<PortAnswer> => {
    const own = running.find((one) => one.service === service);
    const owner = running.find(({ id }) => own?.networkMode === `container:${id}`) ?? own;
    const [host] = owner?.networkMode === 'host' ? ['127.0.0.1'] : Object.values(owner?.addresses ?? {});
    return host === undefined ? 'other' : probePort({ host, port }, URL.parse(url ?? ''), signal);
  });
  return ok(await Promise.all(answers));
}
