// Which machines still forward the requests of a service that has left them.
import type { FleetCheck, ServiceForwarding } from '@idunn/client';
import type { RecordKind } from '@idunn/kernel';
import { z } from 'zod';
import { shownName } from './view.ts';

/** Longer than nearly any DNS record is cached. */
export const FORWARD_MS = 48 * 3_600_000;

export const forwardingSchema = z.strictObject({
  schema: z.literal('idunn.service-forwarding-record/v1'),
  target: z.string(),
  to: z.string(),
  /** Each router ends its forwarding by itself, so an entry may be over. */
  machines: z.array(z.strictObject({ machine: z.string(), untilMs: z.number() })).readonly(),
  visitors: z.array(z.string()).readonly(),
});
export type ForwardingRecord = z.infer<typeof forwardingSchema>;

export const FORWARDING_KIND: RecordKind = {
  space: 'journal',
  kind: 'service-forwarding',
  versions: { 'idunn.service-forwarding-record/v1': forwardingSchema },
};

export const forwardersAt = (record: ForwardingRecord | undefined, nowMs: number): ForwardingRecord['machines'] =>
  record?.machines.filter(({ untilMs }) => untilMs > nowMs) ?? [];

/** `undefined` deletes the record. */
export function withoutForwarder(record: ForwardingRecord | undefined, machine: string): ForwardingRecord | undefined {
  if (record?.machines.some((one) => one.machine === machine) !== true) return record;
  const machines = record.machines.filter((one) => one.machine !== machine);
  return machines.length === 0 ? undefined : { ...record, machines };
}

export function forwardingView(record: ForwardingRecord | undefined, nowMs: number): ServiceForwarding | undefined {
  const from = forwardersAt(record, nowMs).map(({ machine, untilMs }) => ({
    machine: shownName(machine),
    until: new Date(untilMs).toISOString(),
  }));
  return record && from.length > 0 ? { from, to: shownName(record.to), visitors: [...record.visitors] } : undefined;
}

/** The router of `6cc5d56c` neither forwards nor lets another one in, so visitors of the old address would fail. */
export const forwardingUses = (
  records: readonly ForwardingRecord[],
  nowMs: number,
): NonNullable<FleetCheck['projectUses']> =>
  records
    .filter((record) => forwardersAt(record, nowMs).length > 0)
    .map(({ target }) => ({
      what: `${target} still gets requests through the machine that it has left`,
      remedy: `Change its DNS records. Then run idunn move ${target} --stop-forwarding.`,
    }));
