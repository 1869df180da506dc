import { constants } from 'node:os';
import { basename, dirname } from 'node:path';
import type { Exit } from '@idunn/authority';
import { z } from 'zod';
import type { ManagedState } from '../supervisor/manager.ts';

/** The properties of a service that Idunn reads. */
export const unitSchema = z.object({
  Id: z.string(),
  LoadState: z.string(),
  ActiveState: z.string(),
  Job: z.tuple([z.number(), z.string()]),
  Transient: z.boolean(),
  FragmentPath: z.string(),
  DropInPaths: z.array(z.string()),
  InvocationID: z.instanceof(Uint8Array).transform((bytes) => Buffer.from(bytes).toString('hex')),
  EnvironmentFiles: z.array(z.tuple([z.string(), z.boolean()])),
  MainPID: z.number(),
  ExecMainPID: z.number(),
  ExecMainCode: z.number(),
  ExecMainStatus: z.number(),
  /** Microseconds since 1970. */
  ExecMainStartTimestamp: z.number(),
});
export type UnitFacts = Readonly<z.infer<typeof unitSchema>>;

/** What distinguishes Idunn's unit from another of the same name. */
export interface UnitOrigin {
  readonly environmentFile: string;
  /** When the unit's file was last written; `null` if it is gone. */
  readonly writtenAtMs: number | null;
}

const CLD_EXITED = 1;

/** Returns `null` if systemd has no unit of that name. Pure. */
export function stateOf(unit: UnitFacts, origin: UnitOrigin): ManagedState | null {
  const { ActiveState: active, MainPID: pid } = unit;
  const isQueued = active === 'inactive' && unit.Job[0] !== 0;
  if (active === 'activating' || isQueued) return { kind: 'starting' };
  if (pid !== 0)
    return { kind: 'running', pid, run: unit.InvocationID, unit: unit.Id, changed: changeOf(unit, origin) };
  return unit.LoadState === 'not-found' && active === 'inactive' ? null : { kind: 'ended', exit: exitOf(unit) };
}

function changeOf(unit: UnitFacts, { environmentFile, writtenAtMs }: UnitOrigin): string | null {
  if (!unit.Transient || unit.EnvironmentFiles[0]?.[0] !== environmentFile) return `Idunn did not define ${unit.Id}`;
  // Drop-ins in `service.d` are machine-wide policy and are allowed. Others count as changes, including those of
  // `systemctl set-property`.
  const dropIns = unit.DropInPaths.filter((path) => basename(dirname(path)) !== 'service.d');
  if (dropIns.length > 0) return `${unit.Id} is changed by ${dropIns.join(', ')}`;
  const isEdited = writtenAtMs === null || writtenAtMs * 1_000 > unit.ExecMainStartTimestamp;
  return isEdited ? `${unit.FragmentPath} was changed after the start` : null;
}

export function exitOf({ ExecMainCode: how, ExecMainStatus: status }: UnitFacts): Exit | null {
  if (how === 0) return null;
  if (how === CLD_EXITED) return { code: status, signal: null };
  const [signal = `SIG${status}`] = Object.entries(constants.signals).find(([, number]) => number === status) ?? [];
  return { code: null, signal };
}
