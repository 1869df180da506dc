import type { Requester } from '@idunn/authority';
import type { ChangeProjectRequest, ProjectSettings } from '@idunn/client';
import { type BindingDocument, boundWebsites, type ListenAddress, PUSHED_ORIGIN } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Drivers } from '../../core/drivers.ts';
import { parseEdited } from '../domains/apply.ts';
import { addressOf, withHostVariables } from '../domains/host-variables.ts';
import { recordGrant } from '../new-service/add.ts';
import type { DraftDeps } from '../new-service/draft.ts';
import { planAddressMoves, removedBindings, saveWithMoves } from '../removal/addresses.ts';
import { type ProjectMachine, projectMachine } from './machine.ts';
import { projectStage } from './stage.ts';
import { changedText } from './text.ts';
import { claimDomains, withProposedWebsites } from './websites.ts';

export type ProjectDeps = Pick<DraftDeps, 'context' | 'drivers'> & {
  readonly drivers: Partial<Pick<Drivers, 'subjects'>>;
};

export function settingsOf(bound: BindingDocument): ProjectSettings {
  const { binding, document } = bound;
  const websites = boundWebsites(binding).map(({ key, name, to = '', password, login, allow }) => ({
    name,
    to,
    url: addressOf(bound, undefined, key),
    hasPassword: password !== undefined,
    ...(login && { hasLogin: true as const }),
    ...(allow && { allow }),
  }));
  return {
    schema: 'idunn.project-settings/v1',
    target: binding.target,
    file: document.file,
    machine: binding.node,
    ...(binding.source.origin !== PUSHED_ORIGIN && { origin: binding.source.origin }),
    website: binding.compose?.website ?? null,
    listen: binding.route?.listen ?? null,
    domains: [...(binding.route?.names ?? [])],
    ...(websites.some((one, at) => at > 0 || one.hasPassword || one.hasLogin || one.allow) && { websites }),
  };
}

/** Edits the binding of a project, and deploys nothing. Each new grant enters the history first (I6). */
export async function changeProject(
  { context, drivers }: ProjectDeps,
  target: string,
  request: ChangeProjectRequest,
  by: Requester,
): Promise<Outcome<ProjectSettings>> {
  const reading = await context.fleet.readFor(target);
  if (!reading.ok) return reading;
  const bound = reading.value.fleet.bindings.get(target);
  if (bound === undefined) return refused(refusal('target-not-bound', `No binding names ${target}.`));
  const { binding, document } = bound;
  if (binding.compose === undefined) {
    const remedy = `Leave out the options that are for a project, and run idunn edit ${target} instead.`;
    return refused(refusal('request-invalid', `${target} is not a Compose project.`, { remedy }));
  }

  const machine = projectMachine({ context, drivers }, target, binding.node);
  const listen =
    request.route && (await addressFor(machine, bound, request.route, await removedBindings(context, target)));
  const proposed = await withProposedWebsites(
    { context, machine },
    bound,
    changedText(bound, request, listen),
    request,
  );
  if (!proposed.ok) return proposed;
  const text = proposed.value;
  const moves = (listen ?? request.websites) ? await planAddressMoves(context, document.file, text) : [];
  const claimed = await claimDomains(context, bound, text, request.agreeToTerms === true);
  const edited = claimed.ok ? parseEdited({ context }, bound, text, moves) : claimed;
  if (!edited.ok) return edited;

  const record = (kind: string, body = {}) => recordGrant(context, by, { kind, subject: target, body });
  if (request.completes === true && projectStage(bound) === 'draft') {
    await record('project.added');
    const created = binding.state && (await machine.createRoot(binding.state.root));
    if (created?.ok === false) return created;
  }
  for (const name of claimed.ok ? claimed.value : []) await record('domain.added', { name });
  for (const grant of new Set(request.grants)) {
    if (!binding.compose.grants.includes(grant)) await record('project.granted', { grant });
  }

  const finalText = request.route && binding.route ? withHostVariables(bound, edited.value).text : text;
  const written = finalText === document.text ? null : await saveWithMoves(bound, finalText, moves);
  if (written?.ok === false) return written;
  await context.fleet.read();
  return ok(settingsOf(edited.value));
}

async function addressFor(
  machine: ProjectMachine,
  { binding }: BindingDocument,
  { host, port, mayMove = false, avoid = [] }: NonNullable<ChangeProjectRequest['route']>,
  removed: readonly BindingDocument[],
): Promise<ListenAddress> {
  const current = binding.route?.listen;
  const wanted = { host: host ?? current?.host ?? '127.0.0.1', port: port ?? current?.port };
  if (wanted.port !== undefined && (!mayMove || wanted.port === current?.port)) return { ...wanted, port: wanted.port };
  if (wanted.port !== undefined && (await machine.freePort(wanted.port, removed)) === wanted.port)
    return { ...wanted, port: wanted.port };
  let free = await machine.freePort();
  while (avoid.includes(free)) free = await machine.freePort(free + 1);
  return { ...wanted, port: free };
}
