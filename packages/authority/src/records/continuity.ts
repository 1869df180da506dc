import { z } from 'zod';
import { incarnationSchema, momentSchema, nameSchema, refusalSchema } from './fields.ts';

/** How many counted restarts are remembered. This is enough to detect too many within an hour. */
export const CHARGED_LIMIT = 6;
/**
 * How many of the activations that restarts issued or replaced are remembered. If the observer still shows one of them
 * as current, Idunn demotes it by its id.
 */
export const ISSUED_LIMIT = 16;

/** The last exit of one companion. `streak` counts the consecutive short runs. */
const companionEndSchema = z.strictObject({
  name: nameSchema,
  run: z.int().positive(),
  how: z.string(),
  streak: z.int().positive(),
  at: momentSchema,
});
export type CompanionEnd = z.infer<typeof companionEndSchema>;

/** Continuity's record of one target. This record alone determines when the next attempt is due (I9). */
export const continuitySchema = z.strictObject({
  schema: z.literal('idunn.continuity/v1'),
  target: nameSchema,
  /** Restarts that count towards the back-off, since the last long run. */
  streak: z.int().nonnegative(),
  /** The activation whose run was already assessed. A long run resets the streak once, when it is found dead. */
  assessed: nameSchema.nullable(),
  /** When the process was first found dead while the target was free. The back-off counts from here. */
  anchor: momentSchema.nullable(),
  charged: z.array(momentSchema).max(CHARGED_LIMIT).readonly(),
  /** The admission that got an uncharged restart after a reboot, or the restore after which that happened. */
  broughtBack: nameSchema.nullable(),
  /** Why the observer refused to demote its current activation. Nothing is launched until the demotion succeeds. */
  deferral: refusalSchema.nullable(),
  /** Activations that restarts of this target issued or replaced, newest last. */
  issued: z.array(nameSchema).max(ISSUED_LIMIT).readonly(),
  /** An activation whose credential was minted in advance. Never one that these records show as launched. */
  spare: z
    .strictObject({
      activation: nameSchema,
      incarnation: incarnationSchema,
      bootId: nameSchema,
      /** For a target with secrets: the activation that was running when the spare was minted. */
      beside: z.exactOptional(nameSchema),
      /**
       * The spare is being retired and will not be launched: another release is admitted, or newer records launched it.
       */
      leaving: z.exactOptional(z.literal(true)),
    })
    .nullable(),
  /** Valid only while this activation is current. */
  companions: z.exactOptional(z.strictObject({ activation: nameSchema, ends: z.array(companionEndSchema).readonly() })),
});
export type ContinuityRecord = z.infer<typeof continuitySchema>;

export const noContinuity = (target: string): ContinuityRecord => ({
  schema: 'idunn.continuity/v1',
  target,
  streak: 0,
  assessed: null,
  anchor: null,
  charged: [],
  broughtBack: null,
  deferral: null,
  issued: [],
  spare: null,
});
