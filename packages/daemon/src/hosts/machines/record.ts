import type { RecordKind } from '@idunn/kernel';
import { z } from 'zod';

const names = z.array(z.string()).readonly();

/** A machine with an agent. It stays after a removal, because the records of targets may still name it. */
const machineRecord = z.strictObject({
  schema: z.literal('idunn.machine/v1'),
  name: z.string(),
  /** Who added or removed the machine last. */
  actor: z.string(),
  invitation: z
    .strictObject({
      secret: z.string(),
      made: z.strictObject({ wallMs: z.number(), monotonicMs: z.number(), bootId: z.string() }),
      usedBy: z.string().nullable(),
    })
    .nullable(),
  publicKey: z.string().nullable(),
  greeting: z
    .strictObject({
      version: z.string(),
      platform: z.enum(['linux', 'windows']),
      system: z.string(),
      bootId: z.string(),
      cards: names,
      reads: names,
      capabilities: z.strictObject({
        provesAllProcessesGone: z.boolean(),
        canGate: z.boolean(),
        survivesReboot: z.boolean(),
      }),
    })
    .nullable(),
  /**
   * When the machine last responded, by the wall clock. Written when it goes silent, and cleared when it reconnects.
   */
  heardAtMs: z.number().nullable(),
  removed: z.strictObject({ destroyed: z.boolean() }).nullable(),
  /** The public signer keys of the targets planned for this machine, newest first. They are sent to the observer. */
  signers: z
    .array(z.strictObject({ target: z.string(), keyId: z.string(), publicKey: z.string(), sinceMs: z.number() }))
    .readonly(),
});
export type MachineRecord = Readonly<z.infer<typeof machineRecord>>;

export const MACHINE_KIND: RecordKind = {
  space: 'catalogue',
  kind: 'machine',
  versions: { 'idunn.machine/v1': machineRecord },
};

export const MACHINE_KINDS: readonly RecordKind[] = [MACHINE_KIND];
