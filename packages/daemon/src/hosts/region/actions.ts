import { deleteRecords, type Requester, recordsOf, WHOLE_FLEET } from '@idunn/authority';
import type { RegionCode, RegionDone, RegionEndFacts, RegionMoves, RegionRekeyed } from '@idunn/client';
import { withoutTableAndComments } from '@idunn/config/toml';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type PlannedMove, REGION_RECORD_KINDS } from '@idunn/region';
import { forgetRegionKeys, noteLeft, readLeft } from '@idunn/replication/packages';
import { recordsPolicy } from '@idunn/replication/s3';
import type { ApiReply } from '../../access/api/serve.ts';
import { backUpMoment } from '../../data/backups/from-region.ts';
import { confirmSite } from './confirm-site.ts';
import { enter, invite } from './enter.ts';
import { changeFleetFile } from './fleet-file.ts';
import { serviceOfOperation } from './homes.ts';
import type { MemberRequest, MembershipSlot, RegionDeps, RegionMembership } from './membership.ts';
import { type RegionNews, tell } from './news.ts';
import { checkOwnData, localQuestions } from './own-data.ts';
import { ownRelations } from './relations.ts';
import { confirmFreeze } from './restrictions/confirm.ts';
import { LAST_COPY_MS } from './settings.ts';

/**
 * Performs one action of a region command. Every action that changes something is recorded in this machine's history.
 */
export async function act(
  deps: RegionDeps,
  slot: MembershipSlot,
  request: MemberRequest,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<ApiReply<'askRegion'>>> {
  const told = async <T>(
    kind: string,
    subject: string,
    body: RegionNews['body'],
    outcome: Outcome<T>,
  ): Promise<Outcome<T>> => {
    if (outcome.ok) await tell(deps, { kind: `region.${kind}`, subject, body }, by);
    return outcome;
  };
  const done = (subject: string | null, outcome: Outcome<unknown>): Outcome<RegionDone> =>
    outcome.ok ? ok({ schema: 'idunn.region-done/v1', action: request.action, subject }) : outcome;
  const doneTo = async (machine: string, kind: string, outcome: Outcome<unknown>): Promise<Outcome<RegionDone>> =>
    done(machine, await told(kind, WHOLE_FLEET, { machine }, outcome));

  if (request.action === 'init' || request.action === 'join') {
    return slot.inTurn(async () => {
      const wasMember = slot.membership().ok;
      const entered = await enter(deps.context, request);
      if (!entered.ok || wasMember) return entered;
      await told('joined', WHOLE_FLEET, { name: entered.value.name, machine: entered.value.machine }, entered);
      await slot.open();
      const opened = slot.membership();
      if (opened.ok) await opened.value.firstBeat();
      return opened.ok ? entered : opened;
    });
  }
  const open = slot.membership();
  if (!open.ok && request.action === 'leave') {
    const machine = await slot.inTurn(() => finishLeave(deps, request.machine));
    if (machine !== null) return doneTo(machine, 'left', ok(null));
  }
  if (!open.ok) return request.action === 'begin-update' ? done(null, ok(null)) : open;
  const { region, settings } = open.value;
  if (request.action === 'drain' || request.action === 'move' || request.action === 'rebalance') {
    const checked = await checkOwnData(deps, open.value, request);
    if (!checked.ok) return checked;
  }
  const consents = 'accept' in request ? { accept: request.accept } : {};
  switch (request.action) {
    case 'code': {
      const code = await invite(deps.context, deps.context.fleet.last.fleet.region ?? settings);
      if (!code.ok) return code;
      const shown: RegionCode = { schema: 'idunn.region-code/v1', name: settings.name, code: code.value };
      return told('code-shown', WHOLE_FLEET, {}, ok(shown));
    }
    case 'policy':
      return ok({ schema: 'idunn.region-policy/v1' as const, policy: recordsPolicy(open.value.bucket.location) });
    case 'drain':
      return planned(
        await told(
          'drain-asked',
          WHOLE_FLEET,
          { machine: request.machine, ...consents },
          await region.drain(request.machine),
        ),
      );
    case 'end-drain':
      return doneTo(request.machine, 'drain-ended', await region.endDrain(request.machine));
    case 'move': {
      const { service, to } = request;
      const move = await told('move-asked', service, { machine: to, ...consents }, await region.move(service, to));
      return move.ok ? planned(ok([move.value])) : move;
    }
    case 'rebalance': {
      const moves = await region.rebalance({ dryRun: request.dryRun });
      return planned(request.dryRun ? moves : await told('rebalance-asked', WHOLE_FLEET, consents, moves));
    }
    case 'end-facts': {
      const facts = await region.endFacts(request.machine);
      return facts.ok
        ? ok({ schema: 'idunn.region-end-facts/v1' satisfies RegionEndFacts['schema'], ...facts.value })
        : facts;
    }
    case 'ended': {
      const { machine, runs } = request;
      const declared = await region.declareEnded(request, `${by.actor} on ${settings.machine}`);
      return done(machine, await told('end-declared', WHOLE_FLEET, { machine, runs }, declared));
    }
    case 'leave': {
      const machine = request.machine ?? settings.machine;
      const left = await (machine === settings.machine
        ? slot.inTurn(() => leave(deps, slot, open.value))
        : region.leave(machine));
      return doneTo(machine, 'left', left);
    }
    case 'confirm-freeze':
      return ok(await confirmFreeze({ ...open.value, context: deps.context, by }, request));
    case 'confirm-site':
      return ok(await confirmSite(deps, open.value, request.service));
    case 'read-relations':
      return ok({
        schema: 'idunn.region-relations/v1' as const,
        services: await ownRelations(deps, open.value, request.service),
      });
    case 'read-own-data': {
      const found = await localQuestions(deps, request.services);
      return found.ok ? ok({ schema: 'idunn.region-own-data/v1' as const, questions: [...found.value] }) : found;
    }
    case 'find-operation':
      return done(await serviceOfOperation(deps, request.operationId), ok(null));
    case 'dismiss': {
      const dismissed = await region.dismiss(request.service);
      if (dismissed.ok) open.value.dismissAlarms(request.service);
      return done(request.service, await told('dismissed', request.service, {}, dismissed));
    }
    case 'rekey': {
      const rekeyed = await told('rekeyed', WHOLE_FLEET, {}, await open.value.packages.rekey());
      if (!rekeyed.ok) return rekeyed;
      const { members, routersFromMs } = rekeyed.value;
      const routersFrom = new Date(routersFromMs).toISOString();
      return ok<RegionRekeyed>({ schema: 'idunn.region-rekeyed/v1', members: [...members], routersFrom });
    }
    case 'back-up': {
      const { bucket, copies } = open.value;
      const moment = { service: request.service, atMs: Date.parse(request.at) };
      const home = region.claims().find(({ service }) => service === moment.service)?.home?.member;
      if (home !== undefined && home !== settings.machine) {
        return refused(refusal('service-elsewhere', `${moment.service} runs on ${home}.`));
      }
      return backUpMoment(
        { context: deps.context, host: deps.drivers.hosts.local.region, bucket, copies },
        moment,
        by,
        signal,
      );
    }
    case 'raise-floor': {
      const raised = await region.raiseFloor();
      if (!raised.ok) return raised;
      return done(String(raised.value), await told('floor-raised', WHOLE_FLEET, { floor: raised.value }, raised));
    }
    case 'begin-update':
      return done(settings.machine, await told('update-begun', WHOLE_FLEET, {}, await region.beginUpdate()));
  }
}

function planned(moves: Outcome<readonly PlannedMove[]>): Outcome<RegionMoves> {
  if (!moves.ok) return moves;
  const nothingYet = { outcome: 'planned', note: null, cut: null, arrival: null } as const;
  return ok({ schema: 'idunn.region-moves/v1', moves: moves.value.map((one) => ({ ...one, ...nothingYet })) });
}

/**
 * Leaves the region. The command can be retried while `[region]` is in fleet.toml. So only the keys, which a retry
 * needs, are deleted after that section.
 */
async function leave(
  { context }: RegionDeps,
  slot: MembershipSlot,
  membership: RegionMembership,
): Promise<Outcome<unknown>> {
  const { store, fleet, directories } = context;
  const change = await changeFleetFile(fleet.directory, (text) => withoutTableAndComments(text, 'region'));
  if (!change.ok) return change;
  const left = await membership.region.leave(membership.settings.machine);
  if (!left.ok) return left;
  await membership.region.stop();
  await membership.dropSites();
  await membership.copies.end(LAST_COPY_MS);
  const unrouted = await membership.traffic.leave();
  await slot.close();
  for (const kind of REGION_RECORD_KINDS) {
    await deleteRecords(
      store,
      (await recordsOf(store, kind, null)).map(({ key }) => key),
    );
  }
  const noted = unrouted.ok ? await noteLeft(directories.state, membership.settings.machine) : unrouted;
  const written = noted.ok ? await change.value.write() : noted;
  await fleet.read();
  if (!written.ok) {
    await slot.open();
    return written;
  }
  await forgetRegionKeys(directories.state);
  return left;
}

/**
 * Deletes the keys left by a leave that crashed after writing fleet.toml. Returns the name of the machine that left.
 */
async function finishLeave({ context }: RegionDeps, asked: string | null): Promise<string | null> {
  const { state } = context.directories;
  const machine = context.fleet.last.fleet.region === undefined ? await readLeft(state) : null;
  if (machine === null || (asked ?? machine) !== machine) return null;
  await forgetRegionKeys(state);
  return machine;
}
