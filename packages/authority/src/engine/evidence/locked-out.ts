import type { Plan } from '@idunn/config';
import { absent, seen } from '@idunn/kernel';
import { agreedPosition } from '../../decisions/checks/rows.ts';
import { NOT_READ } from '../../decisions/steps/evidence.ts';
import { loginState } from '../../model/replica-plan.ts';
import { type LeasePort } from '../../ports/lease-port.ts';
import { type RunReadings } from '../actor/transaction-run.ts';

/**
 * Leaves out the processes that PostgreSQL has locked out. A process that cannot be killed, or whose end cannot be
 * proven, would otherwise block every later deployment and restart.
 */
export async function withoutLockedOut(lease: LeasePort, plan: Plan, readings: RunReadings): Promise<RunReadings> {
  const { rows, holder, others } = readings;
  const state = loginState(plan);
  const named = holder.found === NOT_READ || holder.found.kind === 'absent' ? null : agreedPosition(rows)?.activation;
  if (state === null || (!named && (others.kind !== 'seen' || others.value.length === 0))) return readings;
  const writers = await lease.writers?.(state);
  if (writers?.kind !== 'seen') return readings;
  const writes = (activation: string): boolean => writers.value.includes(activation);
  return {
    ...readings,
    holder: named && !writes(named) ? { ...holder, found: absent } : holder,
    others: others.kind === 'seen' ? seen(others.value.filter(({ activation }) => writes(activation))) : others,
  };
}
