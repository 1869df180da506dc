// Probes the further websites of a live project. The presence covers only the first website, because a failed presence
// restarts all of them. A further website that fails is reported, and only its container is restarted.
import { addAbortListener } from 'node:events';
import { healthOfWebsite, type ProjectWebsite, projectWebsites } from '@idunn/config';
import { pause } from '@idunn/kernel';
import { livePlacement } from '../names.ts';
import { linkTo } from '../preview/network.ts';
import type { ProjectContainer } from '../run/engine-api.ts';
import { isFirstWebsite } from '../run/outline.ts';
import { closureOf, DEFAULT_GRACE_MS } from '../run/services.ts';
import { stopContainer } from '../run/stop.ts';
import { updateLedger, withWebsiteFailing } from '../run/stored.ts';
import { watcherOf } from '../watch/watcher.ts';
import type { ActivationContext } from './context.ts';
import type { ActivationNote, RunningProject } from './notes.ts';
import { hasMoved, WebsiteHealth } from './website-health.ts';

const ANY_STATUS = Array.from({ length: 400 }, (_, index) => 200 + index);

export interface LiveProject {
  readonly note: ActivationNote;
  readonly running: RunningProject;
  /** The latest reading of the project's containers. */
  readonly containers: () => readonly ProjectContainer[];
  readonly log: (text: string) => Promise<void>;
  /** Ends the activation. Its restart keeps the containers, and publishes their addresses. */
  readonly end: (because: string) => Promise<void>;
}

/** Runs until the signal aborts. */
export async function attendFurtherWebsites(
  context: ActivationContext,
  live: LiveProject,
  signal: AbortSignal,
): Promise<void> {
  const further = projectWebsites(live.note.launch).filter(({ name }) => name !== undefined);
  await Promise.all(further.map((website) => attend(context, live, website, signal)));
}

async function attend(
  { compose, probe }: ActivationContext,
  { note, running, containers, log, end }: LiveProject,
  website: ProjectWebsite,
  signal: AbortSignal,
): Promise<void> {
  const { name = '', service } = website;
  const health = healthOfWebsite(note.health, website);
  const id = running.containers.find((container) => container.service === service)?.id;
  if (id === undefined || health.kind !== 'attended' || health.probe.kind !== 'http') return;
  const address = running.websites?.[name];
  const isShared = running.services.some((one) => one.name === service && isFirstWebsite(one));
  const [hasHealthPath, hasPassedStart] = [health.path !== null, running.unproven?.includes(name) !== true];
  const state = new WebsiteHealth({ failures: health.failures, isShared, hasHealthPath, hasPassedStart });
  const { websiteFaults } = watcherOf(compose).follow(note.target, id);
  const anyAnswer = { ...health, probe: { ...health.probe, statuses: ANY_STATUS } };
  // A stop of the activation must not wait for a probe that hangs.
  async function passes(...request: Parameters<typeof probe>): Promise<boolean> {
    const ended = Promise.withResolvers<false>();
    using _ = addAbortListener(signal, () => ended.resolve(false));
    return (await Promise.race([probe(...request), ended.promise])) === true;
  }
  let recorded: boolean | null = null;
  /** Tells the next deployment, so that it is not blamed. A full disk must not keep the container from a restart. */
  async function record(isFailing: boolean): Promise<void> {
    // The ledger describes the first replica's containers.
    if (isFailing === recorded || note.replica !== undefined) return;
    recorded = isFailing;
    const placement = livePlacement(compose, note.target, note.state);
    await updateLedger(placement, (ledger) => withWebsiteFailing(ledger, name, isFailing)).catch(() => null);
  }

  for (; !signal.aborted; await pause(compose.timers, health.intervalMs, signal)) {
    const container = containers().find((one) => one.id === id && one.isRunning);
    if (container === undefined) continue;
    const ageMs = compose.clock.wallMs() - container.startedAtMs;
    if (hasMoved(address?.host, hostsOf(running, containers(), service), ageMs))
      await end(`The container ${service} has a new address, which the website ${name} needs.`);
    if (address === undefined || signal.aborted) continue;

    // The link to a preview's container ends with each of its runs.
    if (note.launch.isolated) await linkTo({ ...address, pid: container.pid });
    const isGood = await passes(health, address);
    if (signal.aborted) break;
    const { isDown, isRestartDue } = state.note(isGood, container.startedAtMs, compose.clock.wallMs());
    if (isGood) websiteFaults.delete(name);
    if (isGood || isDown) await record(isDown);
    if (!isDown) continue;
    const answers = await passes(anyAnswer, address);
    websiteFaults.set(name, `${answers ? 'fails the probe of' : 'does not answer for'} the website ${name}`);
    // `/` is only Idunn's guess, so an error there is no reason for a restart.
    if (!isRestartDue || (answers && health.path === null) || signal.aborted) continue;
    await log(`The container ${service} ${websiteFaults.get(name)}, so Idunn restarts it.`);
    await stopContainer(compose, container, DEFAULT_GRACE_MS);
  }
  websiteFaults.delete(name);
}

/** The addresses of a service's container, and of the containers whose network it may have joined. */
function hostsOf(running: RunningProject, containers: readonly ProjectContainer[], service: string): readonly string[] {
  const owners = closureOf([service], (name) => running.services.find((one) => one.name === name)?.joins ?? []);
  return containers
    .filter((one) => owners.has(one.service) && running.containers.some(({ id }) => id === one.id))
    .flatMap(({ networkMode, addresses }) => (networkMode === 'host' ? '127.0.0.1' : Object.values(addresses)));
}
