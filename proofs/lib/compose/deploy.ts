import type { Project } from '../../../tests/e2e/lib/compose-project.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { type Deployment, STEPS, type Step } from './schedule.ts';
import { listed, type Shape, versionAt } from './shapes.ts';
import type { ContainerEvent, Witness } from './witness.ts';

const DEPLOYMENT = { limitMs: 600_000, againMs: 200 };
const WEBSITE_PORT = 3000;

/** A live project of the proof, with the daemon of its own fleet. */
export interface Stage {
  readonly shape: Shape;
  readonly project: Project;
  readonly witness: Witness;
  daemonPid: number;
}

export interface Deployed extends Deployment {
  readonly version: number;
  readonly outcome: string;
  /** As JSON, with the lines that it quotes. */
  readonly refusal: string;
  readonly isKilled: boolean;
  readonly served: number;
  /** Whether the live data holds what its migration wrote. */
  readonly isMigrated: boolean;
  readonly events: readonly ContainerEvent[];
  /** The unchanged services whose container was replaced or restarted. */
  readonly disturbed: readonly string[];
}

/** The file that tells a release its version, how it fails, and where the proof listens. */
export function releaseFile(witness: Witness, version: number, { fails }: Deployment, live: readonly string[]): object {
  // The old version refuses a newer schema, so only a restore can undo this migration.
  const schema = fails === 'live' ? 2 : 1;
  return { 'app/release.json': JSON.stringify({ version, schema, fails, host: witness.listener, live }) };
}

export async function deploy(stage: Stage, version: number, deployment: Deployment): Promise<Deployed> {
  const { shape, project, witness } = stage;
  const before = await project.containers();
  const hostPort = witness.listener.split(':')[1];
  const live = [
    ...(before['app']?.addresses ?? []).map((address) => `${address}:${WEBSITE_PORT}`),
    ...(before['app']?.gateways ?? []).map((address) => `${address}:${hostPort}`),
  ];
  await project.commit({ ...shape.files(version), ...releaseFile(witness, version, deployment, live) });
  const first = witness.events.length;
  const events = (): ContainerEvent[] => witness.events.slice(first).filter(({ target }) => target === shape.name);
  const { out, err } = await project.idunn('up', shape.name, '--detach', '--json');
  const transaction = /"transaction": ?"([^"]+)"/.exec(out)?.[1];
  if (transaction === undefined) throw new Error(`up began nothing: ${err}${out}`);
  const isKilled =
    deployment.killAt !== undefined && (await killAt(stage, transaction, STEPS[deployment.killAt], events));
  const result = await until(
    () => project.fleet.client.transaction(transaction).then((answer) => (answer.ok ? answer.value.result : null)),
    (ended) => ended !== null,
    DEPLOYMENT,
  );
  await project.drained();
  const [after, url] = [await project.containers(), await project.url()];
  return {
    ...deployment,
    version,
    outcome: String(result?.outcome),
    refusal: JSON.stringify(result?.refusal ?? null),
    isKilled,
    served: await versionAt(url),
    isMigrated: (await listed(url, 'migrations')).includes(String(version)),
    events: events(),
    disturbed: shape.unchanged.filter(
      (name) => after[name]?.state !== 'running' || after[name].startedAt !== before[name]?.startedAt,
    ),
  };
}

/** Kills the daemon at the step, and starts the next. Returns `false` if the deployment ended without that step. */
async function killAt(stage: Stage, id: string, step: Step, events: () => ContainerEvent[]): Promise<boolean> {
  const { fleet } = stage.project;
  const look = async (): Promise<'reached' | 'ended' | 'before'> => {
    if ('action' in step && events().some(({ action, isCopy }) => action === step.action && isCopy === step.isCopy)) {
      return 'reached';
    }
    const answer = await fleet.client.transaction(id);
    if (!answer.ok) return 'before';
    if (answer.value.result !== null) return 'ended';
    return 'phase' in step && answer.value.phases.some(({ phase }) => phase === step.phase) ? 'reached' : 'before';
  };
  if ((await until(look, (seen) => seen !== 'before', { ...DEPLOYMENT, againMs: 15 })) === 'ended') return false;
  process.kill(stage.daemonPid, 'SIGKILL');
  stage.daemonPid = await fleet.daemon();
  return true;
}
