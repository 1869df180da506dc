import type { EngineApi, Requester } from '@idunn/authority';
import type { FleetEnding } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { EndingParts } from '../../access/api/ending-deps.ts';
import { type DaemonContext, keptSecretsFile, OBSERVER_TARGET, secretsKeyFile } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { readRecord } from '../../core/records.ts';
import type { RegionSlot } from '../../hosts/region/slot.ts';
import type { ObserverKeeper } from '../../monitoring/observer/deployer.ts';
import { checkAllDown, stopHelpers, stopObserver } from './end-fleet.ts';
import { buildsOf } from './port.ts';
import { previewRemoval } from './preview.ts';

export interface EndingDeps {
  readonly context: DaemonContext;
  readonly drivers: Drivers;
  readonly engine: EngineApi;
  readonly keeper: ObserverKeeper;
  readonly region: Pick<RegionSlot, 'membership'>;
  readonly isRestoredElsewhere: (target: string) => boolean;
  /** Shuts the daemon down gracefully. */
  readonly exit: () => void;
}

/** The API's calls that end a target or the whole fleet. */
export function endingParts(deps: EndingDeps): EndingParts {
  const { context, drivers, engine, keeper, region, isRestoredElsewhere, exit } = deps;
  const { teardown } = drivers.hosts.local;
  let isEnding = false;

  async function end(remove: boolean, by: Requester): Promise<Outcome<FleetEnding>> {
    const down = await checkAllDown(context, remove);
    if (!down.ok) return down;
    const cleared = await teardown.clearManagers();
    if (remove && !cleared.ok) return cleared;
    // Each removal has deleted the secrets that no data needs.
    const [file, keyFile] = [keptSecretsFile(context.directories), secretsKeyFile(context.directories)];
    const names = remove ? await context.secrets.kept.save(file) : ok({});
    if (!names.ok) return names;
    const kept = Object.keys(names.value).length > 0 && { keptSecrets: { file, keyFile, names: names.value } };
    keeper.stop();
    const observer = await stopObserver(context, engine, by);
    if (!observer.ok) return observer;
    if (remove) await teardown.removeBuilds(OBSERVER_TARGET, await buildsOf(context, OBSERVER_TARGET));
    const member = region.membership();
    if (member.ok) await member.value.end();
    const helpers = await stopHelpers(drivers);
    if (!helpers.ok) return helpers;
    const { id } = context.fleet.last.fleet;
    teardown.removeControlGroups();
    exit();
    const processes = { ...helpers.value, daemon: process.pid };
    return ok({ schema: 'idunn.fleet-ending/v1', fleet: id, processes, ...kept });
  }

  return {
    isEnding: () => isEnding,
    isRepeat: async (operationId) => (await readRecord(context.store, 'operation', operationId)) !== null,
    removal: (asked) => previewRemoval(context, drivers, engine, asked, isRestoredElsewhere(asked.target)),
    async endFleet(remove, by) {
      if (isEnding) return refused(refusal('fleet-ending', 'Another command is ending the fleet.'));
      isEnding = true;
      let ended: Outcome<FleetEnding> | null = null;
      try {
        ended = await end(remove, by);
        return ended;
      } finally {
        isEnding = ended?.ok === true;
        if (!isEnding) keeper.resume();
      }
    },
  };
}
