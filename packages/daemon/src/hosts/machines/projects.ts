// The daemon's access to the Compose projects on machines with an agent.
import { MachineSilent } from '@idunn/authority';
import { type AnyPlan, refusedCell } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { AgentProjects, RemotePorts } from '@idunn/machine';
import type { CommitReader, OtherMachine } from '@idunn/release';
import type { DriverTrial } from '@idunn/system';
import type { DaemonContext } from '../../core/context.ts';
import type { Agents } from './agents.ts';
import { type CommitSource, packerOf, sendSubmodules } from './commits.ts';
import { placesOfMachine, refusalOfAgent } from './refusals.ts';
import { tooOldFor } from './too-old.ts';
import type { UploadSources } from './transfers.ts';

/** Refuses an agent that runs no projects. Throws if it is silent, and so has not said whether it does. */
export function projectsOn(context: DaemonContext, machine: string, remote: RemotePorts): Outcome<AgentProjects> {
  if (remote.projects !== undefined) return ok(remote.projects);
  const cell = refusedCell('compose', placesOfMachine(context, machine));
  if (cell !== null)
    return refused(refusal('not-on-machine', `${machine} runs no Compose projects.`, { remedy: cell.wayOut }));
  if (remote.link.standing().kind !== 'attached') throw new MachineSilent(machine);
  return refused(tooOldFor(machine, 'a Compose project'));
}

/** For `doctor`, which shows a refusal as a line of its own. */
export async function tryProjectsOn(...where: Parameters<typeof projectsOn>): Promise<DriverTrial> {
  const projects = projectsOn(...where);
  if (!projects.ok) return { kind: 'unusable', because: projects.refusal.reason, remedy: projects.refusal.remedy };
  return projects.value.tryEngine().catch((fault: unknown) => {
    const why = fault instanceof MachineSilent ? null : refusalOfAgent(fault);
    if (why === null) throw fault;
    return { kind: 'unusable', because: why.reason, remedy: why.remedy };
  });
}

/** What planning needs of a machine, including the reading of projects. `null` if it has no agent. */
export function machineForPlanning(
  context: DaemonContext,
  agents: Agents,
  source: UploadSources['source'],
  machine: string,
): Outcome<OtherMachine> | null {
  const [other, remote] = [agents.forPlanning(machine), agents.at(machine)];
  if (other?.ok !== true || remote === null) return other;
  return ok({
    ...other.value,
    projects() {
      const projects = projectsOn(context, machine, remote);
      return projects.ok
        ? ok(
            withUploads(projects.value, remote, source, (subject) =>
              packerOf(context, source, { ...subject, machine }),
            ),
          )
        : projects;
    },
  });
}

/** Each reading first sends the commit, if the agent lacks it and cannot fetch it. */
function withUploads(
  reader: CommitReader,
  { transfers }: RemotePorts,
  source: CommitSource,
  packerFor: (subject: Pick<AnyPlan, 'target' | 'source'>) => ReturnType<typeof packerOf>,
): CommitReader {
  async function upload(...[{ target }, facts, signal]: Parameters<CommitReader['survey']>): Promise<Outcome<unknown>> {
    const subject = { target, source: facts };
    const packCommit = await packerFor(subject);
    if (packCommit === null || transfers === undefined) return ok(null);
    const held = await transfers.prepare(subject, null);
    if (!held.ok || held.value.commits[0] === facts.commit) return held;
    const sendOne = (commit: string, pack: AsyncIterable<Uint8Array>) =>
      transfers.upload(subject, { kind: 'submodule', commit }, pack, signal);
    const submodules = await sendSubmodules(source, subject, held.value.commits, sendOne, signal);
    if (!submodules.ok) return submodules;
    const wanted = { target, commit: facts.commit, known: held.value.commits };
    return packCommit(
      wanted,
      (pack, tags) => transfers.upload(subject, { kind: 'commit', tags }, pack, signal),
      signal,
    );
  }
  return {
    ...reader,
    outline: (...request) => upload(...request).then((sent) => (sent.ok ? reader.outline(...request) : sent)),
    survey: (...request) => upload(...request).then((sent) => (sent.ok ? reader.survey(...request) : sent)),
  };
}
