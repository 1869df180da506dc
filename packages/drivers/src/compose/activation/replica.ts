// A further replica: one container of each website whose number of replicas reaches this far. It has no lease, and uses
// the first replica's networks and shared containers.
import { projectOf } from '@idunn/config';
import { ok, pause, refusal, refused } from '@idunn/kernel';
import { serviceIn } from '../names.ts';
import { stayingContainers } from '../run/digests.ts';
import { containersOf, type ProjectContainer } from '../run/engine-api.ts';
import { withWebsitesOf } from '../run/extra.ts';
import { resumableAmong } from '../run/resume.ts';
import { DEFAULT_GRACE_MS } from '../run/services.ts';
import { clearExtra } from './clear.ts';
import type { ActivationContext } from './context.ts';
import type { ExtraRole } from './extra-owner.ts';
import { attendFurtherWebsites } from './further-websites.ts';
import { logOf } from './log.ts';
import type { ActivationNote, ContainerEnd } from './notes.ts';

/** How often a start looks whether the first replica runs. It reads only memory. */
const FIRST_LOOK_MS = 100;

export function replicaRole(context: ActivationContext, note: ActivationNote, replica: number): ExtraRole {
  const { compose, notes } = context;
  const { target, activation, launch } = note;
  const counts = Object.entries(projectOf(launch)?.replicas ?? {});
  const services = counts.flatMap(([name, count]) => (count >= replica ? name : []));
  const runningAs = (number: number | undefined): readonly ActivationNote[] =>
    notes.all().filter((other) => other.target === target && other.replica === number && other.phase === 'running');

  const isOfReplica = ({ service, labels }: ProjectContainer): boolean =>
    serviceIn(labels).owner === replica && services.includes(service);

  /** An ended activation gets no later stop, so its other containers stop now. */
  async function end(facts: ContainerEnd | undefined): Promise<void> {
    await notes.change(activation, ['running'], { phase: 'ended', ...(facts && { end: facts }) });
    await clearExtra(context, target, DEFAULT_GRACE_MS);
  }

  return {
    owner: replica,
    running: note.running,
    async choose(project, signal) {
      const { model, placement } = project;
      // After a reboot or a sleep, the first replica must start the database and create the networks.
      while (!signal.aborted && runningAs(undefined).length === 0) await pause(compose.timers, FIRST_LOOK_MS, signal);
      if (signal.aborted) return refused(refusal('compose-container-failed', 'The start was interrupted.'));
      const serving = runningAs(replica).flatMap(({ running }) => running?.containers.map(({ id }) => id) ?? []);
      const found = await containersOf(compose, placement.name, isOfReplica);
      if (!found.ok) return found;
      const running = found.value.filter(({ id }) => serving.includes(id));
      const unchanged = stayingContainers(model, running);
      const stopped = found.value.filter(({ isRunning }) => !isRunning);
      const resumed = await resumableAmong(compose, project, stopped, unchanged);
      if (!resumed.ok) return resumed;
      return ok({ services, inherited: [...unchanged, ...resumed.value].map(({ id }) => id) });
    },
    started: (running) => notes.change(activation, ['starting'], { phase: 'running', running }),
    async attend(running, containers, signal) {
      const [own, log] = [{ ...note, launch: withWebsitesOf(launch, services) }, logOf(compose, note)];
      const live = {
        note: own,
        running,
        containers,
        log,
        end: (because: string) => log(because).then(() => end(undefined)),
      };
      await attendFurtherWebsites(context, live, signal);
    },
    failed: (failure, facts) =>
      facts ? end(facts) : notes.change(activation, ['starting', 'running'], { phase: 'failed', failure }),
  };
}
