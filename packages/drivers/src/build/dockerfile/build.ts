import { PassThrough } from 'node:stream';
import { messageOf, type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import type { DockerfileGrant } from '@idunn/release';
import type { ContainerEngine } from '../../runtime/containers/engine.ts';
import { openEgress } from '../bubblewrap/egress/proxy.ts';
import { makeRecord, removeRecord } from '../container-runner/record.ts';
import type { StartedStep, StepContext } from '../runner/confinement.ts';
import { builderOptions, startAnchor } from './anchor.ts';
import { engineBuild } from './engine-build.ts';
import { GRANT_NETWORK, type PreparedBuild, prepareBuild, secretFile } from './prepare.ts';
import { pruneLayers, sealImage } from './seal-image.ts';
import { openSecretSession } from './secret-session.ts';

export interface BuildSurroundings {
  readonly engine: ContainerEngine;
  readonly stages: string;
  readonly uid: number;
  readonly timers: Timers;
  /** The labels by which the next daemon finds the build's containers. */
  readonly labels: Readonly<Record<string, string>>;
  /** Called once, when the build has no containers left. */
  readonly ended: () => void;
}

type RunContext = StepContext<DockerfileGrant>;

/** How long Podman gets to fail a build whose command was killed. */
const WIND_DOWN_MS = 10_000;

/** Builds a Dockerfile as a step whose output is the image's archive. */
export async function startBuild(site: RunContext, surroundings: BuildSurroundings): Promise<Outcome<StartedStep>> {
  const { engine, stages, uid, timers, labels, ended } = surroundings;
  const { request, grant, paths } = site;
  const { network, limits } = grant;
  const name = `idunn-${request.requestId}`;
  const described = await engine.describe();
  if (!described.ok) {
    ended();
    return described;
  }
  const isPodman = described.value.startsWith('Podman');
  const store = await engine.storeDirectory();
  if (store !== null) await backgroundWork.getStore()?.addDisk(store, 'engine');
  const prepared = await prepareBuild(engine, site, stages, described.value);
  if (!prepared.ok) {
    ended();
    return prepared;
  }
  await makeRecord(paths.root);
  const egress =
    network === null || network === 'host' ? null : await openEgress(paths.root, network, site.line, grant.environment);
  const remove = async (): Promise<Outcome<unknown>> => {
    const removed = await engine.remove(name);
    ended();
    await egress?.close();
    if (removed.ok) await removeRecord(paths.root);
    return removed;
  };
  const pid = await startAnchor(engine, { name, labels, uid, limits, egress, timeoutMs: request.step.timeoutMs });
  const { modern, images } = prepared.value;
  const options = pid.ok ? builderOptions({ ...grant, isPodman, anchor: { name, pid: pid.value }, modern }) : pid;
  if (!options.ok) {
    await remove();
    return options;
  }
  const [over, stdout] = [new AbortController(), new PassThrough()];
  const write = (text: string): void => void stdout.write(text);
  const done = build(
    { ...site, signal: over.signal },
    { ...surroundings, isPodman },
    prepared.value,
    options.value,
    write,
  );
  // If the connection closes while a command writes, Podman can hang and keep the build's containers forever. So kill
  // the command first by removing the helper container, and let Podman fail the build itself.
  const windDown = async (): Promise<void> => {
    const cancel = timers.after(WIND_DOWN_MS, () => over.abort());
    await engine.remove(name);
    await done.finally(cancel);
  };
  let windingDown: Promise<void> | null = null;
  return ok({
    child: { stdout, stderr: null },
    exit: done.then((outcome) => ({ code: outcome.ok ? 0 : 1, by: null, error: null })),
    kill() {
      if (isPodman) windingDown ??= windDown();
      else over.abort();
    },
    async cleared() {
      const [outcome] = await Promise.all([done, windingDown]);
      stdout.end();
      const removed = await remove();
      // The layers of the steps that did finish would otherwise keep a disk full.
      if (backgroundWork.getStore()?.lacksDisk()) await pruneLayers(engine, prepared.value.owner, []);
      const failure = outcome.ok ? null : noteOf(outcome.refusal.reason, grant, egress?.refused() ?? null);
      return {
        contacted: egress?.contacted() ?? [],
        images,
        note: removed.ok ? failure : removed.refusal.reason,
        stuck: !removed.ok,
        ended: (exit) => exit,
      };
    },
  });
}

async function build(
  { request, tree, paths, signal }: RunContext,
  { engine, labels, isPodman }: BuildSurroundings & { readonly isPodman: boolean },
  { context, args, owner, secrets }: PreparedBuild,
  options: Readonly<Record<string, string>>,
  write: (text: string) => void,
): Promise<Outcome<unknown>> {
  const opening = secrets.size > 0 && !isPodman ? openSecretSession(engine.socket, secrets, signal) : null;
  const opened = await opening?.catch(messageOf);
  if (typeof opened === 'string') return refused(refusal('step-failed', `The secrets cannot be mounted: ${opened}.`));
  using session = opened;
  const files = JSON.stringify([...secrets.keys()].map((id, at) => `id=${id},src=${secretFile(at)}`));
  const mounted = session ? { session: session.id } : secrets.size > 0 && { secrets: files };
  const query = { ...options, ...mounted, buildargs: JSON.stringify(args) };
  const built = await engineBuild(engine.socket, context(), query, signal, write);
  if (!built.ok) return built;
  return sealImage(engine, built.value, { request, tree, paths, signal, labels, owner, write });
}

function noteOf(failure: string, { network, limits }: DockerfileGrant, barred: string | null): string {
  const isKilled = /\b137\b|signal: killed/.test(failure) && limits.memoryBytes !== null;
  const isOffline = network === null && /RUN|non-zero code|did not complete|executor failed/.test(failure);
  return [
    `${failure.replace(/\.$/, '')}.`,
    ...(barred === null ? [] : [barred]),
    ...(isKilled ? [`It was killed, probably at its memory limit of ${limits.memoryBytes} bytes.`] : []),
    ...(isOffline && !isKilled ? [`The build has no network. If it needs one, ${GRANT_NETWORK}.`] : []),
  ].join(' ');
}
