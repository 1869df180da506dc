import { existsSync } from 'node:fs';
import type { StagingEvent, StagingRequest } from '@idunn/client';
import { isFromGit } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { PRODUCTION, serviceOfEnvironment } from '@idunn/ladder/stagings';
import type { ApiParts } from '../../access/api/deps.ts';
import { admitBindings } from '../../core/fleet/admit-bindings.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { asRefused } from '../../hosts/machines/refusals.ts';
import { storeConsents } from '../consents.ts';
import { bindingFileOf } from '../previews/members.ts';
import { addStaging } from './add.ts';
import { copyDown } from './copy.ts';
import { memberProduction } from './member-production.ts';
import { checkRequest, ladderOf } from './order.ts';
import { ownProduction } from './production.ts';
import { promote } from './promote.ts';
import { cannot, machineOf, membersOf, type StagingWork } from './work.ts';

const ACTIONS = { add: addStaging, promote, copy: copyDown } as const;

/** Finds a service and its staging, and carries the request out. */
export async function changeStaging(
  parts: ApiParts,
  service: string,
  request: StagingRequest,
  caller: Pick<StagingWork, 'by' | 'signal' | 'progress'>,
): Promise<Outcome<StagingEvent>> {
  const { action, name } = request;
  if (parts.drafting === undefined) return cannot('This daemon writes no bindings.', 'Use ladder files.');
  const { context, drivers } = parts.drafting;
  const [target, named] = [`${service}-${name}`, serviceOfEnvironment(service, request.upper ?? PRODUCTION)];
  const withFile = [target, named].filter((one) => existsSync(bindingFileOf({ context }, one)));
  for (const boundTarget of new Set([service, ...withFile])) {
    const read = await admitBindings(context, boundTarget);
    if (!read.ok) return read;
  }

  const { bindings } = context.fleet.last.fleet;
  const [app, staging] = [bindings.get(service), bindings.get(target)?.binding];
  const owner = app?.binding.staging_of ?? app?.binding.preview_of ?? app?.binding.part_of;
  if (owner !== undefined) return cannot(`${service} belongs to ${owner}.`, `Add: --service ${owner}`);
  if (app === undefined) return cannot(`${service} has no binding here.`, 'Name its server with --host.');
  if (name === PRODUCTION || (staging !== undefined && staging.staging_of !== service))
    return cannot(`The name ${name} is taken, and is no staging of ${service}.`, 'Choose another name, such as qa.');
  const skipped = checkRequest(ladderOf({ context }, service), request);
  if (!skipped.ok) return skipped;

  // Every staging is derived from production, whichever environment it promotes to.
  const upper = (action === 'add' ? app : (bindings.get(named) ?? app)).binding;
  const [call, home] = [{ context, drivers, parts, ...caller }, parts.region?.forwarder?.homeOf(upper.target)];
  if (home && staging === undefined)
    return cannot(`${service} runs on ${home.member}, which has its settings.`, 'Name that server with --host.');
  const production = home ? memberProduction(call, home.peers, home.member) : ownProduction(call);
  const live = await production.read(upper.target);
  if (!live.ok) return live;

  const work = { ...call, request, app, upper, production, skipped: skipped.value, target };
  const done = await ACTIONS[action](work).catch(asRefused);
  if (!done.ok) return done;
  const { plan } = (await builtLast(context.store, target)) ?? live.value;
  const members = membersOf(work);
  for (const member of action === 'add' ? members : []) {
    const stored = await storeConsents(parts, { ...caller.by, target: member.target, accept: request.accept ?? [] });
    if (!stored.ok) return stored;
  }
  return ok({
    schema: 'idunn.staging/v1',
    services: members.map((one) => one.target),
    machine: machineOf(work, members[0]?.node),
    commit: isFromGit(app.binding.source) ? plan.source.commit : null,
    ...done.value,
  });
}
