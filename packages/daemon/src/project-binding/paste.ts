// A compose file that was pasted into the page. It takes the steps of a first `idunn up`, in one request.
import { readdir } from 'node:fs/promises';
import type { Requester } from '@idunn/authority';
import { isPlainValue, isStorable, portsOf, readEnvFile, websiteChoices } from '@idunn/init';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { SNAPSHOT_ROOT } from '@idunn/kernel/text';
import { changeVariablesRequest, type PasteProjectRequest, type ProjectSurvey } from '@idunn/schemas';
import { readBody } from '../api/answer.ts';
import type { ApiParts } from '../api/deps.ts';
import type { ApiReply } from '../api/serve.ts';
import { readRecord } from '../records.ts';
import { changeProject, type ProjectDeps } from './change.ts';
import { discardProject, draftProject } from './draft.ts';
import { storeTexts } from './stored-files.ts';

const DISCARD_MS = 60_000;

type PasteDeps = ProjectDeps & Pick<ApiParts, 'variables'>;
type Pasted = Outcome<ApiReply<'pasteProject'>>;

const taken = (reason: string): Outcome<never> =>
  refused(refusal('target-name-taken', reason, { remedy: 'Choose another name.' }));

export async function pasteProject(
  deps: PasteDeps,
  request: PasteProjectRequest,
  by: Requester,
  signal: AbortSignal,
): Promise<Pasted> {
  const { target } = request;
  await deps.context.fleet.read();
  // Even a draft is somebody else's: an `idunn up` may be waiting for an answer.
  if (deps.context.fleet.last.targets.includes(target)) return taken(`There is a service ${target}.`);
  const drafted = await draftProject(deps, target, { commit: SNAPSHOT_ROOT }, by, signal);
  if (!drafted.ok) return drafted;
  let pasted: Pasted | undefined;
  try {
    pasted = (await whyUsedBefore(deps, target)) ?? (await fillDraft(deps, request, by, signal));
    return pasted;
  } finally {
    // The request's own signal has aborted if the browser is gone.
    if (pasted?.ok !== true || request.adds !== true)
      await discardProject(deps, target, by, AbortSignal.timeout(DISCARD_MS));
  }
}

/** A name must not give the page the data or the secrets of an earlier service. */
async function whyUsedBefore({ context }: ProjectDeps, target: string): Promise<Outcome<never> | null> {
  if ((await readRecord(context.store, 'target', target)) !== null) return taken(`There was a service ${target}.`);
  const root = context.fleet.last.fleet.bindings.get(target)?.binding.state?.root;
  const inside = root === undefined ? [] : await readdir(root).catch(({ code }) => (code === 'ENOENT' ? [] : [code]));
  return inside.length === 0 ? null : taken(`${root} is there already, and not empty.`);
}

async function fillDraft(
  deps: PasteDeps,
  { target, text, envText = '', website: wanted, adds = false }: PasteProjectRequest,
  by: Requester,
  signal: AbortSignal,
): Promise<Pasted> {
  const empty = { target, commit: SNAPSHOT_ROOT, files: [] };
  const commit = await storeTexts(deps, empty, [{ path: 'compose.yaml', text }], signal);
  if (!commit.ok) return commit;
  const stored = await storeVariables(deps, target, envText, by);
  if (!stored.ok) return stored;
  const survey = async (): Promise<Outcome<ProjectSurvey>> => {
    await deps.context.fleet.read();
    return deps.drivers.hosts.local.release.surveyProject({ target, ref: commit.value }, signal);
  };
  const first = await survey();
  if (!first.ok) return first;
  const website = wanted === 'none' ? null : (wanted ?? likeliestWebsite(first.value));
  const why = whyIncomplete(first.value, website);
  if (why !== null) return why;
  const avoid = portsOf(first.value.services).flatMap(({ published }) => published?.port ?? []);
  const routed = await changeProject(deps, target, website === null ? {} : { website, route: { avoid } }, by);
  // The route replaces the website's own port, which then needs no grant.
  const second = routed.ok ? await survey() : routed;
  if (!second.ok) return second;
  const added = adds ? await changeProject(deps, target, { grants: ['root'], completes: true }, by) : second;
  if (!added.ok) return added;
  const neededGrants = second.value.neededGrants.filter(({ grant }) => grant !== 'root');
  return ok({ schema: 'idunn.pasted-project/v1', target, website, survey: { ...second.value, neededGrants } });
}

function likeliestWebsite({ template, services }: ProjectSurvey): string | null {
  const [choice] = websiteChoices(services, false);
  return template === undefined ? (choice ? `${choice.service}:${choice.port}` : null) : (template.websites[0] ?? null);
}

function whyIncomplete(survey: ProjectSurvey, website: string | null): Outcome<never> | null {
  const invalid = (reason: string, remedy: string) => refused(refusal('compose-invalid', reason, { remedy }));
  const required = survey.unsetVariables.flatMap((one) => (one.required ? one.name : []));
  if (required.length > 0) return invalid(`The file needs ${required.join(', ')}.`, 'Add the values to “Variables”.');
  const file = survey.missingFiles.find(({ use }) => use !== 'env_file');
  if (file !== undefined) return invalid(`The file needs ${file.path}.`, 'Run idunn up in a folder that has it.');
  const names = survey.services.map(({ name }) => name);
  if (names.length === 0) return invalid('The file has no service to run.', 'Add one without profiles.');
  if (website === null || names.includes(website.split(':')[0] ?? '')) return null;
  return invalid(`${website} names no container.`, `In “Website”, name one of ${names.join(', ')}.`);
}

async function storeVariables(deps: PasteDeps, target: string, text: string, by: Requester): Promise<Outcome<unknown>> {
  let pairs: readonly (readonly [string, string])[];
  try {
    pairs = [...readEnvFile('“Variables”', text)].filter((pair) => isStorable(...pair));
  } catch (error) {
    return refused(refusal('secret-input-invalid', messageOf(error), { remedy: 'Correct that line.' }));
  }
  if (pairs.length === 0) return ok(null);
  const request = readBody(changeVariablesRequest, {
    variables: pairs.map(([name, value]) => ({ name, value })),
    secret: true,
    plain: pairs.filter((pair) => isPlainValue(...pair)).map(([name]) => name),
  });
  return request.ok ? deps.variables.change(target, request.value, by, true) : request;
}
