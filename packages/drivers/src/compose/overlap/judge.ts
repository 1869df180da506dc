// After a rehearsal, checks whether the deployment must pause the live websites, or the two versions can overlap.
import type { DatabaseFindings, MigrationRehearsal, StateChange } from '@idunn/authority';
import { PROJECT_ARTIFACTS, projectOf, projectWebsites } from '@idunn/config';
import { digestJson, type Refusal } from '@idunn/kernel';
import { bounded, stateOf } from '@idunn/stores';
import { kernelFile } from '@idunn/system';
import type { ComposeContext } from '../context.ts';
import { controlOf, processesOf } from '../data/freezer.ts';
import { whyRememberedElsewhere } from '../links/proxies.ts';
import type { ComposeModel } from '../model.ts';
import { livePlacement } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { stayingContainers } from '../run/digests.ts';
import { containersOf, type ProjectContainer } from '../run/engine-api.ts';
import { listensOutward } from '../run/listeners.ts';
import { mountsInData } from '../run/mounts.ts';
import { prepareProject } from '../run/prepare.ts';
import { RUN_LABEL } from '../run/services.ts';
import { below } from '../run/storage.ts';
import { providedAt } from '../run/writable-uploads.ts';
import { sortGenerations } from './generations.ts';
import { whyDatabase, whyInUse, whyUnseen, whyWritable } from './mounts.ts';
import { isFileServer } from './nginx.ts';
import { describeCauses, type Neighbour, type PauseCause, whyNotSideBySide, whyUnproven } from './obstacles.ts';

interface FinishedTrial {
  readonly change: StateChange;
  readonly rehearsed: MigrationRehearsal;
  /** The new model at the copy, whose data is as the rehearsal has left it. */
  readonly onCopy: ComposeModel;
}

type Incumbent = NonNullable<StateChange['incumbent']>;

/** Records in `unshared` why visitors must wait. Leaves it unset if the old websites can serve during the start. */
export async function withPauseCause(
  context: ComposeContext,
  trial: FinishedTrial,
  signal: AbortSignal,
): Promise<MigrationRehearsal> {
  const { change, rehearsed } = trial;
  const [{ plan, incumbent }, { database }] = [change, rehearsed];
  if (incumbent === undefined || plan.route === null || database === undefined) return rehearsed;
  const planned = whyNotPlanned(change, incumbent, database);
  // Further causes matter only to the advice, and a cause without a remedy rules all advice out.
  const isSettled = planned !== null && planned.remedy === undefined;
  const causes = [planned ?? [], isSettled ? [] : await whyNotLive(context, trial, incumbent, signal)].flat();
  if (causes.length === 0) return rehearsed;
  // The rehearsal itself may have found a cause, which is a sentence already.
  if (database.unshared !== undefined) causes.push({ because: database.unshared.replace(/\.$/, '') });
  return { ...rehearsed, database: { ...database, unshared: bounded([describeCauses(causes)]).join() } };
}

function whyNotPlanned({ plan }: StateChange, { plan: old }: Incumbent, database: DatabaseFindings): PauseCause | null {
  if ([plan, old].some(({ rollout }) => rollout.strategy === 'stop-then-start')) {
    return { because: 'the new or the live version has rollout.strategy = "stop-then-start" in its binding' };
  }
  const [after, before] = [plan, old].map(({ launch }) => projectOf(launch)?.website?.service);
  return after === before ? whyUnproven(database) : { because: 'another container becomes the website' };
}

const unread = ({ reason }: Refusal): PauseCause => ({
  because: `Idunn could not look at the live project: ${reason.replace(/\.$/, '')}`,
});

/**
 * Looks for the causes to pause in the live containers. Comparing the two models would not show everything that will be
 * replaced, because both are read with today's secrets.
 */
async function whyNotLive(
  context: ComposeContext,
  { change: { plan, release }, onCopy }: FinishedTrial,
  incumbent: Incumbent,
  signal: AbortSignal,
): Promise<readonly PauseCause[]> {
  const [{ target, launch }, state] = [plan, stateOf(plan)];
  const placement = livePlacement(context, target, state);
  const [next, old, found] = await Promise.all([
    prepareProject(context, { target, release, launch }, placement, signal),
    prepareProject(context, { target, release: incumbent.release, launch: incumbent.plan.launch }, placement, signal),
    containersOf(context, placement.name),
  ]);
  if (!next.ok) return [unread(next.refusal)];
  if (!old.ok) return [unread(old.refusal)];
  if (!found.ok) return [unread(found.refusal)];
  const { model } = next.value;
  const running = found.value.filter(({ isRunning }) => isRunning);
  const [after, before] = [launch, incumbent.plan.launch].map((one) =>
    projectWebsites(one).map(({ service }) => service),
  );
  const serving = [...new Set(after)].flatMap((name) =>
    before?.includes(name) ? (running.findLast(({ service }) => service === name) ?? []) : [],
  );
  const first = projectOf(launch)?.website?.service;
  if (!serving.some(({ service }) => service === first)) return [{ because: `${first} does not run now` }];
  // Ignore an earlier container of a website, which may still be finishing its requests.
  const isEarlier = (one: ProjectContainer): boolean =>
    serving.some(
      ({ id, service, labels }) => service === one.service && id !== one.id && RUN_LABEL.successor in labels,
    );
  const current = running.filter((one) => !isEarlier(one));
  const { kept } = sortGenerations(model, current, undefined);
  const staying = [...stayingContainers(model, current), ...serving].map(({ service }) => service);
  async function neighbourOf(container: ProjectContainer): Promise<Neighbour> {
    const { id, service, pid } = container;
    // The container that replaces this one may have another configuration.
    const servesFiles = kept.has(service) && (await isFileServer(context, { id, pids: pidsOf(container) }, signal));
    return {
      service,
      isKept: staying.includes(service),
      listens: await listensOutward(pid),
      programs: programsOf(container).filter((name) => !(servesFiles && name === 'nginx')),
    };
  }
  const live: LiveProject = {
    projects: [old.value, next.value],
    onCopy,
    starting: Object.keys(model.services).filter((name) => !kept.has(name)),
    running: await Promise.all(running.map(neighbourOf)),
    isShared: state.project?.sharedWriters === true,
  };
  const causes = (await Promise.all(serving.map((website) => whyNotBeside(context, live, website)))).flat();
  return causes.filter(({ because }, at) => causes.findIndex((cause) => cause.because === because) === at);
}

interface LiveProject {
  readonly projects: readonly [old: RunnableProject, next: RunnableProject];
  readonly onCopy: ComposeModel;
  /** The services that get a new container. */
  readonly starting: readonly string[];
  readonly running: readonly Neighbour[];
  readonly isShared: boolean;
}

/** The reasons why the new version cannot start while this container of a website serves. */
async function whyNotBeside(
  context: ComposeContext,
  { projects, onCopy, starting, running, isShared }: LiveProject,
  serving: ProjectContainer,
): Promise<readonly PauseCause[]> {
  const [[old, { model }], website] = [projects, serving.service];
  const neighbours = running.filter(({ service }) => service !== website);
  // Newcomers are the containers that do not already run beside the website: its successor or a one-off container. A
  // replaced worker is no newcomer, because it already writes beside the website.
  const newcomers = starting.filter((name) => !neighbours.some(({ service }) => service === name));
  const ports = projects.flatMap(({ launch }) => projectOf(launch)?.ports ?? []);
  const ofModel = whyNotSideBySide({
    website,
    before: old.model,
    after: model,
    isReplaced: starting.includes(website),
    hasOtherPort: ports.some(({ service }) => service === website),
    programs: programsOf(serving),
    neighbours,
  });
  // These checks look for the same database in different ways, so the first finding is enough.
  const database =
    (await whyDatabase(onCopy, website, starting)) ??
    (await whyDatabase(model, website, starting)) ??
    (await whyInUse(model, website, newcomers, pidsOf(serving)));
  return [
    ...ofModel,
    starting.includes(website) ? await whyRememberedElsewhere(context, serving, programsOf) : null,
    await whyFilesChange(context, website, projects),
    database,
    whyUnseen(model, website, newcomers),
    whyWritable(model, website, newcomers, isShared),
  ].filter((cause) => cause !== null);
}

const pidsOf = ({ id, service, pid }: ProjectContainer): readonly number[] =>
  processesOf({ id, service, pid, control: controlOf(pid, id) });

const programsOf = (container: ProjectContainer): readonly string[] =>
  pidsOf(container).map((pid) => kernelFile(`/proc/${pid}/comm`).trim());

/**
 * Finds a change of mounted files. Both containers mount the same directory, so the old one would run on the new files.
 */
export async function whyFilesChange(
  context: ComposeContext,
  website: string,
  projects: readonly [old: RunnableProject, next: RunnableProject],
): Promise<PauseCause | null> {
  const listAt = ({ release, writableUploads }: RunnableProject, inTree: string) =>
    providedAt(context.artifactPath(release, PROJECT_ARTIFACTS.tree), inTree, writableUploads);
  const changed: string[] = [];
  for (const inTree of mountsInData(projects[0], [website]).flatMap(({ path }) => below('files', path) ?? [])) {
    const [before, after] = await Promise.all(
      projects.map(async (project) => digestJson([...(await listAt(project, inTree))])),
    );
    if (before !== after) changed.push(`./${inTree}`);
  }
  if (changed.length === 0) return null;
  const because = `this deployment changes ${changed.join(', ')}, which ${website} has mounted`;
  return { because, remedy: 'COPY that into the image' };
}
