// The first `idunn up` of a Compose project: it shows what Compose reads, asks, and writes the binding.
import { posix, resolve } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import {
  besideProject,
  type FoundProjectFiles,
  hasOnlyHelpers,
  isRoutersPort,
  isStorable,
  type ProjectVariables,
  pathsOf,
  settingOfFiles,
} from '@idunn/init';
import { giveValues } from '../deploy/image.ts';
import type { ProjectClone } from '../edge/project-clone.ts';
import { offerNetworks, shareAgreed } from '../links/apply.ts';
import { grantForDeployment } from '../machines/grant.ts';
import { remember } from '../server/remember.ts';
import { type FolderProject, folderProject, toTakeOverDown } from './down-project.ts';
import { chooseFiles, namedFiles, namesOf } from './files.ts';
import { askGrants } from './grants.ts';
import type { ProjectOptions } from './options.ts';
import { compareFolder } from './outside/compare.ts';
import { storeOldMounts } from './outside/old-mounts.ts';
import { renderSurvey } from './render.ts';
import { addDomains, tellDns } from './settings.ts';
import { openSource } from './source.ts';
import { surveyWithTakeOver } from './take-over.ts';
import {
  type Interview,
  offerUpload,
  readIn,
  storeVariables,
  surveyWithValues,
  tellExample,
  variablesIn,
} from './values.ts';
import { chooseWebsites, websiteOfDockerfile } from './websites/choose.ts';
import { askPasswords, writeWebsites } from './websites/write.ts';

type FirstInterview = Interview & { readonly clone: ProjectClone };

/** Returns the commit to deploy. After a refusal or an interruption, nothing of the project is left on the server. */
export async function firstUp(interview: FirstInterview, options: ProjectOptions): Promise<Answer<string>> {
  const { context, target, clone, dialogue } = interview;
  const { environment, client, server } = context;
  const earlier = await clone.service();
  if (earlier !== null && earlier !== target)
    dialogue.say(`This directory was deployed as ${earlier}. ${target} is a new service.`);

  const project = await projectFiles(interview, options);
  if (!project.ok) return project;
  const source = await openSource(interview, options.ref);
  if (!source.ok) return source;
  const dotEnv = await untrackedDotEnv(interview, project.value);
  if (!dotEnv.ok) return dotEnv;
  const chosen = environment.variable('COMPOSE_PROFILES') ?? dotEnv.value?.get('COMPOSE_PROFILES') ?? '';
  const profiles = project.value.dockerfile === undefined ? (chosen.match(/[^\s,]+/g) ?? []) : [];

  const granted = options.machine ? await grantForDeployment(context, [target], options, options.machine) : null;
  if (granted?.ok === false) return granted;
  const drafted = await client.draftProject(target, {
    ...settingOfFiles(project.value),
    profiles,
    commit: source.value.minimum,
    machine: options.machine,
  });
  if (!drafted.ok) return drafted;

  const discard = () => client.discardProject(target, {});
  const stopWatching = environment.onInterrupt(() => void discard().finally(() => environment.endInterrupted()));
  let completed: Answer<unknown> | undefined;
  let commit: string;
  try {
    dialogue.say(`${target} is new. Reading ${namesOf(project.value)}…`);
    const sent = await source.value.send();
    if (!sent.ok) return sent;
    commit = sent.value;
    completed = await complete(interview, { project: project.value, commit, dotEnv: dotEnv.value }, options);
  } finally {
    if (completed?.ok !== true) await discard();
    stopWatching();
  }
  if (!completed.ok) return completed;

  if (earlier === null || clone.isFolder) {
    const directory = besideProject(project.value, '.');
    // If the project's file is in a subfolder such as `deploy/`, remember the service for the user's directory.
    await clone.rememberService(
      `${clone.prefix}/`.startsWith(`${directory}/`) ? directory : clone.prefix || '.',
      target,
    );
  }

  const remembered =
    server === undefined || clone.isFolder ? [] : (await remember(clone.top, server.destination)).lines;
  dialogue.say(`Wrote ${drafted.value.file}.`, ...remembered, '');
  return answered(commit);
}

/** Chooses the project's files: those of `--compose`, else those of `COMPOSE_FILE`, else those in the repository. */
async function projectFiles({ context, clone, dialogue }: FirstInterview, { compose }: ProjectOptions) {
  const { environment } = context;
  if (compose !== undefined) return namedFiles(clone, environment.directory, compose);
  const bytes = await readIn(clone, posix.join(clone.prefix, '.env'));
  const variables = bytes && variablesIn('.env', bytes);
  const listed = environment.variable('COMPOSE_FILE') ?? (variables?.ok ? variables.value.get('COMPOSE_FILE') : '');
  return listed
    ? namedFiles(clone, resolve(clone.top, clone.prefix), listed.split(/[:;]/))
    : chooseFiles(clone, dialogue);
}

/** The variables of the project's `.env`; `null` if there is none, or Compose finds it in the commit. */
async function untrackedDotEnv(
  { clone }: FirstInterview,
  project: FoundProjectFiles,
): Promise<Answer<ProjectVariables | null>> {
  const path = besideProject(project, '.env');
  const bytes = (await clone.committed()).includes(path) ? null : await readIn(clone, path);
  return bytes === null ? answered(null) : variablesIn(path, bytes);
}

interface Draft {
  readonly project: FoundProjectFiles;
  readonly commit: string;
  readonly dotEnv: ProjectVariables | null;
}

/** Asks for the missing values, the website and the grants, and completes the drafted binding with the answers. */
async function complete(interview: FirstInterview, draft: Draft, options: ProjectOptions): Promise<Answer<unknown>> {
  const { context, target, clone, dialogue } = interview;
  const [{ client }, { project, commit }] = [context, draft];
  const here = folderProject(interview, draft, options);
  const survey = await surveyWithTakeOver(interview, { ...draft, here }, options, (old) =>
    storeAndSurvey(interview, { ...draft, dotEnv: old ?? draft.dotEnv }, options, here),
  );
  if (!survey.ok) return survey;
  const mounted = await storeOldMounts(interview, survey.value);
  if (!mounted.ok) return mounted;
  const [unknown] = survey.value.oldProject === undefined ? [] : (survey.value.template?.generated ?? []);
  if (unknown !== undefined) {
    const reason = `the old project’s data needs its own ${unknown}, and Idunn has not found that value`;
    return declined('compose-invalid', reason, `Run: ${dialogue.commandWith('--secret', unknown)}`);
  }

  const dockerfile = besideProject(project, 'Dockerfile');
  if (!options.compose && hasOnlyHelpers(survey.value.services) && (await clone.committed()).includes(dockerfile)) {
    const helpers = survey.value.services.map(({ name }) => name).join(', ');
    const reason = `${namesOf(project)} has only ${helpers}, and nothing in it builds ${dockerfile}`;
    const remedy =
      'Add your app to it as a service with "build: ." and its ports, and commit. ' +
      `To run one of the two as it is, add --compose ${dockerfile} or --compose ${pathsOf(project)[0]}.`;
    return declined('init-unrecognised', reason, remedy);
  }

  dialogue.say(...renderSurvey(survey.value));
  const resurvey = async (leaveOut: readonly string[]) => {
    const changed = await client.changeProject(target, { leaveOut: [...leaveOut] });
    const again = changed.ok ? await client.surveyProject(target, { ref: commit }) : changed;
    return again.ok ? answered({ ...survey.value, ...again.value }) : again;
  };
  const chosen =
    project.dockerfile === undefined
      ? await chooseWebsites(dialogue, survey.value, options, resurvey)
      : await websiteOfDockerfile(dialogue, String(await readIn(clone, project.dockerfile)), options);
  if (!chosen.ok) return chosen;
  const settings = await writeWebsites(interview, survey.value, chosen.value, options);
  if (!settings.ok) return settings;
  const { domains } = chosen.value;

  // Survey again, because the route replaces the website's own port, which then needs no grant.
  const needs = await client.surveyProject(target, { ref: commit });
  if (!needs.ok) return needs;
  const neededGrants = needs.value.neededGrants.filter((one) => domains.length === 0 || !isRoutersPort(one));
  const networks = await offerNetworks(dialogue, needs.value, options.grant ?? []);
  if (!networks.ok) return networks;
  const grants = await askGrants(
    dialogue,
    { ...needs.value, neededGrants },
    { question: `Deploy ${target}?`, isFirst: true },
  );
  if (!grants.ok) return grants;
  const added = await addDomains(context, target, { ...options, domain: domains }, []);
  if (added.ok)
    await tellDns(
      context,
      target,
      chosen.value.websites.flatMap(({ names }) => names),
    );
  const asked = added.ok ? await askPasswords(interview, chosen.value.websites, settings.value) : added;
  const agreed = [...grants.value, ...networks.value];
  const written = asked.ok ? await client.changeProject(target, { grants: agreed, completes: true }) : asked;
  return written.ok ? shareAgreed(context, { target, ref: commit }, options, agreed) : written;
}

/**
 * Stores the variables of `.env`, `--env` and `--secret`, and then asks for the missing values. The options override
 * `.env`, as a shell's variables would.
 */
async function storeAndSurvey(
  interview: FirstInterview,
  { project, commit, dotEnv }: Draft,
  options: ProjectOptions,
  here: FolderProject,
) {
  const { context, target, clone, dialogue } = interview;
  const path = besideProject(project, '.env');
  const storable = new Map([...(dotEnv ?? [])].filter(([name, value]) => isStorable(name, value)));
  const settled = new Map<string, boolean>();
  if (storable.size > 0) {
    const agreed = await offerUpload(interview, [path], settled);
    if (!agreed.ok) return agreed;
  } else if ((await readIn(clone, path)) === null && (await tellExample(interview, path))) settled.set(path, false);

  const typed = new Map((options.env ?? []).map((word) => word.split(/=(.*)/s, 2) as [string, string]));
  const isGiven = (name: string): boolean => typed.has(name) || options.secret?.includes(name) === true;
  const values = new Map(settled.get(path) ? storable : []);
  const stored = await storeVariables(interview, new Map([...values].filter(([name]) => !isGiven(name))));
  const given = stored.ok ? await giveValues(context, target, options) : stored;
  if (!given.ok) return given;
  // Record the names from --env and --secret, so that no env file replaces their values. `\0` is only a placeholder.
  for (const name of [...typed.keys(), ...(options.secret ?? [])])
    if (!values.has(name)) values.set(name, typed.get(name) ?? '\0');
  // A folder on another machine has data for development, and `--take-over` has settled what the project starts with.
  const toBringData =
    here.fileFlags === null || options.takeOver !== undefined
      ? undefined
      : `To go on with that data, ${toTakeOverDown(here, dialogue.commandWith('--take-over', here.name))} ;`;
  const compared = await compareFolder({ context, target, clone, options, uploadAnswers: settled, toBringData });
  if (!compared.ok) return compared;
  // These env files are settled, so the survey must not offer them again.
  return surveyWithValues(
    interview,
    commit,
    values,
    new Map([...settled, ...compared.value.map((one) => [one, false] as const)]),
  );
}
