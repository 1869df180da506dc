// The first `up` of a project that plain Compose already runs on the server.
import { join, relative } from 'node:path';
import { type Answer, answered, type ChangeProjectRequest, declined } from '@idunn/client';
import { besideProject, type FoundProjectFiles, type ProjectVariables } from '@idunn/init';
import { type FolderProject, toTakeOverDown } from './down-project.ts';
import { findOldFiles } from './old-files.ts';
import type { ProjectOptions } from './options.ts';
import type { Dialogue } from './questions.ts';
import { type Interview, readIn, type SurveyAnswer, variablesIn } from './values.ts';
import type { NamedWebsite } from './websites/route.ts';

type OldProject = SurveyAnswer['oldProject'];
type PlainProject = NonNullable<SurveyAnswer['plainProjects']>[number];

const describe = ({ name, directory, isRunning }: PlainProject): string =>
  `${name} (${isRunning ? 'running' : 'stopped'}${directory === null ? '' : `, in ${directory}`})`;

/** The server knows only the service's name, and Compose has named the project's volumes after its folder. */
export function candidatesIn(
  { plainProjects = [], downProjects = [] }: Pick<SurveyAnswer, 'plainProjects' | 'downProjects'>,
  { name }: FolderProject,
): readonly PlainProject[] {
  const isMissed = downProjects.includes(name) && plainProjects.every((one) => one.name !== name);
  return isMissed ? [{ name, directory: null, match: 'name', isRunning: false }, ...plainProjects] : plainProjects;
}

/**
 * Chooses the project to take over. A script must choose explicitly, because neither stopping the old project nor
 * starting an empty second one is a safe default.
 */
export async function chooseOldProject(
  dialogue: Dialogue,
  candidates: readonly PlainProject[],
  { takeOver }: Pick<ProjectOptions, 'takeOver'>,
  here: FolderProject,
): Promise<Answer<string | null>> {
  const [first] = candidates;
  if (takeOver !== undefined) return answered(takeOver);
  if (first === undefined) return answered(null);
  if (dialogue.isScript) {
    const projects = candidates.map(describe).join(', ');
    if (first.match === 'services') {
      // Many apps have services called web and db, so the printed command must not stop another app.
      const reason = `Docker Compose has a project with the same service names on the server: ${projects}`;
      const remedy =
        `If that is another app, run: ${dialogue.commandWith('--take-over', 'none')} ; ` +
        `to stop it and go on with its data, use --take-over ${first.name} instead`;
      return declined('init-exists', reason, remedy);
    }
    const reason = `Docker Compose seems to have this project on the server already: ${projects}`;
    const command = dialogue.commandWith('--take-over', first.name);
    const steps =
      first.directory === null && !first.isRunning
        ? `To go on with its data, ${toTakeOverDown({ ...here, name: first.name }, command)}`
        : `To stop it and go on with its data, run: ${command}`;
    const remedy = `${steps} ; to start empty beside it, add --take-over none`;
    return declined('init-exists', reason, remedy);
  }

  for (const candidate of candidates) {
    dialogue.say(
      `Docker Compose has a project with the same ${candidate.match} on the server: ${describe(candidate)}.`,
      'Idunn can copy its data, rehearse on it, and then stop it. Only host paths and external volumes are shared.',
    );
    // Default to "yes" only if the name matches, because many projects have services called web and db.
    const agreed = await dialogue.confirm('Take it over? If not, this one starts empty.', candidate.match === 'name');
    if (!agreed.ok || agreed.value) return agreed.ok ? answered(candidate.name) : agreed;
  }
  return answered(null);
}

/**
 * Surveys the project and offers the take-over. The offer comes before `withValues` stores any variable, because the
 * old project's `.env` has priority.
 */
export async function surveyWithTakeOver(
  interview: Interview,
  {
    project,
    commit,
    here,
  }: { readonly project: FoundProjectFiles; readonly commit: string; readonly here: FolderProject },
  options: ProjectOptions,
  withValues: (oldDotEnv: ProjectVariables | null) => Promise<Answer<SurveyAnswer>>,
): Promise<Answer<SurveyAnswer>> {
  if (options.takeOver === 'none') return withValues(null);
  const earlySurvey = await interview.context.client.surveyProject(interview.target, { ref: commit });
  // Compose cannot read some files without their variables, so after a failed survey ask for the values first.
  const survey = earlySurvey.ok ? earlySurvey : await withValues(null);
  if (!survey.ok) return survey;

  const old = await offerTakeOver(interview, survey.value, options, here);
  if (!old.ok) return old;
  if (!earlySurvey.ok && old.value === undefined) return survey;

  const filesSwitched = options.compose === undefined ? await takeOldFiles(interview, project, old.value) : null;
  if (filesSwitched?.ok === false) return filesSwitched;
  const dotEnv = await oldDotEnv(interview, old.value, besideProject(project, '.env'));
  if (!dotEnv.ok) return dotEnv;

  const profiles = dotEnv.value?.get('COMPOSE_PROFILES')?.match(/[^\s,]+/g);
  const profilesSet = profiles && (await interview.context.client.changeProject(interview.target, { profiles }));
  return profilesSet?.ok === false ? profilesSet : withValues(dotEnv.value);
}

/**
 * Asks which project to take over, and writes the choice into the draft binding. Returns the survey of that project, or
 * `undefined` if none is taken over.
 */
async function offerTakeOver(
  { context: { client }, target, dialogue }: Interview,
  found: SurveyAnswer,
  options: ProjectOptions,
  here: FolderProject,
): Promise<Answer<OldProject>> {
  const chosen = await chooseOldProject(dialogue, candidatesIn(found, here), options, here);
  if (!chosen.ok || chosen.value === null) return chosen.ok ? answered(undefined) : chosen;
  const changed = await client.changeProject(target, { takeOver: chosen.value });
  const survey = changed.ok ? await client.surveyProject(target, { ref: found.commit }) : changed;
  if (!survey.ok) return survey;
  if (survey.value.oldProject !== undefined) return answered(survey.value.oldProject);
  const command = dialogue.commandWith(...(options.takeOver === undefined ? ['--take-over', chosen.value] : []));
  const remedy =
    'Check the name with docker compose ls --all on the server. ' +
    `After docker compose down, ${toTakeOverDown({ ...here, name: chosen.value }, command)}`;
  return declined('init-unrecognised', `Docker has no container of a project ${chosen.value}`, remedy);
}

/**
 * Uses the compose files that the old project runs. A server often runs a file such as `compose.prod.yaml`, which
 * Compose would not take by itself.
 */
async function takeOldFiles(
  { context: { client, environment }, target, clone, dialogue }: Interview,
  project: FoundProjectFiles,
  old: OldProject,
): Promise<Answer<unknown>> {
  if (clone === null || !old?.composeFiles?.length) return answered(null);
  const { files, missing } = findOldFiles(old.composeFiles, await clone.committed(), besideProject(project, '.'));
  // Coolify and Dokploy run a file that they generate, so a missing file is no reason to refuse.
  for (const path of missing) {
    dialogue.say(`Warning: the old project runs ${path}, which is not committed here. Its settings will not apply.`);
  }

  const isFirstMissing = missing[0] === old.composeFiles[0];
  if (isFirstMissing || files.join() === project.files.join()) return answered(null);
  const reason = `The old project runs ${files.join(' and ')}`;
  // Refuse if switching is too late: the sent files and the `.env` that was read belong to the first choice.
  const isInSameDirectory = besideProject({ ...project, files }, '.') === besideProject(project, '.');
  if (clone.isFolder || project.dockerfile !== undefined || !isInSameDirectory) {
    const flags = files.flatMap((file) => ['--compose', relative(environment.directory, join(clone.top, file))]);
    return declined('init-unrecognised', reason, `Run: ${dialogue.commandWith(...flags)}`);
  }
  dialogue.say(`${reason}, so Idunn takes that instead. --compose overrules this.`);
  return client.changeProject(target, { files: [...files] });
}

/**
 * Reads the old project's `.env`. It replaces the clone's, because its values fit the data. If the clone's `.env` is
 * committed, only the variables that differ from it are returned.
 */
async function oldDotEnv(
  { clone, dialogue }: Interview,
  old: OldProject,
  path: string,
): Promise<Answer<ProjectVariables | null>> {
  const content = old?.files[path];
  if (content === undefined) return answered(null);
  dialogue.say(`Taking ${path} from the old project on the server.`);
  const variables = variablesIn(path, Buffer.from(content, 'base64'));
  const bytes = (await clone?.committed())?.includes(path) ? await readIn(clone, path) : null;
  const committed = bytes && variablesIn(path, bytes);
  if (!variables.ok || !committed?.ok) return variables;
  return answered(new Map([...variables.value].filter(([name, value]) => committed.value.get(name) !== value)));
}

/**
 * Returns a route at the old website's address, so that visitors can keep using it. Returns `undefined` if the old
 * website published no port, or if the options name another address.
 */
export function oldAddress(
  old: OldProject,
  website: NamedWebsite,
  { port, domain }: ProjectOptions,
): ChangeProjectRequest['route'] {
  const tcpPorts = old?.ports.filter(({ protocol }) => protocol === 'tcp') ?? [];
  const oldPort =
    tcpPorts.find((mapping) => [mapping.service, `${mapping.service}:${mapping.port}`].includes(website.name)) ??
    tcpPorts.find((mapping) => mapping.published === website.choice?.published?.port);
  if (oldPort === undefined || domain !== undefined || (port ?? oldPort.published) !== oldPort.published)
    return undefined;
  return { host: oldPort.host, port: oldPort.published, mayMove: false };
}

/**
 * Picks the needed grants that are for ports which the old project already publishes. Narrowing those ports to loopback
 * would cut clients off.
 */
export function oldPortGrants(old: OldProject, needed: SurveyAnswer['neededGrants']): readonly string[] {
  const isOpen = (grant: string): boolean => {
    const [, host, first, last = first, protocol = 'tcp'] =
      /^port:\[?(.+?)\]?:(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(grant) ?? [];
    const openPorts = (old?.ports ?? []).filter((mapping) => mapping.host === host && mapping.protocol === protocol);
    const inRange = openPorts.filter(({ published }) => published >= Number(first) && published <= Number(last));
    // Every port of the grant's range must be open.
    return inRange.length > Number(last) - Number(first);
  };
  return needed.map(({ grant }) => grant).filter(isOpen);
}
