// A Compose project that is added in the page. It takes the steps of a first `idunn up`, in one request.
import type { Requester } from '@idunn/authority';
import {
  competingProxy,
  hasOnlyHelpers,
  isPlainValue,
  isStorable,
  portsOf,
  proposeWebsites,
  readEnvFile,
  withProtections,
} from '@idunn/init';
import { digestBytes, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { changeVariablesRequest, type PasteProjectRequest, type ProjectSurvey } from '@idunn/schemas';
import { readBody } from '../../access/api/answer.ts';
import type { ApiParts } from '../../access/api/deps.ts';
import type { ApiReply } from '../../access/api/serve.ts';
import { readRecord } from '../../core/records.ts';
import { setSetupPassword } from '../catalogue/setup-password.ts';
import { recordGrant } from '../new-service/add.ts';
import { isUnused } from '../new-service/unused.ts';
import { changeProject, type ProjectDeps } from './change.ts';
import { discardProject, draftProject } from './draft.ts';
import { openPageSource, type PageSource, type PageSourceDeps } from './page-source.ts';
import { pageWebsites, withAddresses, withMainDomain } from './page-websites.ts';

const DISCARD_MS = 60_000;
const ONLY_HELPERS = 'This file has only databases and helpers. To run the app itself, change “Run with”.';

const leftOutNote = ([proxy]: readonly string[]): string =>
  `${proxy} only does what Idunn’s router does, so it is left out. To run it behind the router, name it in “Website”.`;

type PasteDeps = PageSourceDeps & Pick<ApiParts, 'variables'>;
type Pasted = Outcome<ApiReply<'pasteProject'>>;

const refuseTakenName = (reason: string): Outcome<never> =>
  refused(refusal('target-name-taken', reason, { remedy: 'Choose another name.' }));

export async function pasteProject(
  deps: PasteDeps,
  request: PasteProjectRequest,
  by: Requester,
  signal: AbortSignal,
): Promise<Pasted> {
  const { target, machine } = request;
  await deps.context.fleet.read();
  // A draft binding also takes the name, because somebody's `idunn up` may be waiting for an answer.
  if (deps.context.fleet.last.targets.includes(target)) return refuseTakenName(`There is a service ${target}.`);
  const source = await openPageSource(deps, request, by, signal);
  if (!source.ok) return source;
  // Close the other ports: the page cannot grant them, and most files publish a database only for development.
  const draft = { ...source.value.draft, machine, closesOtherPorts: true } as const;
  const drafted = await draftProject(deps, target, draft, by, signal);
  if (!drafted.ok) return drafted;
  let pasted: Pasted | undefined;
  try {
    pasted = (await whyUsedBefore(deps, target)) ?? (await fillDraft(deps, request, source.value, by, signal));
    return pasted;
  } finally {
    // The cleanup gets its own signal, because the request's signal has aborted if the browser is gone.
    if (pasted?.ok !== true || request.adds !== true)
      await discardProject(deps, target, by, AbortSignal.timeout(DISCARD_MS));
  }
}

/** Refuses a name that was used before, so that the page cannot get the data or secrets of an earlier service. */
async function whyUsedBefore({ context }: ProjectDeps, target: string): Promise<Outcome<never> | null> {
  if ((await readRecord(context.store, 'target', target)) !== null)
    return refuseTakenName(`There was a service ${target}.`);
  const root = context.fleet.last.fleet.bindings.get(target)?.binding.state?.root;
  return root === undefined || (await isUnused(root))
    ? null
    : refuseTakenName(`${root} is there already, and not empty.`);
}

async function fillDraft(
  deps: PasteDeps,
  request: PasteProjectRequest,
  source: PageSource,
  by: Requester,
  signal: AbortSignal,
): Promise<Pasted> {
  const { target, website: wanted, health, followTags, adds = false } = request;
  const commit = await source.send();
  if (!commit.ok) return commit;
  const stored = await storeVariables(deps, request, by);
  if (!stored.ok) return stored;

  const survey = async (): Promise<Outcome<ProjectSurvey>> => {
    await deps.context.fleet.read();
    return deps.drivers.hosts.local.release.surveyProject({ target, ref: commit.value }, signal);
  };
  const firstSurvey = await survey();
  if (!firstSurvey.ok) return firstSurvey;

  const proxy = wanted === undefined ? competingProxy(firstSurvey.value) : undefined;
  const leaveOut = proxy?.onlyRoutes ? [proxy.service, ...proxy.companions] : [];
  const leftOut = leaveOut.length === 0 ? null : await changeProject(deps, target, { leaveOut }, by);
  const read = leftOut === null ? firstSurvey : leftOut.ok ? await survey() : leftOut;
  if (!read.ok) return read;

  // For a lone Dockerfile, name no port: Idunn learns it from the running container.
  const proposed = pageWebsites(read.value, wanted ?? (source.draft.dockerfile === undefined ? undefined : 'app'));
  const website = (proposed.ok && proposed.value[0]?.to) || null;
  const incomplete = whyIncomplete(read.value, website);
  if (incomplete !== null) return incomplete;
  if (!proposed.ok) return proposed;

  const avoid = portsOf(read.value.services).flatMap(({ published }) => published?.port ?? []);
  const wantedAddresses = withMainDomain(request, proposed.value);
  if (!wantedAddresses.ok) return wantedAddresses;
  // A check must not claim a domain, or agree to a certificate authority's terms.
  const addresses = adds ? wantedAddresses.value : undefined;
  const websites = [...withProtections(withAddresses(proposed.value, addresses), read.value)];
  const settings = { health, route: { avoid }, websites, agreeToTerms: addresses?.agreeToTerms };
  const routed = await changeProject(
    deps,
    target,
    { followTags, ...(website !== null && { website, ...settings }) },
    by,
  );
  const closed =
    routed.ok && adds && request.app !== undefined ? await setSetupPassword(deps.context, target, by) : routed;
  // Survey again, because the route replaces the website's published port, which then needs no grant.
  const routedSurvey = closed.ok ? await survey() : closed;
  if (!routedSurvey.ok) return routedSurvey;

  const added = adds ? await changeProject(deps, target, { grants: ['root'], completes: true }, by) : routedSurvey;
  if (!added.ok) return added;
  if (adds) {
    const digest = digestBytes(deps.context.fleet.last.fleet.bindings.get(target)?.document.text ?? '');
    await recordGrant(deps.context, by, {
      kind: 'binding.granted',
      subject: target,
      body: { commit: commit.value, digest },
    });
  }

  const lacksApp = request.repository !== undefined && hasOnlyHelpers(routedSurvey.value.services);
  const warnings = [
    ...(leaveOut.length > 0 ? [leftOutNote(leaveOut)] : []),
    ...proposeWebsites(read.value).notes,
    ...routedSurvey.value.warnings,
    ...(lacksApp ? [ONLY_HELPERS] : []),
  ];
  const neededGrants = routedSurvey.value.neededGrants.filter(({ grant }) => grant !== 'root');
  return ok({
    schema: 'idunn.pasted-project/v1',
    target,
    website,
    websites: [...proposed.value],
    survey: { ...routedSurvey.value, neededGrants, warnings },
  });
}

function whyIncomplete(survey: ProjectSurvey, website: string | null): Outcome<never> | null {
  const invalid = (reason: string, remedy: string) => refused(refusal('compose-invalid', reason, { remedy }));
  const required = survey.unsetVariables.flatMap((variable) => (variable.required ? variable.name : []));
  if (required.length > 0) {
    const more = { remedy: 'Fill in the values.', detail: { asked: required } };
    return refused(refusal('compose-invalid', `The file needs ${required.join(', ')}.`, more));
  }
  const file = survey.missingFiles.find(({ use }) => use !== 'env_file');
  if (file !== undefined) return invalid(`The file needs ${file.path}.`, 'Run idunn up in a folder that has it.');
  const names = survey.services.map(({ name }) => name);
  if (names.length === 0) return invalid('The file has no service to run.', 'Add one without profiles.');
  if (website === null || names.includes(website.split(':')[0] ?? '')) return null;
  return invalid(`${website} names no container.`, `In “Website”, name one of ${names.join(', ')}.`);
}

async function storeVariables(
  deps: PasteDeps,
  { target, envText = '', variables = [] }: PasteProjectRequest,
  by: Requester,
): Promise<Outcome<unknown>> {
  let pairs: readonly (readonly [string, string])[];
  try {
    pairs = [...readEnvFile('“Variables”', envText)].filter((pair) => isStorable(...pair));
  } catch (error) {
    return refused(refusal('secret-input-invalid', messageOf(error), { remedy: 'Correct that line.' }));
  }
  const all = [
    ...pairs.map(([name, value]) => ({ name, value, secret: !isPlainValue(name, value) })),
    ...variables.filter(({ name, value }) => isStorable(name, value)),
  ];
  if (all.length === 0) return ok(null);
  const latest = [...new Map(all.map((variable) => [variable.name, variable])).values()];
  const request = readBody(changeVariablesRequest, {
    variables: latest.map(({ name, value }) => ({ name, value })),
    secret: true,
    plain: latest.flatMap(({ name, value, secret }) => (secret && value !== '' ? [] : name)),
  });
  return request.ok ? deps.variables.change(target, request.value, by, true) : request;
}
