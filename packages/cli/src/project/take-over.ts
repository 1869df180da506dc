// The first `up` of a project that plain Compose already runs on the server.
import { join, relative } from 'node:path';
import { type Answer, answered, type ChangeProjectRequest, declined } from '@idunn/client';
import { besideProject, type FoundProjectFiles, type ProjectVariables } from '@idunn/init';
import { findOldFiles } from './old-files.ts';
import type { ProjectOptions } from './options.ts';
import type { Dialogue } from './questions.ts';
import { type Interview, readIn, type SurveyAnswer, variablesIn } from './values.ts';
import type { Website } from './website.ts';

type OldProject = SurveyAnswer['oldProject'];
type Found = NonNullable<SurveyAnswer['plainProjects']>[number];

const describe = ({ name, directory, isRunning }: Found): string =>
  `${name} (${isRunning ? 'running' : 'stopped'}${directory === null ? '' : `, in ${directory}`})`;

/**
 * Chooses the project to take over. A script must choose explicitly, because neither stopping the old project nor
 * starting an empty second one is a safe default.
 */
export async function chooseOldProject(
  dialogue: Dialogue,
  found: readonly Found[],
  { takeOver }: Pick<ProjectOptions, 'takeOver'>,
): Promise<Answer<string | null>> {
  const [first] = found;
  if (takeOver !== undefined) return answered(takeOver);
  if (first === undefined) return answered(null);
  if (dialogue.isScript) {
    const reason = `Docker Compose seems to have this project on the server already: ${found.map(describe).join(', ')}`;
    const remedy =
      `To stop it and go on with its data, run: ${dialogue.commandWith('--take-over', first.name)} ; ` +
      'to start empty beside it, add --take-over none';
    return declined('init-exists', reason, remedy);
  }
  for (const one of found) {
    dialogue.say(
      `Docker Compose has a project with the same ${one.match} on the server: ${describe(one)}.`,
      'Idunn can copy its data, rehearse on it, and then stop it. Only host paths and external volumes are shared.',
    );
    // Default to "yes" only if the name matches, because many projects have services called web and db.
    const agreed = await dialogue.confirm('Take it over? If not, this one starts empty.', one.match === 'name');
    if (!agreed.ok || agreed.value) return agreed.ok ? answered(one.name) : agreed;
  }
  return answered(null);
}

/** Offers the take-over before `withValues` stores any variable, because the old project's `.env` comes first. */
export async function surveyWithTakeOver(
  interview: Interview,
  { project, commit }: { readonly project: FoundProjectFiles; readonly commit: string },
  options: ProjectOptions,
  withValues: (oldDotEnv: ProjectVariables | null) => Promise<Answer<SurveyAnswer>>,
): Promise<Answer<SurveyAnswer>> {
  if (options.takeOver === 'none') return withValues(null);
  const early = await interview.context.client.surveyProject(interview.target, { ref: commit });
  // Compose cannot read some files without their variables, so after a failed survey ask for the values first.
  const survey = early.ok ? early : await withValues(null);
  if (!survey.ok) return survey;
  const old = await offerTakeOver(interview, survey.value, options);
  if (!old.ok) return old;
  if (!early.ok && old.value === undefined) return survey;
  const same = options.compose === undefined ? await takeOldFiles(interview, project, old.value) : null;
  if (same?.ok === false) return same;
  const dotEnv = await oldDotEnv(interview, old.value, besideProject(project, '.env'));
  if (!dotEnv.ok) return dotEnv;
  const profiles = dotEnv.value?.get('COMPOSE_PROFILES')?.match(/[^\s,]+/g);
  const chosen = profiles && (await interview.context.client.changeProject(interview.target, { profiles }));
  return chosen?.ok === false ? chosen : withValues(dotEnv.value);
}

/** Writes the operator's choice into the draft, and returns what the server has of that project. */
async function offerTakeOver(
  { context: { client }, target, dialogue }: Interview,
  { plainProjects = [], commit }: SurveyAnswer,
  options: ProjectOptions,
): Promise<Answer<OldProject>> {
  const chosen = await chooseOldProject(dialogue, plainProjects, options);
  if (!chosen.ok || chosen.value === null) return chosen.ok ? answered(undefined) : chosen;
  const changed = await client.changeProject(target, { takeOver: chosen.value });
  const survey = changed.ok ? await client.surveyProject(target, { ref: commit }) : changed;
  if (!survey.ok) return survey;
  if (survey.value.oldProject !== undefined) return answered(survey.value.oldProject);
  const remedy =
    'Check the name with docker compose ls --all on the server. After docker compose down, run docker compose ' +
    'create in its directory, so that Idunn sees what it mounts.';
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
  const isBeside = besideProject({ ...project, files }, '.') === besideProject(project, '.');
  if (clone.isFolder || project.dockerfile !== undefined || !isBeside) {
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

/** The route at the old website's address, so that visitors keep it unless the options name another. */
export function oldAddress(
  old: OldProject,
  website: Website,
  { port, domain }: ProjectOptions,
): ChangeProjectRequest['route'] {
  const tcp = old?.ports.filter(({ protocol }) => protocol === 'tcp') ?? [];
  const found =
    tcp.find((one) => [one.service, `${one.service}:${one.port}`].includes(website.name)) ??
    tcp.find((one) => one.published === website.choice?.published?.port);
  if (found === undefined || domain !== undefined || (port ?? found.published) !== found.published) return undefined;
  return { host: found.host, port: found.published, mayMove: false };
}

/** The needed grants for ports that the old project has open. Narrowing those to loopback would cut clients off. */
export function oldPortGrants(old: OldProject, needed: SurveyAnswer['neededGrants']): readonly string[] {
  const isOpen = (grant: string): boolean => {
    const [, host, first, last = first, protocol = 'tcp'] =
      /^port:\[?(.+?)\]?:(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(grant) ?? [];
    const open = (old?.ports ?? []).filter((one) => one.host === host && one.protocol === protocol);
    const inRange = open.filter(({ published }) => published >= Number(first) && published <= Number(last));
    return inRange.length > Number(last) - Number(first);
  };
  return needed.map(({ grant }) => grant).filter(isOpen);
}
