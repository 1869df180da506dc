import type { Entry } from '../world/ledger.ts';
import { hasNoFaultsBut, isEveryBuildGood, isEveryBuildOnce } from './allowed-faults.ts';
import { Announced } from './intents.ts';
import type { Judged, Violation } from './types.ts';

/** The time allowed between reading a freeze or hold and the action that it permitted, if nothing intervened. */
const SLACK_MS = 400;

/**
 * I8: during a freeze, no deployment takes an irreversible step: publishing its Expected or fencing an incumbent.
 * During a hold, no admitted release is relaunched. A step that was permitted just before may still follow, and after a
 * crash the next engine continues from a durable intent.
 */
export function freezes({ world, scenario }: Judged): readonly Violation[] {
  const violations: Violation[] = [];
  const engagedSinceMs = new Map<string, number>();
  const moving = new Set<string>();
  const announced = new Announced();
  // A step that a crash or an observer outage delayed is not blocked by a freeze or hold engaged meanwhile.
  let disturbedMs = Number.NEGATIVE_INFINITY;
  let crashedMs = Number.NEGATIVE_INFINITY;
  let admitted = new Map<string, string>();
  let serving = new Map<string, string>();
  let atBackup = { admitted, serving };

  /** Whether the freeze or hold was engaged early enough to block a step at `atMs`, and no disturbance excuses it. */
  const isBlockedBy = (stop: 'freeze' | 'hold', target: string, atMs: number, lastExcuseMs = disturbedMs): boolean => {
    // Neither a freeze nor a hold blocks a move.
    const fromMs = moving.has(target) ? undefined : engagedSinceMs.get(`${stop} ${target}`);
    return fromMs !== undefined && atMs - fromMs > SLACK_MS && lastExcuseMs < fromMs - SLACK_MS;
  };
  const violated = ({ atMs }: Entry, detail: string): void => void violations.push({ of: 'I8', atMs, detail });

  // An operator's restart, a redeployment of the same build and a rollback also launch an admitted release. So some
  // checks below apply only to scenarios that have none of these.
  const deploysEachBuildOnce =
    scenario.orders.length + (scenario.revocationOrders?.length ?? 0) === 0 &&
    Object.keys(scenario.shapes).every((name) => isEveryBuildOnce(scenario, name));
  // Good builds that only a freeze or hold delays never miss a deadline.
  const allowedFaults = { spans: ['freezes', 'holds'], strikes: ['frozen', 'held', 'observer-gone'] } as const;
  const unhurried = hasNoFaultsBut(scenario, allowedFaults) && isEveryBuildGood(scenario);

  for (const entry of world.ledger.entries) {
    switch (entry.kind) {
      case 'stop':
        if (entry.engaged) engagedSinceMs.set(`${entry.stop} ${entry.target}`, entry.atMs);
        else engagedSinceMs.delete(`${entry.stop} ${entry.target}`);
        break;
      case 'durable':
        announced.take(entry);
        break;
      case 'standing':
        if (entry.standing.kind === 'here') moving.delete(entry.target);
        else moving.add(entry.target);
        break;
      case 'crash':
      case 'reboot':
        crashedMs = entry.atMs;
        disturbedMs = entry.atMs;
        break;
      case 'backed-up':
        atBackup = { admitted: new Map(admitted), serving: new Map(serving) };
        break;
      // Admissions since the backup are forgotten.
      case 'restored':
        ({ admitted, serving } = atBackup);
        break;
      case 'observer':
      case 'clock':
        disturbedMs = entry.atMs;
        break;
      case 'told-restored':
        serving.set(entry.target, entry.row ?? entry.route?.[0] ?? '');
        break;
      case 'told-admitted':
        serving.set(entry.target, entry.row ?? entry.route?.[0] ?? '');
        if (entry.incarnation !== null) admitted.set(targetOf(entry.incarnation), entry.incarnation);
        break;
      case 'expected': {
        const target = targetOf(entry.incarnation);
        if (isBlockedBy('freeze', target, entry.atMs))
          violated(entry, `${entry.incarnation} was published under a freeze`);
        break;
      }
      case 'asked': {
        const { target = '', incarnation } = world.processes.get(entry.activation)?.activation ?? {};
        // Two fences are allowed under a freeze: a rollback's fence of a candidate that was never admitted, and an
        // automatic restart's fence of a process that was not seen alive.
        if (
          deploysEachBuildOnce &&
          !announced.isBroughtBack(entry.activation) &&
          admitted.get(target) === incarnation &&
          isBlockedBy('freeze', target, entry.atMs, crashedMs)
        )
          violated(entry, `${entry.activation} was fenced under a freeze`);
        break;
      }
      case 'ended': {
        const process = world.processes.get(entry.activation);
        const { target = '' } = process?.activation ?? {};
        if (
          !deploysEachBuildOnce ||
          !entry.asked ||
          announced.isBroughtBack(entry.activation) ||
          serving.get(target) !== entry.activation ||
          process?.state === 'failed'
        )
          break;
        // Once the intent to replace the incumbent is recorded, a later freeze does not prevent its stop.
        const decidedMs = announced.displacesSinceMs(entry.activation) ?? entry.atMs;
        if (isBlockedBy('freeze', target, decidedMs, crashedMs))
          violated(entry, `${entry.activation} was ended under a freeze`);
        break;
      }
      case 'told-ended':
        if (entry.code === 'phase-deadline' && unhurried && isBlockedBy('freeze', entry.target, entry.atMs, crashedMs))
          violated(entry, `the clock of ${entry.transaction} ran out under a freeze`);
        break;
      case 'started': {
        const started = world.processes.get(entry.activation)?.activation;
        const isRelaunch = started !== undefined && admitted.get(started.target) === started.incarnation;
        const hasOneDeployment = scenario.deploys.filter(({ target }) => target === started?.target).length === 1;
        if (deploysEachBuildOnce && hasOneDeployment && isRelaunch && isBlockedBy('hold', started.target, entry.atMs)) {
          violated(entry, `${entry.activation} was restarted under a hold`);
        }
        break;
      }
      default:
        break;
    }
  }
  return violations;
}

const targetOf = (incarnation: string): string => incarnation.slice(0, incarnation.lastIndexOf('@'));
