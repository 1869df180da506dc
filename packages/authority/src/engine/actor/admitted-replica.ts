import { isRevoked } from '../../decisions/checks/permit.ts';
import { whyNotClaimed } from '../../decisions/region/home.ts';
import { capabilitiesFor } from '../../ports/capabilities.ts';
import { startedInBoot } from '../../ports/handle.ts';
import { isStoppedByRestore, type TargetRecord } from '../../records/target.ts';
import type { EngineCore } from '../core.ts';

/**
 * The admitted replica. Returns `null` if a transaction owns the target, another process holds the lease, the claim
 * does not name this machine, or the target's machine is silent or has rebooted.
 */
export function standingOf(core: EngineCore, record: TargetRecord): TargetRecord['admitted'] {
  const { target, admitted, stranded, takenBy, restart, cut } = record;
  if (admitted === null || stranded !== null || takenBy !== null || restart !== null) return null;
  const { ports, library, releases, machines } = core;
  if (cut || isStoppedByRestore(record) || isRevoked({ barred: releases?.registry.barred }, admitted.build))
    return null;
  if (whyNotClaimed(target, ports.home?.standing(target), library.currentPlan(admitted.plan)) !== null) return null;
  const machine = machines?.of(target);
  if (machine?.isResponsive === false) return null;
  if (startedInBoot(admitted.handle, machine?.evidence.bootId ?? ports.clock.bootId)) return admitted;
  return capabilitiesFor(ports, target).survivesReboot ? admitted : null;
}
